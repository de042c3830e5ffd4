// Finds what a migration will change, or will not carry over. No I/O.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/ctl/migrate/survey.hpp"

namespace warren::ctl {

struct Finding {
  std::string text;
  std::string advice;
  bool is_serious = false;  // definitions, durable messages or clients would not be migrated
};
using Findings = std::vector<Finding>;

// Returns what a migration from RabbitMQ will change or leave behind. `has_external_backend`: Warren authenticates
// users with LDAP, OAuth 2 or HTTP.
Findings findings_of(const Survey& survey, bool has_external_backend);
// Returns the defaults that differ in Warren and that affect the surveyed cluster. None of them is serious.
Findings changed_defaults_of(const Survey& survey);
// Returns what a migration back to RabbitMQ will change or leave behind. `present` contains all definitions that
// RabbitMQ should end up with, and `copied` those that it lacks.
Findings findings_of_return(const Survey& survey, const JsonMap& present, const JsonMap& copied);

// Finds same-named queues that differ between RabbitMQ and the definitions in `present`; they prevent a migration.
// `allows_conversion`: a classic queue may match a quorum queue.
Findings conflicts_of(const Survey& survey, const JsonMap& present, bool allows_conversion);

// Returns the `vhosts` in which RabbitMQ limits the migration user's connections, by a user limit or a vhost limit.
std::set<std::string> limited_vhosts(const Survey& survey, const std::vector<std::string>& vhosts);

}  // namespace warren::ctl
