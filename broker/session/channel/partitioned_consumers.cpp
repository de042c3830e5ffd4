#include "broker/session/channel/partitioned_consumers.hpp"

#include <utility>

#include "broker/session/channel/consumers.hpp"
#include "broker/session/checks/client_limits.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/client_events.hpp"
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {
namespace {

constexpr std::uint64_t kSubscriptionUnits = 100;

PartitionedConsumer& consumer_of(const MethodContext& ctx, const ChannelConsumer& subscription) {
  return ctx.channel.partitions->consumers.at(subscription.first);
}

// ---- held deliveries ----

bool has_room(const Channel& channel, const PartitionedConsumer& consumer) {
  return (consumer.prefetch == 0 || consumer.unacked < consumer.prefetch) && !channel.shared_prefetch.is_full();
}

void count_unacked(Channel& channel, PartitionedConsumer& consumer, ChannelConsumer& subscription) {
  ++channel.shared_prefetch.used;
  ++consumer.unacked;
  ++subscription.unacked;
}

// Notes a delivery that the client will not get, to return it to its partition later.
void refuse(ChannelConsumer& subscription, const Delivery& delivery) {
  subscription.refused.push_back(delivery.position);
  subscription.refused_bytes += delivery_window_bytes(*delivery.message);
}

// Refuses the held deliveries of one subscription. Those of the other ones keep their order.
void refuse_held(PartitionedConsumer& consumer, ChannelConsumer& subscription) {
  if (std::exchange(subscription.held, 0) == 0) return;
  for (std::size_t left = consumer.held.size(); left > 0; --left) {
    Delivery delivery = consumer.held.pop_front();
    if (delivery.consumer == subscription.id)
      refuse(subscription, delivery);
    else
      consumer.held.push_back(std::move(delivery));
  }
}

// Returns the held and refused deliveries of the subscription to its partition. The result is the bytes that they took
// of its window.
std::int64_t return_held(MethodContext& ctx, ChannelConsumer& subscription) {
  refuse_held(consumer_of(ctx, subscription), subscription);
  return_refused(ctx, subscription);
  subscription.refused.clear();
  return std::exchange(subscription.refused_bytes, 0);
}

void return_held_and_window(MethodContext& ctx, ChannelConsumer& subscription) {
  if (const std::int64_t bytes = return_held(ctx, subscription))
    ctx.send(subscription.queue, WindowUpdate{subscription.handle, bytes});
}

// ---- subscriptions ----

void send_claim(MethodContext& ctx, const ChannelConsumer& subscription, ConsumerIdentity expected) {
  ctx.send(subscription.queue, PartitionClaim{ctx.session.self, ctx.channel.ref, subscription.id, expected});
}

void claim_share(MethodContext& ctx, PartitionedConsumer& consumer) {
  if (consumer.is_cancelled) return;
  if (const std::optional<Shares::Wanted> wanted = consumer.shares.next_claim())
    send_claim(ctx, *ctx.channel.consumers.find(consumer.subscriptions[wanted->partition]), wanted->active);
}

void start_subscription(MethodContext& ctx, ChannelConsumer& subscription, const QueueDefinition& partition) {
  ctx.step.work.spend(kSubscriptionUnits);
  if (is_available(ctx.step.catalog, partition.owner, ctx.session.self.node))
    resubscribe(ctx, subscription, partition);
  else
    suspend_consumer(ctx, subscription, partition);
}

PartitionedConsumer& add_consumer(MethodContext& ctx, ChannelConsumer& first) {
  first.first = first.id;
  const ConsumerIdentity identity = consumer_identity(ctx.session.self, ctx.channel.ref, first.tag);
  PartitionedConsumer consumer{{first.id}, Shares(identity, ctx.session.self.node)};
  consumer.prefetch = first.prefetch;
  consumer.shares.resize(1, 1);
  return ctx.channel.use_partitions().consumers.emplace(first.id, std::move(consumer)).first->second;
}

// The queue of an ordinary consumer has been partitioned, and is partition 0 now. The consumer becomes the first
// subscription, with the unacked messages that it has. Requires: the queue has accepted the consumer.
void convert_consumer(MethodContext& ctx, ChannelConsumer& consumer) {
  leave_shared_prefetch(ctx, consumer);
  consumer.refused.clear();
  if (std::exchange(consumer.paused, false)) {
    ctx.send(consumer.queue, WindowUpdate{consumer.handle, std::exchange(consumer.refused_bytes, 0)});
    if (!ctx.channel.withholds_from(consumer)) ctx.send(consumer.queue, Pause{consumer.handle, false});
  }
  ctx.channel.unacked.for_each_unacked([&](const UnackedDelivery& entry) {
    consumer.unacked += entry.consumer == consumer.id && !entry.queue_gone ? 1 : 0;
  });
  add_consumer(ctx, consumer).unacked = consumer.unacked;
}

ChannelConsumer subscription_like(const ChannelConsumer& first, ConsumerId id, std::size_t partition) {
  ChannelConsumer subscription;
  subscription.id = id;
  subscription.tag = first.tag;
  subscription.no_ack = first.no_ack;
  subscription.cancel_on_failover = first.cancel_on_failover;
  subscription.ack_limit_ms = first.ack_limit_ms;
  subscription.prefetch = first.prefetch;
  subscription.first = first.id;
  subscription.partition = static_cast<PartitionNumber>(partition);
  return subscription;
}

void count_subscriptions(SessionState& session, PartitionedConsumer& consumer) {
  if (!session.partition_subscriptions) session.partition_subscriptions = std::make_shared<std::size_t>(0);
  const std::size_t own = consumer.subscriptions.size();
  *session.partition_subscriptions += own;
  consumer.counted = {nullptr, [total = session.partition_subscriptions, own](void*) { *total -= own; }};
}

// Whether the connection stays within its limits if the consumer subscribes to the partitions that it lacks.
bool has_room_to_follow(MethodContext& ctx, ConsumerId id) {
  const ChannelConsumer& first = *ctx.channel.consumers.find(id);
  const QueueDefinition* queue = ctx.step.catalog.queue(first.queue.id);
  const std::shared_ptr<std::size_t>& total = ctx.session.partition_subscriptions;
  if (queue == nullptr || ctx.channel.pending_consumer() == id) return true;
  const std::size_t wanted = queue->partitioning->partitions.size();
  const std::size_t present = first.first ? consumer_of(ctx, first).subscriptions.size() : 0;
  if (wanted <= present) return true;
  if (total && *total + wanted - present > limits::kPartitionSubscriptionsMax) return false;
  return !check_channel_memory(ctx.session, (wanted - present) * consumer_footprint_bytes(first.tag, {}), ctx.step);
}

// Subscribes to the partitions that the consumer lacks, also to retired ones, which may still have messages.
void add_subscriptions(MethodContext& ctx, PartitionedConsumer& consumer, const Partitioning& state) {
  FlatMap<ConsumerId, ChannelConsumer>& all = ctx.channel.consumers;
  std::vector<ConsumerId>& subscriptions = consumer.subscriptions;
  while (subscriptions.size() < state.partitions.size()) {
    const QueueDefinition* partition = ctx.step.catalog.queue(state.partitions[subscriptions.size()]);
    if (partition == nullptr) break;
    const ConsumerId id(++ctx.session.consumers_opened);
    insert_consumer(ctx, subscription_like(*all.find(subscriptions.front()), id, subscriptions.size()));
    subscriptions.push_back(id);
    consumer.shares.resize(subscriptions.size(), subscriptions.size());
    start_subscription(ctx, *all.find(id), *partition);
  }
  count_subscriptions(ctx.session, consumer);
  // All sessions follow a change of the partitions in one step, and each must see what the earlier ones have taken.
  count_channels(ctx.session, ctx.session.counted_channels, ctx.step);
  consumer.shares.resize(subscriptions.size(), std::min<std::size_t>(subscriptions.size(), state.count));
  claim_share(ctx, consumer);
}

// Removes the last subscription. The one to partition 0 goes last, and the consumer with it. Returns whether a
// subscription is left.
bool pop_subscription(MethodContext& ctx, ConsumerId first) {
  Channel& channel = ctx.channel;
  PartitionedConsumer& consumer = channel.partitions->consumers.at(first);
  ChannelConsumer& last = *channel.consumers.find(consumer.subscriptions.back());
  (void)return_held(ctx, last);
  consumer.subscriptions.pop_back();
  const bool is_any_left = !consumer.subscriptions.empty();
  if (!is_any_left) {
    emit_consumer_deleted(ctx.session, channel, last, ctx.step);
    channel.consumer_tags.erase(last.tag);
    channel.partitions->consumers.erase(first);
  }
  erase_consumer(ctx, last.id);
  return is_any_left;
}

}  // namespace

void subscribe_to_partitions(MethodContext& ctx, ChannelConsumer consumer, const QueueDefinition& first) {
  Channel& channel = ctx.channel;
  const ConsumerId id = consumer.id;
  PartitionedConsumer& added = add_consumer(ctx, consumer);
  // Without a limit of its own, each partition would send a whole window of bytes, only to have it held here.
  if (consumer.prefetch == 0) consumer.prefetch = channel.shared_prefetch.limit;
  channel.consumer_tags.emplace(consumer.tag, id);
  insert_consumer(ctx, std::move(consumer));
  start_subscription(ctx, *channel.consumers.find(id), first);
  add_subscriptions(ctx, added, *first.partitioning);
}

void follow_partitions(MethodContext& ctx, ConsumerId id) {
  const Channel& channel = ctx.channel;
  ChannelConsumer& first = *ctx.channel.consumers.find(id);
  const QueueDefinition* queue = ctx.step.catalog.queue(first.queue.id);
  if (queue == nullptr || queue->partitioning->slots == nullptr) return;
  if (!first.first) {
    // A consumer that the queue has not accepted yet is converted when its ConsumeOk arrives.
    if (!first.handle || channel.pending_consumer() == id) return;
    convert_consumer(ctx, first);
  }
  if (PartitionedConsumer& consumer = consumer_of(ctx, first); !consumer.is_cancelled)
    add_subscriptions(ctx, consumer, *queue->partitioning);
}

void follow_all_partitions(MethodContext& ctx) {
  std::vector<ConsumerId> refused;
  for (const auto& [tag, id] : ctx.channel.consumer_tags)
    if (has_room_to_follow(ctx, id))
      follow_partitions(ctx, id);
    else
      refused.push_back(id);
  for (const ConsumerId id : refused) cancel_consumer(ctx, id);
}

const ChannelConsumer* next_to_cancel(MethodContext& ctx, ConsumerId first) {
  PartitionedConsumer& consumer = ctx.channel.partitions->consumers.at(first);
  consumer.is_cancelled = true;
  do {
    const ChannelConsumer* last = ctx.channel.consumers.find(consumer.subscriptions.back());
    // No queue knows of a suspended subscription, so it needs no request.
    if (!last->awaits_owner) return last;
  } while (pop_subscription(ctx, first));
  return nullptr;
}

void remove_subscription(MethodContext& ctx, ConsumerId id) {
  const Channel& channel = ctx.channel;
  const ConsumerId first = channel.consumers.find(id)->first;
  const PartitionedConsumer& consumer = channel.partitions->consumers.at(first);
  if (consumer.is_cancelled && id == consumer.subscriptions.back()) {
    pop_subscription(ctx, first);
    return;
  }
  // The consumer cannot continue without one of its partitions, so all its subscriptions end.
  do {
    const ChannelConsumer& last = *channel.consumers.find(consumer.subscriptions.back());
    if (!last.awaits_owner) ctx.send(last.queue, Cancel{ctx.session.self, channel.ref, last.id, last.handle});
  } while (pop_subscription(ctx, first));
}

void reset_subscription(MethodContext& ctx, ChannelConsumer& subscription, bool is_available) {
  (void)return_held(ctx, subscription);
  subscription.paused = false;
  PartitionedConsumer& consumer = consumer_of(ctx, subscription);
  consumer.shares.reset(subscription.partition, is_available);
  if (!is_available) claim_share(ctx, consumer);
}

void reclaim_partition(MethodContext& ctx, const ChannelConsumer& subscription) {
  if (subscription.unacked != 0) send_claim(ctx, subscription, 0);
}

void abandon_partitions(MethodContext& ctx) {
  const std::unique_ptr<ChannelPartitions> partitions = std::move(ctx.channel.partitions);
  for (auto& [first, consumer] : partitions->consumers)
    while (!consumer.held.empty()) {
      const Delivery held = consumer.held.pop_back();
      ctx.send(held.queue,
               Ack{ctx.session.self, ctx.channel.ref, held.position, held.position, AckOutcome::undelivered});
    }
}

// ---- deliveries ----

bool admit_delivery(MethodContext& ctx, ChannelConsumer& subscription, Delivery& delivery) {
  if (subscription.no_ack) return true;
  if (subscription.paused) {
    refuse(subscription, delivery);
    return false;
  }
  PartitionedConsumer& consumer = consumer_of(ctx, subscription);
  // A delivery must not overtake held ones, even if there is room.
  if (consumer.held.empty() && has_room(ctx.channel, consumer)) {
    count_unacked(ctx.channel, consumer, subscription);
    return true;
  }
  ++subscription.held;
  consumer.held.push_back(std::move(delivery));
  return false;
}

void on_delivery_ended(MethodContext& ctx, ConsumerId id, bool is_requeued) {
  ChannelConsumer* subscription = ctx.channel.consumers.find(id);
  if (subscription == nullptr || !subscription->first) return;
  PartitionedConsumer& consumer = consumer_of(ctx, *subscription);
  --consumer.unacked;
  --subscription->unacked;
  if (!is_requeued || subscription->held == 0) return;
  // The client has requeued m1 while m2 of the same key is held here. m1 must come again first, so m2 has to go back
  // too, and so has an m3 that is still on its way. The pause collects them all: they return when the partition has
  // confirmed it.
  refuse_held(consumer, *subscription);
  subscription->paused = true;
  ctx.send(subscription->queue, Pause{subscription->handle, true});
}

void on_subscription_paused(MethodContext& ctx, ChannelConsumer& subscription) {
  return_held_and_window(ctx, subscription);
  subscription.paused = false;
  ctx.send(subscription.queue, Pause{subscription.handle, false});
}

void release_held(MethodContext& ctx) {
  // A requeue of many messages takes several steps, and has not yet refused the held deliveries of all partitions that
  // it affects. Those must not reach the client meanwhile.
  if (ctx.channel.awaiting == ChannelWait::ack_rest) return;
  for (auto& [first, consumer] : ctx.channel.partitions->consumers)
    while (!consumer.held.empty() && has_room(ctx.channel, consumer)) {
      const Delivery delivery = consumer.held.pop_front();
      ChannelConsumer& subscription = *ctx.channel.consumers.find(delivery.consumer);
      --subscription.held;
      count_unacked(ctx.channel, consumer, subscription);
      write_delivery(ctx, subscription, delivery);
    }
}

void on_active_consumer(MethodContext& ctx, const ActiveConsumer& announced) {
  ChannelConsumer* subscription = ctx.channel.consumers.find(announced.consumer);
  if (subscription == nullptr || !subscription->first || subscription->queue != announced.queue) return;
  if (subscription->awaits_owner) return;
  PartitionedConsumer& consumer = consumer_of(ctx, *subscription);
  // Another consumer has taken the partition, and is served only when this one has no unacked messages of it. The
  // partition counts held deliveries as unacked, and this client may never make room for them, so they go back.
  if (announced.active != consumer.shares.self() && !subscription->paused) return_held_and_window(ctx, *subscription);
  // This consumer is active again, and still has messages from before. The partition cannot know whether some of them
  // are on their way back, and would wait for all acks. The confirmation says that nothing more will be returned.
  if (announced.active == consumer.shares.self() && subscription->unacked != 0)
    ctx.send(subscription->queue,
             PartitionClaim{ctx.session.self, ctx.channel.ref, subscription->id, 0, announced.activation});
  const QueueDefinition* partition = ctx.step.catalog.queue(announced.queue.id);
  consumer.shares.on_announced(subscription->partition, partition == nullptr ? NodeId() : partition->owner, announced);
  claim_share(ctx, consumer);
}

}  // namespace warren::broker::session
