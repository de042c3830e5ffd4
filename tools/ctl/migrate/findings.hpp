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

// Examines the way from RabbitMQ. `has_external_backend`: Warren takes users from elsewhere than its catalog.
Findings findings_of(const Survey& survey, bool has_external_backend);
// Examines the way back. `copied`: the definitions that RabbitMQ lacks, and `present`: all that it should have.
Findings findings_of_return(const Survey& survey, const JsonMap& present, const JsonMap& copied);

// Finds queues of the same name that differ between RabbitMQ and `present`, which forbids a migration.
// `allows_conversion`: one may be a classic queue, and the other a quorum queue.
Findings conflicts_of(const Survey& survey, const JsonMap& present, bool allows_conversion);

// Returns those `vhosts` in which a connection of the survey's user counts towards a limit of RabbitMQ.
std::set<std::string> limited_vhosts(const Survey& survey, const std::vector<std::string>& vhosts);

}  // namespace warren::ctl
