// Turns one consumer of a partitioned queue into a *subscription* to each partition (decision 61). The client sees one
// consumer tag and one prefetch limit.
//
// Subscriptions are ordinary elements of Channel::consumers, so they follow failovers like any consumer. They differ
// from other consumers in two ways:
// - They wait for an owner that is down, because the other partitions still deliver.
// - The partitions do not know of each other, so each may send a whole prefetch. With a limit of 10 and four
//   partitions, 40 deliveries can arrive. The client gets 10, and the rest is *held* here until acks make room. For
//   that reason subscriptions take no turns in the channel's shared prefetch.
#pragma once

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

// Adds the consumer and subscribes it to each partition, without making the channel wait. Requires: `first` is
// partition 0.
void subscribe_to_partitions(MethodContext& ctx, ChannelConsumer consumer, const QueueDefinition& first);
// Subscribes the consumer to any newly added partitions of its queue. Does nothing for an ordinary queue.
void follow_partitions(MethodContext& ctx, ConsumerId id);
// Calls follow_partitions() for all consumers of the channel. Cancels those that would exceed
// limits::kPartitionSubscriptionsMax.
void follow_all_partitions(MethodContext& ctx);

// Returns the subscription that basic.cancel must cancel next. If none is left, removes the consumer and returns null.
const ChannelConsumer* next_to_cancel(MethodContext& ctx, ConsumerId first);
// Removes a subscription to a partition. After its CancelOk only this subscription is removed; otherwise all
// subscriptions of its consumer are removed.
void remove_subscription(MethodContext& ctx, ConsumerId id);
// Resets a subscription's state. Must be called before it is resubscribed, or suspended to wait for its owner.
void reset_subscription(MethodContext& ctx, ChannelConsumer& subscription, bool is_available);
// Claims the partition after a failover if the client still holds messages from it, so that no other consumer gets the
// same keys meanwhile. Must follow the request to consume.
void reclaim_partition(MethodContext& ctx, const ChannelConsumer& subscription);
// Returns the deliveries in PartitionedConsumer::held to their partitions. Requires: the subscriptions are cancelled.
void abandon_partitions(MethodContext& ctx);

// Returns true if the delivery may be written to the client now, and counts it. Otherwise takes it, to hold it or to
// return it to its partition.
bool admit_delivery(MethodContext& ctx, ChannelConsumer& subscription, Delivery& delivery);
// Accounts for an acked, rejected or requeued delivery to any consumer. Must be called before the queue is told the
// outcome. Requires: the channel has used a partitioned queue.
void on_delivery_ended(MethodContext& ctx, ConsumerId id, bool is_requeued);
// Sends the deliveries in PartitionedConsumer::held to the client while the prefetch limits allow it. Requires: the
// channel has used a partitioned queue.
void release_held(MethodContext& ctx);
// Called when the partition has confirmed a pause, so that no delivery is in transit. Returns the refused deliveries to
// the partition, and resumes the subscription.
void on_subscription_paused(MethodContext& ctx, ChannelConsumer& subscription);
// Called when a partition has announced its active consumer. Updates the consumer's Shares, and claims another
// partition if that spreads the partitions better.
void on_active_consumer(MethodContext& ctx, const ActiveConsumer& announced);

}  // namespace warren::broker::session
