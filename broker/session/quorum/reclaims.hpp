// Hides a change of the owner of a quorum queue from a channel: reports to the new owner which messages the client has
// acked, and which it still has (decision 64).
#pragma once

#include <cstdint>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

// Whether the deliveries of the queue stay valid when its owner is lost. With mirrors no position is used twice.
inline bool keeps_deliveries(const QueueDefinition& queue) {
  return queue.type == QueueType::quorum && !queue.mirrors.empty();
}

// Makes room for the acks of a consumer with this prefetch limit (0: none), if the queue is a quorum queue.
void expect_acks(MethodContext& ctx, const QueueDefinition& queue, std::uint16_t prefetch);
// Requires: Channel::recent_acks is not null.
void remember_ack(MethodContext& ctx, const RecentAcks::Range& acked);

// Both send to each new epoch once. The first must precede the new subscriptions, and the second must follow them.
void repeat_acks(MethodContext& ctx);
void reclaim_deliveries(MethodContext& ctx);

}  // namespace warren::broker::session
