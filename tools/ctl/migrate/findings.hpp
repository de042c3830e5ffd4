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
  bool is_serious = false;  // definitions, durable messages or clients stay behind
};
using Findings = std::vector<Finding>;

// Examines a migration from RabbitMQ. `has_external_backend`: Warren authenticates users with LDAP, OAuth 2 or HTTP.
Findings findings_of(const Survey& survey, bool has_external_backend);
// Returns the defaults that differ in Warren and that affect the surveyed cluster. None of them is serious.
Findings changed_defaults_of(const Survey& survey);
// Examines a migration back to RabbitMQ. `present` contains all definitions that RabbitMQ should end up with, and
// `copied` those that it lacks.
Findings findings_of_return(const Survey& survey, const JsonMap& present, const JsonMap& copied);

// Finds queues of the same name that differ between RabbitMQ and `present`, which forbids a migration.
// `allows_conversion`: one may be a classic queue, and the other a quorum queue.
Findings conflicts_of(const Survey& survey, const JsonMap& present, bool allows_conversion);

// Returns those `vhosts` in which a connection of the survey's user counts towards a limit of RabbitMQ.
std::set<std::string> limited_vhosts(const Survey& survey, const std::vector<std::string>& vhosts);

}  // namespace warren::ctl
