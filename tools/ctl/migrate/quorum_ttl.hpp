// Finds the policies that would give a TTL to quorum queues from RabbitMQ 3.8 or 3.9. No I/O.
//
// Those versions have no TTL for quorum queues, which therefore skip a policy with message-ttl. Warren applies it, as
// later versions do, so it would remove messages that RabbitMQ has kept.
#pragma once

#include <string_view>
#include <vector>

#include "tools/ctl/migrate/findings.hpp"

namespace warren::ctl {

// Returns a serious finding for each policy in `policies` whose message-ttl RabbitMQ ignores for a quorum queue in
// `queues`, but Warren would apply. Both are exported definitions, and may be malformed. `version`: RabbitMQ's version.
std::vector<Finding> new_quorum_ttls(const JsonMap& queues, const JsonMap& policies, std::string_view version);

}  // namespace warren::ctl
