// Remembers the owners of queues while a snapshot replaces the catalog.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"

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

// Returns a durable queue with a copy on `self` which proves that `next` has another history: it never had this queue,
// or has not reached its epoch. Raft cannot see that if the leader has compacted the entries that differ. Null: there
// is none, or `next` is of another generation. Requires: `next` is from a later entry of the log than `former`.
const broker::QueueDefinition* find_disowned_queue(const broker::Catalog& former, const broker::CatalogImage& next,
                                                   NodeId self);

}  // namespace warren::shard
