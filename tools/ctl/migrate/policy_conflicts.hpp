// Finds the queues to which the same policies give other settings on Warren than on RabbitMQ. No I/O.
//
// Warren ignores a key that the type of a queue does not have. RabbitMQ 3.13 skips the whole policy, and takes the next
// one that matches. So a moved queue could get a TTL or a limit that it did not have.
#pragma once

#include <vector>

#include "tools/ctl/migrate/survey.hpp"

namespace warren::ctl {

// Returns a serious finding for each skipped policy that changes which messages a queue keeps. `definitions`: an export
// whose queues are classic unless they have x-queue-type. Its content may be anything.
std::vector<Finding> policy_conflicts(const manage::JsonMap& definitions);

}  // namespace warren::ctl
