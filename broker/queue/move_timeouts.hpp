// The timeouts that take part when a queue moves to another node, and how they depend on each other.
//
// They belong to five modules, but none can be changed alone. Each assertion below names what would go wrong.
#pragma once

#include "base/time.hpp"

namespace warren::broker::timeouts {

// The *wait limit* (`cluster_publish_timeout`) is the only time after which a client of a queue that cannot serve is
// refused (decision 33). The other timeouts here only decide who serves it.
inline constexpr Instant kDefaultWaitLimit_ms = 60'000;

// ---- at the owner ----

// How long a batch may take to become durable on a mirror before the owner proposes to take it out of the in-sync set.
inline constexpr Instant kMirrorLag_ms = 5000;
// Clients wait during a transfer, so a queue that has not moved after this time stays. Only the commit of a
// slow controller is awaited for longer (mirror/owner_transfers).
inline constexpr Instant kTransfer_ms = 2000;
// A stopping node waits this long for its queues to move. The remaining ones wait for its return.
inline constexpr Instant kTransfersAtStop_ms = 2500;

// ---- at the shards that send commands to the queue ----

// A shard waits this long for the answer to a Barrier before it lets the commands of consumers pass, and sends the
// Barrier again. That is far more than two hops take, and less than clients wait.
inline constexpr Instant kBarrier_ms = 2000;

// ---- at the new owner ----

// How long a candidate waits for a member that is away, if the other ones may have lost writes in a crash
// (`cluster_member_wait`). It covers nodes that are started together.
inline constexpr Instant kDefaultMemberWait_ms = 2000;
// A queue that has just arrived stays until this many seconds of the clock have begun, so for at least one less.
inline constexpr Instant kStayAfterMove_s = 3;
// The interval at which a queue with auto-delete or x-expires looks for the nodes whose consumers it awaits, and asks
// again for its deletion. It is longer than a node needs to count as unreachable again.
inline constexpr Instant kAwaitConsumers_ms = 3000;

static_assert(kMirrorLag_ms < kDefaultWaitLimit_ms, "one slow mirror would cause nacks, instead of losing its place");
static_assert(kTransfer_ms <= kTransfersAtStop_ms, "a node would stop in the middle of a transfer");
static_assert(kBarrier_ms <= (kStayAfterMove_s - 1) * 1000, "a second move would make shards abandon their routes");
static_assert(kBarrier_ms < kAwaitConsumers_ms, "a queue would be deleted while a barrier holds its consumers back");

}  // namespace warren::broker::timeouts
