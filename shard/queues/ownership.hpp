// Remembers the owners of queues while a snapshot replaces the catalog.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"

namespace warren::shard {

// A queue's identity and owner in one catalog. The name is included because another generation may have assigned the
// same id to a different queue.
struct QueueOwnership {
  QueueRef queue;
  NodeId owner;
  std::string vhost;
  std::string name;
};

// Returns the queue's identity and owner. Requires: the catalog contains the queue's vhost.
QueueOwnership queue_ownership(const broker::QueueDefinition& queue, const broker::Catalog& catalog);
std::vector<QueueOwnership> ownership_of(const broker::Catalog& catalog);

// Returns the queue in the catalog `now` with the same id, vhost and name as `before`, or null.
const broker::QueueDefinition* same_queue(const QueueOwnership& before, const broker::Catalog& now);

// Returns an owner change for each queue in `before` that still exists in `now`, but with a different epoch.
std::vector<broker::OwnerChanged> owner_changes(const std::vector<QueueOwnership>& before, const broker::Catalog& now);

// Detects that the snapshot `next` comes from a different history than `former`, which Raft cannot see if the leader
// has compacted the differing entries. Returns a durable queue with a replica on `self` as proof: `next` never
// contained the queue, or has not reached its epoch. Returns null if there is no such queue, or `next` belongs to
// another generation. Requires: `next` is from a later log entry than `former`.
const broker::QueueDefinition* find_disowned_queue(const broker::Catalog& former, const broker::CatalogImage& next,
                                                   NodeId self);

}  // namespace warren::shard
