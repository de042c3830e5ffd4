// The prefetch limit of basic.qos with the global flag, which all consumers of a channel share fairly.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session {

struct Channel;
struct ChannelConsumer;
struct MethodContext;

// Queues deliver before they can know that the limit is reached. Deliveries beyond it return to the queue, and the
// consumer waits in line. When there is room, the first in line gets a turn: its queue delivers that many messages and
// pauses again. A consumer whose queue runs empty then needs no turns until a delivery exceeds the limit.
struct SharedPrefetch {
  std::uint16_t limit = 0;                    // 0: no limit
  std::uint32_t used = 0;                     // unacked deliveries to consumers
  std::uint32_t auto_acked = 0;               // number of no-ack consumers, which also pause at the limit
  ConsumerId turn_holder;                     // consumer that has the turn, until its queue has paused it
  std::vector<ConsumerId> waiting_consumers;  // waiting consumers, the longest waiting first

  bool is_full() const { return limit != 0 && used >= limit; }
};

// Counts a delivery. Returns false if it exceeds the limit and must go back to its queue.
bool accept_delivery(MethodContext& ctx, ChannelConsumer& consumer, const Delivery& delivery);

// Call before a consumer is subscribed or resubscribed. Decides whether it starts in line.
void enter_shared_prefetch(MethodContext& ctx, ChannelConsumer& consumer);
// Call when a consumer leaves its channel, and update_pauses() afterwards.
void leave_shared_prefetch(MethodContext& ctx, const ChannelConsumer& consumer);
// Returns the deliveries beyond the limit to their queue, the last one first, so that the queue sees that the client
// received no later message.
void return_refused(MethodContext& ctx, const ChannelConsumer& consumer);

// Pauses the no-ack consumers while the limit is reached.
void pause_auto_acked(MethodContext& ctx);

}  // namespace warren::broker::session
