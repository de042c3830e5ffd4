// Runs the elections of the queues that a shard owns, and the merges and releases of replicas that follow them
// (docs/internals/election.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/log_line.hpp"
#include "broker/catalog/catalog.hpp"
#include "mirror/mirror_host.hpp"
#include "shard/divergent/divergent_messages.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/queues/host_effects.hpp"
#include "shard/queues/local_queue.hpp"
#include "shard/storage/storage_settings.hpp"

namespace warren::shard {

// Runs the elections of a shard's queues, and is the only class that changes LocalQueue::stage. It never creates or
// erases a queue; instead, take_merging() returns the queues to which the caller must apply a merged batch.
class QueueElections {
 public:
  // The other components of the QueueHost. Requires: they outlive this. They may be constructed after it.
  struct Parts {
    const broker::Catalog& catalog;
    const StorageSettings& storage;
    const mirror::MirrorHost& mirrors;
    const DivergentMessages& divergent;
    const QueueGate& gate;
    const QueueDeletions& deletions;
    broker::RemovalRecorder& removals;
    mirror::ReplicationId& last_replication_id;
    const bool& is_registered;  // whether the catalog lists this process
  };

  QueueElections(const Parts& parts, const Thresholds& thresholds)
      : parts_(parts), merge_turns_(thresholds.merge_bytes) {}

  // Must be called before the recovered queues are created. `last_in_sync` contains the in-sync set that the previous
  // process last knew for each classic queue whose local replica is damaged.
  void start(std::map<QueueId, mirror::StoredInSync> last_in_sync, Instant now) {
    last_in_sync_ = std::move(last_in_sync);
    absences_.start(now);
  }
  mirror::Absences& absences() { return absences_; }
  // Whether an election or a ReplicaRelease may be waiting for a node.
  bool may_await_node() const { return running_ != 0 || has_had_releases_; }
  // The number of queues with an election in progress.
  std::size_t running() const { return running_; }
  // Returns the log lines that were produced since the last call.
  LogLines take_log() { return std::exchange(log_, {}); }

  // ---- elections ----

  // Starts the election of a new epoch, or sets the replica's version if no election is needed. Requires: the queue has
  // just been created. A recovered replica follows later, and is not verified either.
  void begin_epoch(LocalQueue& hosted, const broker::QueueDefinition& definition, const Now& now, HostEffects effects);
  // Continues the queue's election. Requires: the queue is a candidate.
  void step_election(LocalQueue& hosted, const Now& now, HostEffects effects);
  // Ends the queue's election, if one is in progress.
  void end_election(LocalQueue& hosted);
  // Returns the candidates whose merge has fetched a batch since the last call. The caller must apply these batches.
  std::vector<QueueId> take_merging() { return std::exchange(merging_, {}); }

  // Notes that an out-of-sync mirror is being promoted to owner. Its election may still find a former mirror with the
  // missing messages, so they count as lost only when the queue serves.
  void on_unsynced_promotion(QueueId id);
  // Records the messages that the promoted mirror lacks as lost, if there are any. Requires: the queue is serving.
  void report_unsynced_promotion(QueueId id);
  // Call when the queue is deleted, or gets an owner on another node.
  void forget_promotion(QueueId id) { lacking_at_promotion_.erase(id); }

  // ---- retained replicas ----

  // Sets the queues with a chunk under repair. Returns the queues for which update_release() must be called.
  std::vector<QueueId> set_open_repairs(mirror::OpenRepairs repairs);
  bool has_open_repairs() const { return !open_repairs_.empty(); }
  // Creates or removes the queue's ReplicaRelease, depending on whether it has retained replicas or open repairs.
  // `merged` lists the unmerged replicas whose messages the owner has already fetched.
  void update_release(LocalQueue& hosted, const broker::QueueDefinition& definition, std::vector<NodeId> merged = {});
  // Returns the recovered messages that a stream must append in this batch. Requires: the queue has a ReplicaRelease.
  std::vector<broker::AddressedCommand> step_release(LocalQueue& hosted, broker::QueuePhase phase, const Now& now,
                                                     HostEffects effects);

 private:
  // Continues a candidate's merge of missing messages from other replicas. Returns whether the merge is complete.
  bool step_merge(LocalQueue& hosted, const Now& now, HostEffects effects);
  void begin_serving(LocalQueue& hosted, const Now& now, HostEffects effects);

  const Parts parts_;
  mirror::MergeTurns merge_turns_;  // shared by the queues' merges, so it must outlive the queues
  mirror::Absences absences_;
  std::map<QueueId, mirror::StoredInSync> last_in_sync_;
  std::map<QueueId, std::uint64_t> lacking_at_promotion_;  // missing message count of each promoted out-of-sync mirror
  std::vector<QueueId> merging_;  // candidates with a fetched batch to apply; empty outside QueueHost::end_batch()
  mirror::OpenRepairs open_repairs_;
  std::size_t running_ = 0;
  bool has_had_releases_ = false;  // some queue has created a ReplicaRelease
  LogLines log_;
};

}  // namespace warren::shard
