#include "broker/session/checks/route_targets.hpp"

#include "broker/catalog/assignment/partitions.hpp"

namespace warren::broker::session {

void resolve_targets(const Catalog& catalog, NodeId self, std::span<const QueueRef> route, RouteTargets& targets) {
  targets.queues.clear();
  targets.remote_nodes.clear();
  targets.unavailable.clear();
  targets.ending = 0;
  targets.may_lack_queues = targets.has_numbered = false;
  targets.are_numbered = catalog.node_count() > 1;
  if (catalog.node_count() <= 1) {
    targets.queues.assign(route.begin(), route.end());
    return;
  }
  for (const QueueRef& ref : route) {
    const QueueDefinition* queue = catalog.queue(ref.id);
    // A queue that was deleted meanwhile counts as local: this node then answers for it.
    const NodeId owner = queue == nullptr ? self : queue->owner;
    // This shard answers for such a queue (shard/routing/ending_queues.hpp).
    if (queue != nullptr && catalog.is_ending(*queue) && !catalog.has_numbered_publishes(*queue)) {
      targets.queues.push_back(ref);
      ++targets.ending;
      continue;
    }
    if (!is_available(catalog, owner, self) && !catalog.is_awaited(*queue)) {
      targets.unavailable.push_back(ref);
      continue;
    }
    targets.queues.push_back(ref);
    const bool is_numbered = queue != nullptr && catalog.has_numbered_publishes(*queue);
    targets.has_numbered |= is_numbered;
    if (is_numbered) continue;
    targets.are_numbered = false;
    if (owner != self && !contains(targets.remote_nodes, owner)) targets.remote_nodes.push_back(owner);
  }
}

void resolve_buffered(const Catalog& catalog, NodeId self, const Message& message, std::span<QueueRef> route,
                      RouteTargets& targets) {
  if (!catalog.partitioned_queues().empty())
    for (QueueRef& ref : route)
      if (const QueueDefinition* queue = catalog.queue(ref.id); queue != nullptr && queue->is_partition())
        ref = current_partition(catalog, *queue, message).ref;
  resolve_targets(catalog, self, route, targets);
}

}  // namespace warren::broker::session
