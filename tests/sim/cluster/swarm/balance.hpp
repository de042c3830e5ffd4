// The balance of a swarm's messages: accepted = acked + held + removed for a reason that was true.
//
// The broker counts removals by reason, but does not name the messages. So the balance has three parts:
// 1. Each accepted message that no client has acked has a reason that was true for it, according to the History.
// 2. The broker has counted enough removals for these messages. It may count more: after a crash it removes a message
//    again, and it also removes messages whose publishers got no answer.
// 3. It has counted none for a reason that was true for no queue.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/counts/removals.hpp"
#include "tests/sim/cluster/swarm/history.hpp"

namespace warren::sim::multi_node::swarm {

// `removed`: by all processes of the run. `held`: dead letters that their queues keep for lack of a target. Requires:
// consumers have emptied all queues.
std::optional<Violation> check_balance(const History& history, const broker::RemovalCounts& removed,
                                       std::uint64_t held);

}  // namespace warren::sim::multi_node::swarm
