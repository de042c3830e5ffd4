#include "broker/session/channel/consumers.hpp"

#include <memory>
#include <utility>
#include <variant>

#include "broker/session/channel/partitioned_consumers.hpp"
#include "broker/session/channel/stream_consumers.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/checks/held_memory.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/quorum/reclaims.hpp"

namespace warren::broker::session {
namespace {

bool must_start_paused(const MethodContext& ctx, const ChannelConsumer& consumer) {
  // Each subscription has a full window, so further ones would get around the limit.
  if (!consumer.no_ack) return is_at_unacked_limit(ctx.session, ctx.channel, ctx.step);
  // The client may have left by the time that an unresponsive owner answers, and its deliveries could not be requeued.
  return consumer.owner_node != ctx.session.self.node && !ctx.step.catalog.node_reachable(consumer.owner_node);
}

// Makes the consumer one that the queue, in its present epoch, has not accepted yet. The handle and the window that it
// had belong to the former subscription.
void reset_consumer(MethodContext& ctx, ChannelConsumer& consumer, const QueueDefinition& queue,
                    bool is_available = true) {
  // `first` is set for a subscription to a partition, which takes no turns in the shared prefetch.
  if (consumer.first)
    reset_subscription(ctx, consumer, is_available);
  else
    enter_shared_prefetch(ctx, consumer);
  if (!consumer.no_ack) expect_acks(ctx, queue, consumer.prefetch);
  consumer.queue = queue.ref;
  consumer.owner_node = queue.owner;
  consumer.handle = {};
  consumer.awaits_owner = false;
  consumer.unreported_bytes = 0;
  if (consumer.no_ack) consumer.until_first_update = limits::kFirstDeliveriesMax / 2;
  consumer.starts_paused = !consumer.stream && must_start_paused(ctx, consumer);
  if (consumer.starts_paused) ctx.request_window_update(consumer);
}

Consume consume_request(const MethodContext& ctx, const ChannelConsumer& consumer) {
  Consume request;
  request.session = ctx.session.self;
  request.channel = ctx.channel.ref;
  request.consumer = consumer.id;
  request.tag = consumer.tag;
  request.arguments = consumer.arguments;
  if (consumer.stream) set_stream_start(*consumer.stream, request.arguments);
  request.priority = consumer.priority;
  request.prefetch = consumer.prefetch;
  request.no_ack = consumer.no_ack;
  request.exclusive = consumer.exclusive;
  request.paused = consumer.paused || ctx.channel.withholds_from(consumer);
  return request;
}

// Returns the consumer if it waits for this queue's reply. The epoch must match: a late reply of a former owner would
// give it a handle that the present owner does not know.
ChannelConsumer* find_waiting(Channel& channel, ConsumerId id, const QueueRef& queue) {
  ChannelConsumer* consumer = channel.consumers.find(id);
  const bool is_waiting = consumer != nullptr && !consumer->handle && !consumer->awaits_owner;
  return is_waiting && consumer->queue == queue ? consumer : nullptr;
}

std::size_t charged_bytes(const ChannelConsumer& consumer) {
  return consumer_footprint_bytes(consumer.tag, consumer.arguments) +
         (consumer.stream ? reserved_stream_bytes(consumer.prefetch) : 0);
}

}  // namespace

void insert_consumer(MethodContext& ctx, ChannelConsumer consumer) {
  const std::size_t bytes = charged_bytes(consumer);
  ctx.channel.consumer_bytes += bytes;
  ctx.session.consumer_bytes += bytes;
  const ConsumerId id = consumer.id;
  ctx.channel.consumers.insert(id, std::move(consumer));
}

void erase_consumer(MethodContext& ctx, ConsumerId id) {
  const ChannelConsumer& consumer = *ctx.channel.consumers.find(id);
  const std::size_t bytes = charged_bytes(consumer);
  ctx.channel.consumer_bytes -= bytes;
  ctx.session.consumer_bytes -= bytes;
  ctx.channel.consumers.erase(id);
}

void subscribe(MethodContext& ctx, ChannelConsumer consumer, const QueueDefinition& queue) {
  Channel& channel = ctx.channel;
  const ConsumerId id = consumer.id;
  channel.shared_prefetch.auto_acked += consumer.no_ack ? 1 : 0;
  reset_consumer(ctx, consumer, queue);
  ctx.send(queue.ref, consume_request(ctx, consumer));
  ctx.await_reply({queue.ref, queue.owner, id});
  channel.consumer_tags.emplace(consumer.tag, id);
  insert_consumer(ctx, std::move(consumer));
}

void resubscribe(MethodContext& ctx, ChannelConsumer& consumer, const QueueDefinition& queue) {
  reset_consumer(ctx, consumer, queue);
  ctx.send(queue.ref, consume_request(ctx, consumer));
  if (consumer.first) reclaim_partition(ctx, consumer);
}

void suspend_consumer(MethodContext& ctx, ChannelConsumer& consumer, const QueueDefinition& queue) {
  reset_consumer(ctx, consumer, queue, false);
  consumer.awaits_owner = true;
}

void remove_consumer(MethodContext& ctx, ConsumerId id) {
  const ChannelConsumer* consumer = ctx.channel.consumers.find(id);
  if (consumer == nullptr) return;
  if (consumer->first) return remove_subscription(ctx, id);
  leave_shared_prefetch(ctx, *consumer);
  emit_consumer_deleted(ctx.session, ctx.channel, *consumer, ctx.step);
  ctx.channel.consumer_tags.erase(consumer->tag);
  erase_consumer(ctx, id);
  update_pauses(ctx);
}

void cancel_consumer(MethodContext& ctx, ConsumerId id) {
  const ChannelConsumer* consumer = ctx.channel.consumers.find(id);
  if (consumer == nullptr) return;
  // The client is cancelling this consumer itself, subscription by subscription, and will reach this one.
  if (consumer->first && ctx.channel.partitions->consumers.at(consumer->first).is_cancelled) return;
  ctx.channel.cancelled_tags.push_back(consumer->tag);
  remove_consumer(ctx, id);
  ctx.mark_unflushed();
}

void withhold_deliveries(MethodContext& ctx) {
  if (std::exchange(ctx.channel.is_close_waiting, true)) return;
  ctx.channel.consumers.for_each([&](ConsumerId, const ChannelConsumer& consumer) {
    if (consumer.handle) ctx.send(consumer.queue, Pause{consumer.handle, true});
  });
}

bool cancel_auto_delete_consumers(MethodContext& ctx, bool exclusive_too) {
  Channel& channel = ctx.channel;
  if (channel.pending_close == nullptr) {
    if (channel.consumers.size() == 0) return false;
    channel.pending_close = std::make_unique<PendingClose>();
    channel.catalog_reply = ProposalOutcome::none;
    const std::vector<ConsumerId> all = consumers_where(channel, [&](const ChannelConsumer& consumer) {
      const QueueDefinition* queue = ctx.step.catalog.queue(consumer.queue.id);
      return queue != nullptr && queue->auto_delete && (exclusive_too || !queue->exclusive());
    });
    // The reply to a cancellation waits for the commit of the deletion. To await each in turn would take one commit for
    // each queue. So the channel awaits only one for each owner, and sends it last; the deletions of that owner then
    // share their commits. A request for a queue that is still being deleted waits at the owner.
    std::vector<NodeId> owners;
    for (const ConsumerId id : all) {
      const ChannelConsumer& consumer = *channel.consumers.find(id);
      if (contains(owners, consumer.owner_node)) {
        ctx.send(consumer.queue, Cancel{ctx.session.self, channel.ref, id, consumer.handle});
        remove_consumer(ctx, id);
      } else {
        owners.push_back(consumer.owner_node);
        channel.pending_close->consumers.push_back(id);
      }
    }
  }
  std::vector<ConsumerId>& consumers = channel.pending_close->consumers;
  while (!consumers.empty()) {
    const ChannelConsumer* consumer = channel.consumers.find(consumers.back());
    consumers.pop_back();
    if (consumer == nullptr) continue;
    ctx.request({consumer->queue, consumer->owner_node, consumer->id},
                Cancel{ctx.session.self, channel.ref, consumer->id, consumer->handle});
    return true;
  }
  return channel.pending_close->has_deleted_queue && ctx.awaits_other_shards();
}

bool on_consume_ok(MethodContext& ctx, const ConsumeOk& accepted) {
  ChannelConsumer* consumer = find_waiting(ctx.channel, accepted.consumer, accepted.queue);
  if (consumer == nullptr) return false;
  if (consumer->stream && !accept_stream_start(*consumer->stream, accepted)) return false;
  consumer->handle = accepted.handle;
  if (ctx.channel.withholds_from(*consumer)) ctx.send(consumer->queue, Pause{consumer->handle, true});
  if (!consumer->first) follow_partitions(ctx, accepted.consumer);
  // The shared limit may have room by now.
  update_pauses(ctx);
  return true;
}

bool on_resubscribe_reply(MethodContext& ctx, const QueueEvent& event) {
  if (const auto* accepted = std::get_if<ConsumeOk>(&event)) return on_consume_ok(ctx, *accepted);
  const auto* refused = std::get_if<ConsumeRefused>(&event);
  ChannelConsumer* consumer =
      refused == nullptr ? nullptr : find_waiting(ctx.channel, refused->consumer, refused->queue);
  if (consumer == nullptr) return false;
  // An undeliverable request need not mean that the queue was deleted: its owner may be unreachable.
  // In that case the consumer of a partition or of a queue with members waits for the next owner.
  const QueueDefinition* queue =
      refused->status != RequestStatus::processed ? ctx.step.catalog.queue(refused->queue.id) : nullptr;
  const bool may_wait = queue != nullptr && (consumer->first || queue->has_members());
  if (!may_wait || is_available(ctx.step.catalog, queue->owner, ctx.session.self.node))
    cancel_consumer(ctx, refused->consumer);
  else
    suspend_consumer(ctx, *consumer, *queue);
  return true;
}

}  // namespace warren::broker::session
