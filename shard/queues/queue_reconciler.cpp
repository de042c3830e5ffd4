#include "shard/queues/queue_reconciler.hpp"

#include <utility>

namespace warren::shard {

void QueueReconciler::start(const RecoveredBodies& bodies, std::vector<broker::RecoveredQueue> recovered,
                            const Now& now, HostEffects effects) {
  const NodeId self = settings_.identity.self;
  for (const QueueId id : defined_queues())
    if (const broker::QueueDefinition& queue = *catalog_.queue(id); queue.owner == self || queue.mirrored_by(self))
      queues_.reconcile(queue, self, now, effects);
  queues_.restore(bodies);
  for (broker::RecoveredQueue& queue : recovered) {
    const broker::QueueDefinition* definition = catalog_.queue(queue.meta.queue);
    if (queues_.has_any(queue.meta.queue)) {
      queues_.restore(std::move(queue), now);
    } else if (definition != nullptr && is_on_this_shard(*definition)) {
      // Other nodes have the queue, and this one is neither its owner nor a mirror any more.
      wal_tracker_.mark_changed(queue.meta.queue);
      queues_.drop_recovered(queue, effects);
    }
  }
}

std::vector<QueueId> QueueReconciler::defined_queues() const {
  std::vector<QueueId> defined;
  catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog_.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (is_on_this_shard(queue)) defined.push_back(queue.ref.id);
    });
  });
  return defined;
}

void QueueReconciler::execute(const ReconcileQueues& action, const Now& now, HostEffects effects) {
  std::vector<QueueId> queues;
  if (action.hosted)
    queues_.for_each([&](QueueId id) { queues.push_back(id); });
  else
    queues = defined_queues();
  for (const QueueId id : queues) reconcile(id, now, effects);
}

void QueueReconciler::reconcile(QueueId id, const Now& now, HostEffects effects) {
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (queue == nullptr || !is_on_this_shard(*queue)) return;
  const NodeId self = settings_.identity.self;
  if (queues_.has_any(id)) wal_tracker_.mark_changed(id);
  broker::PositionSet divergent;
  if (queue->owner == self)
    discarded_.on_still_owner(id);
  else if (discarded_.is_pending())
    divergent = discarded_.collect(queue_ownership(*queue, catalog_), queues_);
  if (queues_.has_any(id) || queue->owner == self || queue->mirrored_by(self))
    queues_.reconcile(*queue, self, now, effects);
  // The divergent messages are published to the owner. This node may become the owner later, and must not have them
  // twice.
  if (!divergent.empty()) queues_.discard_positions(id, divergent, now, effects);
}

void QueueReconciler::execute(const DropQueue& action, const Now&, HostEffects effects) {
  if (queues_.has_any(action.queue)) wal_tracker_.mark_changed(action.queue);
  queues_.on_deleted(action.queue, effects);
}

// ---- another generation ----

void QueueReconciler::execute(const CompareGenerations& action, const Now& now, HostEffects) {
  discarded_.on_catalog_replaced(action.former, action.last_epoch, catalog_.counters(), queues_, now.instant_ms);
}

void QueueReconciler::execute(const ReviewMissingQueue& action, const Now&, HostEffects effects) {
  if (!queues_.has_any(action.queue.queue.id)) return;
  // The snapshot may be older than the queue: a later entry may still declare it.
  if (discarded_.is_pending() && catalog_.queue(action.queue.queue.id) == nullptr)
    discarded_.add_undeclared(action.queue);
  else
    drop(action.queue, effects);
}

void QueueReconciler::execute(const CheckDiscardedGeneration&, const Now&, HostEffects effects) {
  if (discarded_.is_pending() && discarded_.has_reached(catalog_.last_epoch())) end_discarded_generation(effects);
}

void QueueReconciler::end_discarded_generation(HostEffects effects) {
  for (const QueueOwnership& queue : discarded_.take_undeclared())
    if (same_queue(queue, catalog_) == nullptr) drop(queue, effects);
  discarded_.end();
}

// Drops a queue that the new catalog does not have.
void QueueReconciler::drop(const QueueOwnership& queue, HostEffects effects) {
  discarded_.collect_deleted(queue, queues_);
  wal_tracker_.mark_changed(queue.queue.id);
  queues_.on_deleted(queue.queue.id, effects);
}

}  // namespace warren::shard
