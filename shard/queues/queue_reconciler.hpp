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

// The catalog says where each queue belongs, and QueueHost has the queues. This class stands between them: it creates
// the queues at the start with their recovered contents, and carries out the actions that the catalog's replica derives
// from each change.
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

  // Creates the queues of this shard with their recovered contents. Not at the start of the process, because deadlines
  // need the clock, which comes with the first input. Requires: `recovered` is ascending by id.
  void start(const RecoveredBodies& bodies, std::vector<broker::RecoveredQueue> recovered,
             std::vector<DivergentQueue> divergent, const Now& now, HostEffects effects);
  // The catalog was just replaced: takes the divergent messages out of the queues, before these follow the new one.
  // Requires: start() was called.
  void set_aside(std::vector<DivergentQueue> divergent, const Now& now, HostEffects effects);

  void execute(const ReconcileQueue& action, const Now& now, HostEffects effects) {
    reconcile(action.queue, now, effects);
  }
  void execute(const ReconcileQueues& action, const Now& now, HostEffects effects);
  void execute(const DropQueue& action, const Now&, HostEffects effects) { drop(action.queue, effects); }
  void execute(const KeepQueues& action, const Now&, HostEffects effects) {
    for (const broker::QueueDefinition& queue : action.queues) queues_.keep_as_copy(queue, effects);
  }
  void execute(const ApplyPolicies& action, const Now& now, HostEffects effects) {
    queues_.sweep_queues(action.to_all ? SweepScope::all : SweepScope::changed, now, effects);
  }
  void execute(const TransferQueues&, const Now& now, HostEffects effects) { queues_.transfer_all(now, effects); }
  void execute(const CompareGenerations& action, const Now& now, HostEffects effects);
  void execute(const ReviewMissingQueue& action, const Now& now, HostEffects effects);
  void execute(const CheckDiscardedGeneration&, const Now& now, HostEffects effects);

  // Whether a generation was discarded and the new log is not complete yet.
  bool is_changing_generation() const { return change_.has_value(); }
  // When the new log counts as complete, even if it has not said that this node is up.
  Instant change_deadline() const { return change_ ? change_->deadline_ms : kNever; }
  // The new log is complete or will not be soon: drops the queues that it does not have.
  void end_generation_change(HostEffects effects);
  // Must not be stepped while the generation changes.
  DivergentReplay& replay() { return replay_; }
  const DivergentReplay& replay() const { return replay_; }
  // Knows the delayed queues and their mirrors here.
  ClockRecorder& clocks() { return clocks_; }
  const ClockRecorder& clocks() const { return clocks_; }

 private:
  struct GenerationChange {
    Epoch last_epoch;  // of the former log; this node reports it to the controller
    Instant deadline_ms = kNever;
    std::vector<QueueOwnership> undeclared = {};  // queues here that the catalog does not have yet
  };

  bool is_on_this_shard(const broker::QueueDefinition& queue) const {
    return queue.declared_on % settings_.shards == settings_.shard;
  }
  std::vector<QueueId> defined_queues() const;
  // Makes this shard the owner or a mirror of the queue, or drops the queue, as the catalog says.
  void reconcile(QueueId id, const Now& now, HostEffects effects);
  HeldMessages& set_aside(DivergentQueue queue, std::vector<broker::RecoveredQueue>& recovered, const Now& now);
  // Gives the copy to its queue or mirror here, or drops it. Requires: the catalog has the queue on this shard.
  void restore(broker::RecoveredQueue recovered, const Now& now, HostEffects effects);
  void drop(QueueId id, HostEffects effects);
  void add_lost_copies(std::vector<broker::RecoveredQueue>& recovered) const;

  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  QueueHost& queues_;
  WalTracker& wal_tracker_;
  std::optional<GenerationChange> change_;
  // Recovered copies of queues that the catalog lacked at start(). That happens if the queues start before the catalog
  // is complete, because it is about to be replaced by that of another generation.
  std::map<QueueId, broker::RecoveredQueue> recovered_early_;
  DivergentReplay replay_;
  ClockRecorder clocks_;
};

}  // namespace warren::shard
