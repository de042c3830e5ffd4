// Makes the queues of a shard follow the catalog, also while the catalog changes to another generation.
#pragma once

#include <span>
#include <vector>

#include "shard/catalog_replica.hpp"
#include "shard/queues/discarded_generation.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/shard_settings.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// Queues that a discarded generation had, and the new one has not, are kept until the new log is complete. Requires:
// the constructor's arguments outlive this.
class QueueReconciler {
 public:
  QueueReconciler(const ShardSettings& settings, const broker::Catalog& catalog, QueueHost& queues,
                  WalTracker& wal_tracker)
      : settings_(settings), catalog_(catalog), queues_(queues), wal_tracker_(wal_tracker) {}

  // Creates the queues of this shard with their recovered contents. Not at the start of the process, because deadlines
  // need the clock, which comes with the first input.
  void start(const RecoveredBodies& bodies, std::vector<broker::RecoveredQueue> recovered, const Now& now,
             HostEffects effects);

  void execute(const ReconcileQueue& action, const Now& now, HostEffects effects) {
    reconcile(action.queue, now, effects);
  }
  void execute(const ReconcileQueues& action, const Now& now, HostEffects effects);
  void execute(const DropQueue& action, const Now& now, HostEffects effects);
  void execute(const ApplyPolicies& action, const Now& now, HostEffects effects) {
    queues_.apply_policies(action.to_all, now, effects);
  }
  void execute(const TransferQueues&, const Now& now, HostEffects effects) { queues_.transfer_all(now, effects); }
  void execute(const CompareGenerations& action, const Now& now, HostEffects effects);
  void execute(const ReviewMissingQueue& action, const Now& now, HostEffects effects);
  void execute(const CheckDiscardedGeneration&, const Now& now, HostEffects effects);

  // The new log is complete or will not be soon: drops the queues that it does not have.
  void end_discarded_generation(HostEffects effects);
  DiscardedGeneration& discarded() { return discarded_; }
  const DiscardedGeneration& discarded() const { return discarded_; }

 private:
  bool is_on_this_shard(const broker::QueueDefinition& queue) const {
    return queue.declared_on % settings_.shards == settings_.shard;
  }
  std::vector<QueueId> defined_queues() const;
  // Makes this shard the owner or a mirror of the queue, or drops the queue, as the catalog says.
  void reconcile(QueueId id, const Now& now, HostEffects effects);
  void drop(const QueueOwnership& queue, HostEffects effects);

  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  QueueHost& queues_;
  WalTracker& wal_tracker_;
  DiscardedGeneration discarded_;
};

}  // namespace warren::shard
