// Hides a change of the owner of a quorum queue from a channel (docs/internals/failover.md, step 5). The new owner
// knows which messages were delivered, but not to which channel. So each channel reports which of them its client has
// acked, and *reclaims* those that it still holds. These stay unacked under their old delivery tags, and are not
// delivered again.
#pragma once

#include <cstdint>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

// Whether the deliveries of the queue stay valid when its owner is lost. That needs mirrors: only then does every owner
// begin a new epoch, so that no position is used twice.
inline bool keeps_deliveries(const QueueDefinition& queue) {
  return queue.type == QueueType::quorum && !queue.mirrors.empty();
}

// Enlarges Channel::recent_acks for a consumer with this prefetch limit (0: no limit), if the queue is a quorum queue.
void expect_acks(MethodContext& ctx, const QueueDefinition& queue, std::uint16_t prefetch);
// Remembers an ack, to repeat it after a failover. Requires: Channel::recent_acks is not null.
void remember_ack(MethodContext& ctx, const RecentAcks::Range& acked);
// Acks a message of any replicated queue on behalf of a client whose basic.get has no-ack (see get_request()). Returns
// false if the client has already received the message. That happens because a classic queue's new owner ignores acks
// meant for the former owner, and offers the message again.
bool ack_for_client(MethodContext& ctx, const GetReply& got);

// repeat_acks() sends the channel's recent acks to the new owners of its quorum queues, and reclaim_deliveries() tells
// them which deliveries the client still holds. Each does so once per epoch. The acks must precede the new
// subscriptions, and the reclaims must follow them.
void repeat_acks(MethodContext& ctx);
void reclaim_deliveries(MethodContext& ctx);

}  // namespace warren::broker::session
