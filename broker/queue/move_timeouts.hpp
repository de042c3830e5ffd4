// The timeouts that take part when a queue moves to another node, and how they depend on each other.
//
// They belong to five modules, but none can be changed alone. Each assertion below names what would go wrong.
#pragma once

#include "base/time.hpp"

namespace warren::broker::timeouts {

// ---- at the owner ----

// How long a batch may take to become durable on a mirror before the owner proposes to take it out of the in-sync set.
inline constexpr Instant kMirrorLag_ms = 5000;
// After this time, waiting publishes are rejected and events leave without the acks of the mirrors. Normally the
// controller has removed a silent mirror long before, but without a majority it cannot.
inline constexpr Instant kWithoutMirrors_ms = 10'000;
// Clients wait during a transfer, so a queue that has not moved after this time stays.
inline constexpr Instant kTransfer_ms = 2000;
// A stopping node waits this long for its queues to move. The remaining ones wait for its return.
inline constexpr Instant kTransfersAtStop_ms = 2500;

// ---- at the shards that send commands to the queue ----

// A shard waits this long for the answer to a Barrier before it lets the commands of consumers pass, and sends the
// Barrier again. That is far more than two hops take, and less than clients wait.
inline constexpr Instant kBarrier_ms = 2000;
// After this time, a publish that the former owner has forwarded counts as lost, and gets a nack.
inline constexpr Instant kForwardedPublish_ms = 6000;

// ---- at the new owner ----

// A queue that has just arrived stays until this many seconds of the clock have begun, so for at least one less.
inline constexpr Instant kStayAfterMove_s = 3;
// The interval at which a queue with auto-delete or x-expires looks for the nodes whose consumers it awaits, and asks
// again for its deletion. It is longer than a node needs to count as unreachable again.
inline constexpr Instant kAwaitConsumers_ms = 3000;

static_assert(kMirrorLag_ms < kWithoutMirrors_ms, "one slow mirror would cause nacks, instead of losing its place");
static_assert(kTransfer_ms <= kTransfersAtStop_ms, "a node would stop in the middle of a transfer");
static_assert(kMirrorLag_ms < kForwardedPublish_ms, "a publish that only waits for a slow mirror would count as lost");
static_assert(kForwardedPublish_ms % kBarrier_ms == 0, "a route would be abandoned before its publishes count as lost");
static_assert(kBarrier_ms <= (kStayAfterMove_s - 1) * 1000, "a second move would make shards abandon their routes");
static_assert(kBarrier_ms < kAwaitConsumers_ms, "a queue would be deleted while a barrier holds its consumers back");

}  // namespace warren::broker::timeouts
