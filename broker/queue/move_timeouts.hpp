// The timeouts involved when a queue moves to another node, and how they depend on each other.
//
// The timeouts belong to five modules, but none can be changed alone. Each assertion below names what would go wrong.
#pragma once

#include "base/time.hpp"

namespace warren::broker::timeouts {

// The default wait limit (`cluster_publish_timeout`): how long clients wait for an unavailable queue before they are
// refused (decision 33). The other timeouts in this file only decide which node serves the clients.
inline constexpr Instant kDefaultWaitLimit_ms = 60'000;

// ---- at the owner ----

// How long a batch may take to become durable on a mirror before the owner proposes to take it out of the in-sync set.
inline constexpr Instant kMirrorLag_ms = 5000;
// The timeout for an ownership transfer, during which clients are blocked. A queue that has not moved by then stays on
// its node. Only a transfer that waits for a slow controller's commit may take longer (mirror/owner_transfers).
inline constexpr Instant kTransfer_ms = 2000;
// How long a stopping node waits for its queues to move. Queues that have not moved by then wait for the node's return.
inline constexpr Instant kTransfersAtStop_ms = 2500;

// ---- at the shards that send commands to the queue ----

// How long a shard waits for the reply to a Barrier (the marker that keeps commands in order when a queue moves). It
// then releases the consumers' held commands and resends the Barrier. This is far longer than two network hops take,
// and shorter than the clients' wait limit.
inline constexpr Instant kBarrier_ms = 2000;

// ---- at the new owner ----

// How long an election candidate waits for an unreachable member if the other members may have lost writes in a crash
// (`cluster_member_wait`). It allows for nodes that are started together.
inline constexpr Instant kDefaultMemberWait_ms = 2000;
// How long a queue that has just moved stays on its new node before it may move again. The start time is rounded down
// to whole seconds, so the actual stay can be up to one second shorter.
inline constexpr Instant kStayAfterMove_s = 3;
// The interval at which a queue with auto-delete or x-expires checks the nodes whose consumers may still return, and
// repeats its deletion request. It is longer than the time needed to detect that a node is unreachable again.
inline constexpr Instant kAwaitConsumers_ms = 3000;

static_assert(kMirrorLag_ms < kDefaultWaitLimit_ms, "one slow mirror would cause nacks, instead of losing its place");
static_assert(kTransfer_ms <= kTransfersAtStop_ms, "a node would stop in the middle of a transfer");
static_assert(kBarrier_ms <= (kStayAfterMove_s - 1) * 1000, "a second move would make shards abandon their routes");
static_assert(kBarrier_ms < kAwaitConsumers_ms, "a queue would be deleted while a barrier holds its consumers back");

}  // namespace warren::broker::timeouts
