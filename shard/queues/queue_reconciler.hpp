// Makes the queues of a shard follow the catalog, also while the catalog changes to another generation
// (docs/internals/recovery.md, step 5; docs/internals/two-node-split.md, steps 3 and 4).
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "shard/catalog_replica.hpp"
#include "shard/delayed/clock_recorder.hpp"
#include "shard/divergent/divergent_replay.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/shard_settings.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// Connects the catalog, which says where each queue belongs, to QueueHost, which holds the queues. Creates the queues
// at startup with their recovered contents, and executes the actions that CatalogReplica derives from each change.
//
// Normally a queue that the catalog lacks was deleted, and is dropped. That is not so right after this node has
// discarded its generation. The winner's snapshot may be older than the queue, and a later entry may still declare it.
// So during a *generation change* such queues are kept, until the new log is complete or ten seconds have passed.
//
// Requires: the constructor's arguments outlive this.
class QueueReconciler {
 public:
  QueueReconciler(const ShardSettings& settings, const broker::Catalog& catalog, QueueHost& queues,
                  WalTracker& wal_tracker)
      : settings_(settings),
        catalog_(catalog),
        queues_(queues),
        wal_tracker_(wal_tracker),
        replay_(catalog, queues.divergent(), queues.removals(), settings.identity.self, settings.shard) {}

  // Creates the queues of this shard with their recovered contents. This cannot happen at process start, because
  // deadlines need the time, which arrives with the first input. Requires: `recovered` is sorted by queue id.
  void start(const RecoveredBodies& bodies, std::vector<broker::RecoveredQueue> recovered,
             std::vector<DivergentQueue> divergent, const Now& now, HostEffects effects);
  // Takes the divergent messages out of their queues. Call right after a snapshot has replaced the catalog, before the
  // queues are reconciled with the new catalog. Requires: start() was called.
  void hold_divergent(std::vector<DivergentQueue> divergent, const Now& now, HostEffects effects);

  void execute(const ReconcileQueue& action, const Now& now, HostEffects effects) {
    reconcile(action.queue, now, effects);
  }
  void execute(const ReconcileQueues& action, const Now& now, HostEffects effects);
  void execute(const DropQueue& action, const Now&, HostEffects effects) { drop(action.queue, effects); }
  void execute(const KeepQueues& action, const Now&, HostEffects effects) {
    for (const broker::QueueDefinition& queue : action.queues) queues_.keep_as_replica(queue, effects);
  }
  void execute(const ApplyPolicies& action, const Now& now, HostEffects effects) {
    if (action.to_all) queues_.sweep_queues(SweepScope::all, now, effects);
    for (const VhostId vhost : action.vhosts) queues_.sweep_vhost(vhost, now, effects);
  }
  void execute(const TransferQueues&, const Now& now, HostEffects effects) { queues_.transfer_all(now, effects); }
  void execute(const CompareGenerations& action, const Now& now, HostEffects effects);
  void execute(const ReviewMissingQueue& action, const Now& now, HostEffects effects);
  void execute(const CheckDiscardedGeneration&, const Now& now, HostEffects effects);

  // Whether this node has discarded its Raft log (a generation) after a split brain, and has not yet caught up with the
  // log that replaces it.
  bool is_changing_generation() const { return change_.has_value(); }
  // When the current generation change times out, even if the new log has not yet listed this node as up.
  Instant change_deadline() const { return change_ ? change_->deadline_ms : kNever; }
  // Ends the generation change, because the new log is complete or the wait has timed out. Drops the kept queues that
  // the new log has not declared.
  void end_generation_change(HostEffects effects);
  // The component that republishes divergent messages. Do not call its step() while is_changing_generation().
  DivergentReplay& replay() { return replay_; }
  const DivergentReplay& replay() const { return replay_; }
  // The component that persists the clocks of this shard's delayed queues and their mirrors.
  ClockRecorder& clocks() { return clocks_; }
  const ClockRecorder& clocks() const { return clocks_; }

 private:
  struct GenerationChange {
    Epoch last_epoch;  // the last epoch of the discarded log; this node reports it to the controller
    Instant deadline_ms = kNever;
    std::vector<QueueOwnership> undeclared = {};  // hosted queues that the catalog does not contain yet
  };

  bool is_on_this_shard(const broker::QueueDefinition& queue) const {
    return queue.declared_on % settings_.shards == settings_.shard;
  }
  std::vector<QueueId> defined_queues() const;
  // Makes this shard the owner or a mirror of the queue, or drops the queue, as the catalog says.
  void reconcile(QueueId id, const Now& now, HostEffects effects);
  HeldMessages& hold_divergent(DivergentQueue queue, std::vector<broker::RecoveredQueue>& recovered, const Now& now);
  // Loads a recovered replica into this shard's queue or mirror, or drops the replica if it is no longer needed.
  // Requires: the catalog assigns the queue to this shard.
  void restore(broker::RecoveredQueue recovered, const Now& now, HostEffects effects);
  // Erases the recovered contents of a queue that was deleted while this node was down.
  void erase(const broker::RecoveredQueue& deleted, HostEffects effects);
  void drop(QueueId id, HostEffects effects);
  void add_lost_replicas(std::vector<broker::RecoveredQueue>& recovered) const;

  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  QueueHost& queues_;
  WalTracker& wal_tracker_;
  std::optional<GenerationChange> change_;
  // Recovered replicas of queues that were missing from the catalog at start(). That happens if the queues start with
  // an incomplete catalog, which is about to be replaced by the catalog of another generation.
  std::map<QueueId, broker::RecoveredQueue> recovered_early_;
  DivergentReplay replay_;
  ClockRecorder clocks_;
};

}  // namespace warren::shard
