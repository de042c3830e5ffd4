// Finds the queues to which the same policies give other settings on Warren than on RabbitMQ. No I/O.
//
// Warren ignores a key that the type of a queue does not have. RabbitMQ 3.13 skips the whole policy, and takes the next
// one that matches. So a moved queue could get a TTL or a limit that it did not have.
#pragma once

#include <vector>

#include "tools/ctl/migrate/survey.hpp"

namespace warren::ctl {

// Returns a serious finding for each skipped policy that changes which messages a queue keeps. `definitions`: an export
// whose queues are classic unless they have x-queue-type. Its content may be anything. `version`: RabbitMQ's.
std::vector<Finding> policy_conflicts(const manage::JsonMap& definitions, std::string_view version);
// Returns such findings for the policies of Warren's export `present`, which a running migration does not replace.
std::vector<Finding> kept_policy_conflicts(manage::JsonMap definitions, const manage::JsonMap& present,
                                           std::string_view version);

}  // namespace warren::ctl
