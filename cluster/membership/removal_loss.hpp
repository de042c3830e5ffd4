// What the cluster would lose by removing a node. Operators must confirm such a loss with --accept-loss.
#pragma once

#include <optional>
#include <set>

#include "broker/catalog/catalog.hpp"
#include "cluster/membership/commands.hpp"

namespace warren::cluster {

// Whether the replicas on nodes other than `node` together contain every confirmed message of the queue.
bool is_complete_without(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId node);

// Returns the `would_lose` error if removing `node` could destroy messages, and nullopt otherwise. That is the case if
// the node has the last complete replica of a durable queue that is not in `empty_queues`, or may hold messages that a
// damaged queue lacks. `empty_queues`: the queues that the node has reported as empty; any other queue is assumed to
// hold messages.
std::optional<MembershipFailure> loss_by_removal(const broker::Catalog& catalog, NodeId node,
                                                 const std::set<QueueId>& empty_queues = {});

// Returns the `would_lose` error if removing `node` could destroy messages, judging by the catalog of a stopped node.
// `node` may have continued without the stopped node, and so may hold newer messages of any durable queue that it
// stores.
std::optional<MembershipFailure> loss_by_offline_removal(const broker::Catalog& catalog, NodeId node);

}  // namespace warren::cluster
