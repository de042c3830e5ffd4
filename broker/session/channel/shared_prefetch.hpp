// The prefetch limit of basic.qos with the global flag, which all consumers of a channel share fairly.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session {

struct Channel;
struct ChannelConsumer;
struct MethodContext;

// The state of a channel's shared prefetch limit (basic.qos with the global flag).
//
// Queues deliver before they can know that the limit is reached. Deliveries beyond it return to the queue, and the
// consumer waits in line. When there is room, the first in line gets a turn: its queue delivers that many messages and
// pauses again. A consumer whose queue runs empty then needs no turns until a delivery exceeds the limit.
struct SharedPrefetch {
  std::uint16_t limit = 0;       // 0: no limit
  std::uint32_t used = 0;        // unacked deliveries to consumers
  std::uint32_t auto_acked = 0;  // number of no-ack consumers, which also pause at the limit
  ConsumerId turn_holder;        // the consumer whose turn it is to receive; its turn ends when its queue has paused it
  std::vector<ConsumerId> waiting_consumers;  // the consumers that wait for a turn, the longest waiting first

  bool is_full() const { return limit != 0 && used >= limit; }
};

// Counts a delivery against the shared prefetch limit. Returns false if it exceeds the limit and must go back to its
// queue.
bool accept_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery);

// Decides whether the consumer must wait for a turn of the shared prefetch limit before its first delivery. Call it
// before the consumer is subscribed or resubscribed.
void enter_shared_prefetch(MethodContext& ctx, ChannelConsumer& consumer);
// Removes a consumer that leaves its channel from the shared prefetch limit. Call update_pauses() afterwards.
void leave_shared_prefetch(MethodContext& ctx, const ChannelConsumer& consumer);
// Returns the deliveries beyond the shared prefetch limit to their queue. They return in reverse order, so that the
// queue sees that the client received no later message.
void return_refused(MethodContext& ctx, const ChannelConsumer& consumer);

// Pauses the no-ack consumers while the limit is reached.
void pause_auto_acked(MethodContext& ctx);

}  // namespace warren::broker::session
