// What the catalog records only for nodes of version 0.6.0, which read it to find their divergent messages when they
// lose a split brain. This version reads none of it. Delete this file and its two fields with kWholeReplicas.
#pragma once

#include <algorithm>
#include <vector>

#include "base/features.hpp"
#include "broker/definitions/changes.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker::previous_release {

// Records the queue's epoch for nodes of version 0.6.0. Call it for each replicated queue when a generation begins,
// before the queue gets a new epoch.
inline void record_fork(QueueDefinition& queue, const CatalogCounters& counters) {
  if (counters.feature_level >= kWholeReplicas.level) return;
  std::vector<Epoch>& forks = queue.history.edit().fork_epochs;
  if (forks.size() == kGenerationsMax) forks.erase(forks.begin());
  forks.push_back(queue.ref.epoch);
}

// Whether deleting this queue as empty or unused must be recorded for nodes of version 0.6.0 (record_deletion()).
inline bool records_deletion_of(const QueueDefinition& queue, const CatalogCounters& counters) {
  const bool may_have_divergent = queue.mirrors_version != 0 || !counters.generations.ids.empty();
  return counters.feature_level == kOldestPeerLevel && may_have_divergent && queue.survives_restart();
}

inline void record_deletion(QueueId queue, VhostDefinition& vhost, std::vector<Change>& changes) {
  std::vector<QueueId>& deleted = vhost.conditionally_deleted;
  deleted.insert(std::ranges::upper_bound(deleted, queue), queue);
  if (deleted.size() > VhostDefinition::kConditionallyDeletedMax) deleted.erase(deleted.begin());
  changes.push_back(ConditionalDeletionRecorded{vhost.id});
}

}  // namespace warren::broker::previous_release
