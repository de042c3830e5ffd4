// Remembers the owners of queues while a snapshot replaces the catalog.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"

namespace warren::shard {

// A queue as one catalog has it. The name is included because another log may have given the same id to another queue.
struct QueueOwnership {
  QueueRef queue;
  NodeId owner;
  std::string vhost;
  std::string name;
};

// Requires: the catalog has the queue's vhost.
QueueOwnership queue_ownership(const broker::QueueDefinition& queue, const broker::Catalog& catalog);
std::vector<QueueOwnership> ownership_of(const broker::Catalog& catalog);

// Returns the same queue in another catalog, or null.
const broker::QueueDefinition* same_queue(const QueueOwnership& before, const broker::Catalog& now);

// Returns the queues that exist in both, but with another epoch.
std::vector<broker::OwnerChanged> owner_changes(const std::vector<QueueOwnership>& before, const broker::Catalog& now);

}  // namespace warren::shard
