// Adds, resubscribes and cancels the consumers of a channel.
//
// A queue does not replicate its consumers. The channel remembers them, and subscribes them again when the queue has a
// new epoch, without the client's help (docs/internals/failover.md, step 5). So a consumer is in one of three states:
// - subscribing: the request was sent, and it has no `handle` yet.
// - subscribed: the queue has accepted it, and given it a `handle`.
// - suspended (`awaits_owner`): the owner is unreachable, and no queue knows of the consumer.
#pragma once

#include <algorithm>
#include <vector>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

// insert_consumer() and erase_consumer() change Channel::consumers and account for the memory. They require that the
// consumer is absent or present, respectively.
void insert_consumer(MethodContext& ctx, ChannelConsumer consumer);
void erase_consumer(MethodContext& ctx, ConsumerId id);

// Adds a new consumer and sends it to the queue. The channel waits for the reply.
void subscribe(MethodContext& ctx, ChannelConsumer consumer, const QueueDefinition& queue);

// Sends the consumer to its queue again, after the queue has lost it or has a new epoch. It starts with a full window.
// Requires: `queue` is the consumer's queue.
void resubscribe(MethodContext& ctx, ChannelConsumer& consumer, const QueueDefinition& queue);

// Suspends the consumer until the queue's unreachable owner returns.
void suspend_consumer(MethodContext& ctx, ChannelConsumer& consumer, const QueueDefinition& queue);

// Removes a consumer from the channel. The client is not notified.
void remove_consumer(MethodContext& ctx, ConsumerId id);
// Removes a consumer, and notifies the client with basic.cancel at the end of the step.
void cancel_consumer(MethodContext& ctx, ConsumerId id);

// Pauses the consumers permanently, when the client has sent a close or lost its socket while earlier methods still
// wait. The client discards any further deliveries (AMQP 0-9-1, channel.close), so those would be lost or kept from
// other consumers. The consumers are not cancelled yet, because that could delete an auto-delete queue that the waiting
// methods need.
void withhold_deliveries(MethodContext& ctx);

// Cancels a closing channel's consumers of auto-delete queues. Exclusive auto-delete queues are included only if
// `exclusive_too` is true. A queue that loses its last consumer replies when it is deleted, so the client can declare
// the name again as soon as the channel is closed. Returns true if the channel waits for a reply: call again when it
// has arrived.
bool cancel_auto_delete_consumers(MethodContext& ctx, bool exclusive_too);

// Handles the queue's acceptance of a consumer. Returns false if no consumer was waiting for it.
bool on_consume_ok(MethodContext& ctx, const ConsumeOk& accepted);
// Handles the reply to resubscribe(), and cancels a refused consumer. Returns false for other events.
bool on_resubscribe_reply(MethodContext& ctx, const QueueEvent& event);

// Returns the consumers for which wanted(consumer) is true, oldest first.
template <class Wanted>
std::vector<ConsumerId> consumers_where(const Channel& channel, const Wanted& wanted) {
  std::vector<ConsumerId> found;
  channel.consumers.for_each([&](ConsumerId id, const ChannelConsumer& consumer) {
    if (wanted(consumer)) found.push_back(id);
  });
  std::ranges::sort(found);
  return found;
}

}  // namespace warren::broker::session
