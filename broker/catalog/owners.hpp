// Whether the nodes that serve a queue respond.
#pragma once

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::broker {

// Whether this node reaches the queue's owner or, for a partitioned queue, the owners of all partitions.
inline bool are_owners_reachable(const Catalog& catalog, const QueueDefinition& queue) {
  bool are_reachable = true;
  for_each_partition(catalog, queue, [&](const QueueDefinition& partition) {
    are_reachable &= catalog.node_reachable(partition.owner);
  });
  return are_reachable;
}

}  // namespace warren::broker
