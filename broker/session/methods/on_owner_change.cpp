// Handles lost nodes and owner changes in a channel, so that its client notices as little as possible
// (docs/internals/failover.md, step 5). Four things can depend on a lost owner: consumers, unacked deliveries,
// unconfirmed publishes, and the one request whose reply the channel awaits.
#include "broker/session/channel/consumers.hpp"
#include "broker/session/channel/partitioned_consumers.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/partition_walk.hpp"
#include "broker/session/methods/waiting_method.hpp"
#include "broker/session/quorum/reclaims.hpp"

namespace warren::broker::session {
namespace {

// Returns the queue if the channel can continue to use it: its owner is reachable, and the queue did not end with the
// owner's process. If the owner is in fact down, the channel gets another handle_node_down() when the controller has
// committed that.
const QueueDefinition* find_available(const MethodContext& ctx, QueueId id, const NodeLoss& lost) {
  const Catalog& catalog = ctx.step.catalog;
  const QueueDefinition* queue = catalog.queue(id);
  if (queue == nullptr || !is_available(catalog, queue->owner, ctx.session.self.node)) return nullptr;
  return queue->owner == lost.node && lost.ended && !catalog.has_mirror_policy(id) ? nullptr : queue;
}

// Returns the queue if its owner is unreachable and may return with it.
const QueueDefinition* find_unreachable(const MethodContext& ctx, QueueId id, const NodeLoss& lost) {
  const Catalog& catalog = ctx.step.catalog;
  const QueueDefinition* queue = catalog.queue(id);
  if (queue == nullptr || is_available(catalog, queue->owner, ctx.session.self.node)) return nullptr;
  if (queue->owner == lost.node && lost.ended) return nullptr;
  const NodeDefinition* owner = catalog.node(queue->owner);
  return owner != nullptr && (owner->running || owner->may_return) ? queue : nullptr;
}

// Whether the consumers of a queue without a reachable owner must learn that it has probably crashed. Their
// cancellation would let an auto-delete queue delete itself, if its node turns out to run.
bool has_probably_crashed(const MethodContext& ctx, const QueueDefinition& queue) {
  return ctx.step.catalog.peer(queue.owner).seems_gone && !queue.auto_delete;
}

bool has_new_epoch(const MethodContext& ctx, const QueueRef& ref) {
  const QueueDefinition* queue = ctx.step.catalog.queue(ref.id);
  return queue != nullptr && queue->ref != ref;
}

// For a consumer of a partition or of a queue with members: it waits for the owner however long that is away. Other
// partitions keep delivering meanwhile, and a queue with members gets a new owner as soon as a majority runs. It is
// cancelled only if the queue is gone, or if the client has asked for that (`x-cancel-on-ha-failover`).
void update_subscription(MethodContext& ctx, ChannelConsumer& subscription) {
  const QueueDefinition* partition = ctx.step.catalog.queue(subscription.queue.id);
  const ConsumerId id = subscription.id;
  if (partition == nullptr || subscription.cancel_on_failover) cancel_consumer(ctx, id);
  if (partition == nullptr || !ctx.channel.consumers.contains(id)) return;
  if (is_available(ctx.step.catalog, partition->owner, ctx.session.self.node))
    resubscribe(ctx, subscription, *partition);
  else
    suspend_consumer(ctx, subscription, *partition);
}

// Resubscribes, cancels or suspends consumers. The one that the method in progress handles is left to retry_request().
//
// A quorum queue gets three things in this order: the repeated acks, so that it does not deliver those messages again;
// the subscriptions; and the reclaims, which refer to the subscriptions.
template <class IsAffected>
void update_consumers(MethodContext& ctx, const NodeLoss& lost, const IsAffected& is_affected) {
  repeat_acks(ctx);
  const ConsumerId excluded = ctx.channel.pending_consumer();
  for (const ConsumerId id : consumers_where(ctx.channel, is_affected)) {
    // A subscription may have been cancelled with another one of its consumer.
    if (id == excluded || !ctx.channel.consumers.contains(id)) continue;
    ChannelConsumer& consumer = *ctx.channel.consumers.find(id);
    if (const QueueDefinition* queue = ctx.step.catalog.queue(consumer.queue.id);
        consumer.first || (queue != nullptr && queue->has_members())) {
      update_subscription(ctx, consumer);
      continue;
    }
    const QueueDefinition* queue = find_available(ctx, consumer.queue.id, lost);
    const QueueDefinition* unreachable = find_unreachable(ctx, consumer.queue.id, lost);
    const bool may_wait = unreachable != nullptr && !has_probably_crashed(ctx, *unreachable);
    if ((queue == nullptr && !may_wait) || consumer.cancel_on_failover)
      cancel_consumer(ctx, id);
    else if (queue != nullptr)
      resubscribe(ctx, consumer, *queue);
    else
      suspend_consumer(ctx, consumer, *unreachable);
  }
  reclaim_deliveries(ctx);
}

// Detaches the unacked deliveries of queues that are lost: the client may still ack them, but the acks go nowhere.
// After a restart, a queue with the same identity may have other messages at those positions, which the acks would
// remove. The deliveries stop counting against the shared prefetch. Those of a mirrored queue stay valid, because its
// new owner has the same messages at the same positions.
void detach_deliveries(MethodContext& ctx, const NodeLoss& lost) {
  Channel& channel = ctx.channel;
  QueueId last;
  bool last_lost = false;
  channel.unacked.for_each_up_to(0, [&](UnackedDelivery& entry) {
    if (entry.queue_gone) return;
    if (entry.queue.id != last) {
      last = entry.queue.id;
      const QueueDefinition* queue = ctx.step.catalog.queue(last);
      last_lost = queue == nullptr || (queue->owner == lost.node && !keeps_deliveries(*queue) &&
                                       find_available(ctx, last, lost) == nullptr);
    }
    if (!last_lost) return;
    entry.queue_gone = true;
    if (channel.partitions != nullptr) on_delivery_ended(ctx, entry.consumer, false);
    if (entry.consumer) --channel.shared_prefetch.used;
  });
  update_pauses(ctx);
}

// After a transfer, the former owner forwards the publishes that were on their way, so either owner may confirm them.
// An owner that is down forwards nothing, and its loss rejects its publishes anyway.
void move_confirms(MethodContext& ctx, const OwnerChanged& move) {
  const NodeId self = ctx.session.self.node;
  if (move.from == move.to || move.to == self || !is_available(ctx.step.catalog, move.from, self)) return;
  Channel& channel = ctx.channel;
  const NodeId from = move.from == self ? NodeId{} : move.from;
  channel.unconfirmed.move_to_owner(from, move.to);
  if (channel.transaction) channel.transaction->unconfirmed.move_to_owner(from, move.to);
}

// Completes the pending request with the reply that a deleted queue would give, so that the usual handler answers the
// client.
MethodError complete_as_deleted(MethodContext& ctx) {
  const ChannelRef channel = ctx.channel.ref;
  const PendingRequest& request = ctx.channel.pending_request;
  const amqp::MethodId method = ctx.channel.method_id;
  if (method == amqp::QueueDeclare::id && !request.queue.id) return on_reply_consumer_status(ctx, {channel, false});
  if (method == amqp::QueueDeclare::id)
    return on_inspect_reply(ctx, {request.queue, channel, 0, 0, RequestStatus::undeliverable});
  if (method == amqp::QueuePurge::id)
    return on_purge_reply(ctx, {request.queue, channel, 0, RequestStatus::undeliverable});
  if (method == amqp::QueueDelete::id)
    return on_delete_reply(ctx, {request.queue, channel, DeleteReply::DeleteStatus::deleted, 0});
  if (method == amqp::BasicConsume::id)
    return on_consume_refused(ctx, {request.queue, channel, request.consumer, RequestStatus::undeliverable});
  if (method == amqp::BasicCancel::id || method == amqp::ChannelClose::id)
    return on_cancel_ok(ctx, {request.queue, channel, request.consumer});
  GetReply answer;
  answer.status = RequestStatus::undeliverable;
  return on_get_reply(ctx, answer);
}

}  // namespace

bool handle_node_down(MethodContext& ctx, const NodeLoss& lost) {
  Channel& channel = ctx.channel;
  update_consumers(ctx, lost, [&](const ChannelConsumer& consumer) { return consumer.owner_node == lost.node; });
  detach_deliveries(ctx, lost);
  reject_unconfirmed(ctx, lost.node);
  return channel.awaiting == ChannelWait::queue_reply && channel.pending_request.owner_node == lost.node;
}

void reject_unconfirmed(MethodContext& ctx, NodeId node) {
  Channel& channel = ctx.channel;
  channel.unconfirmed.reject_from_node(node);
  if (channel.transaction) channel.transaction->unconfirmed.reject_from_node(node);
  if (channel.unconfirmed.has_changed() || channel.awaiting == ChannelWait::commit) ctx.mark_unflushed();
}

void resume_consumers(MethodContext& ctx, const NodeLoss& found) {
  update_consumers(ctx, found, [&](const ChannelConsumer& consumer) {
    return consumer.awaits_owner && consumer.owner_node == found.node;
  });
}

void reject_forwarded_to(MethodContext& ctx, NodeId node) {
  Channel& channel = ctx.channel;
  channel.unconfirmed.reject_moved_to(node);
  if (channel.transaction) channel.transaction->unconfirmed.reject_moved_to(node);
  if (channel.unconfirmed.has_changed() || channel.awaiting == ChannelWait::commit) ctx.mark_unflushed();
}

void reject_from_former_owners(MethodContext& ctx, std::span<const OwnerChanged> moves) {
  Channel& channel = ctx.channel;
  for (const OwnerChanged& move : moves) {
    if (move.from == ctx.session.self.node) continue;
    channel.unconfirmed.reject_from_node(move.from);
    if (channel.transaction) channel.transaction->unconfirmed.reject_from_node(move.from);
  }
  if (channel.unconfirmed.has_changed() || channel.awaiting == ChannelWait::commit) ctx.mark_unflushed();
}

bool handle_owner_changes(MethodContext& ctx, std::span<const OwnerChanged> moves) {
  for (const OwnerChanged& move : moves) move_confirms(ctx, move);
  update_consumers(ctx, {}, [&](const ChannelConsumer& consumer) { return has_new_epoch(ctx, consumer.queue); });
  return ctx.channel.awaiting == ChannelWait::queue_reply && has_new_epoch(ctx, ctx.channel.pending_request.queue);
}

// The request is repeated if the queue has an owner, fails if the queue may return, and otherwise ends as for a deleted
// queue.
MethodError retry_request(MethodContext& ctx, const NodeLoss& lost) {
  Channel& channel = ctx.channel;
  // The consumer that was to be cancelled has ended with its owner or its epoch, which is all that was wanted.
  if (channel.method_id == amqp::BasicCancel::id || channel.method_id == amqp::ChannelClose::id)
    return complete_as_deleted(ctx);
  if (std::exchange(channel.probe, OwnerProbe::none) == OwnerProbe::sent || is_walking(channel))
    return retry_method(ctx);
  const PendingRequest request = channel.pending_request;
  if (const QueueDefinition* queue = find_available(ctx, request.queue.id, lost)) {
    ChannelConsumer* consumer = channel.consumers.find(request.consumer);
    if (consumer == nullptr) return retry_method(ctx);
    resubscribe(ctx, *consumer, *queue);
    ctx.await_reply({queue->ref, queue->owner, request.consumer});
    return {};
  }
  const QueueDefinition* queue = ctx.step.catalog.queue(request.queue.id);
  if (queue != nullptr && channel.method_id == amqp::QueueDeclare::id && ctx.step.catalog.is_ending(*queue))
    return retry_method(ctx);
  if (queue != nullptr && must_await_cluster(ctx, owner_down_error(ctx, *queue))) {
    if (channel.consumers.contains(request.consumer)) remove_consumer(ctx, request.consumer);
    return retry_method(ctx);
  }
  if (queue != nullptr && (queue->survives_restart() || find_unreachable(ctx, request.queue.id, lost) != nullptr))
    return owner_down_error(ctx, *queue);
  return complete_as_deleted(ctx);
}

}  // namespace warren::broker::session
