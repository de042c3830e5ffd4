#include "shard/queues/queue_reconciler.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "broker/queue/arguments.hpp"

namespace warren::shard {
namespace {

// The new log counts as complete after this time.
constexpr Instant kNewLogTimeout_ms = 10'000;

// A version from a discarded epoch may be higher than the winner's, but says nothing about the winner's messages. The
// replica must count as damaged, or it could win an election.
bool has_divergent_version(const DivergentQueue& queue, const broker::ReplicaState& state) {
  return state.version.epoch && queue.is_divergent(broker::first_position(state.version.epoch));
}

bool is_registered(const broker::Catalog& catalog, const cluster::NodeIdentity& identity) {
  const broker::NodeDefinition* self = catalog.node(identity.self);
  return self != nullptr && self->incarnation == identity.incarnation;
}

}  // namespace

void QueueReconciler::start(const RecoveredBodies& bodies, std::vector<broker::RecoveredQueue> recovered,
                            std::vector<DivergentQueue> divergent, const Now& now, HostEffects effects) {
  const NodeId self = settings_.identity.self;
  queues_.start(wal_tracker_.has_stopped_in_order(), wal_tracker_.take_last_in_sync(), now);
  queues_.set_registered(is_registered(catalog_, settings_.identity));
  add_lost_replicas(recovered);
  for (const QueueId id : defined_queues()) {
    const broker::QueueDefinition& queue = *catalog_.queue(id);
    if (queue.owner == self || queue.mirrored_by(self)) queues_.reconcile(queue, self, now, effects);
    if (queue.is_delayed() && settings_.storage.enabled) clocks_.add(id);
  }
  queues_.paging().bodies().restore(bodies);
  for (DivergentQueue& queue : divergent) replay_.add(hold_divergent(std::move(queue), recovered, now), now, effects);
  for (broker::RecoveredQueue& queue : recovered) {
    const broker::QueueDefinition* definition = catalog_.queue(queue.meta.queue);
    const QueueId id = queue.meta.queue;
    // Before this process is registered, the catalog may be outdated, and still get a queue that it lacks.
    if (definition != nullptr && is_on_this_shard(*definition))
      restore(std::move(queue), now, effects);
    else if (definition == nullptr && !is_registered(catalog_, settings_.identity))
      recovered_early_.emplace(id, std::move(queue));
    else if (definition == nullptr)
      erase(queue, effects);
  }
}

// The next recovery would erase them too, unless the deletion is discarded with its generation before that.
void QueueReconciler::erase(const broker::RecoveredQueue& deleted, HostEffects effects) {
  const QueueId id = deleted.meta.queue;
  for (const broker::ChunkMeta& meta : deleted.chunks) {
    queues_.paging().bodies().restore(meta);
    effects.erased_chunks.push_back(meta.key);
  }
  wal_tracker_.mark_changed(id);
  if (!deleted.chunks.empty() || !deleted.messages.empty())
    effects.wal.removed_below(id, deleted.meta.next_position, queues_.divergent().reserved(id));
  if (deleted.replica.version.epoch) effects.wal.version(id, broker::kDroppedReplica);
}

void QueueReconciler::restore(broker::RecoveredQueue recovered, const Now& now, HostEffects effects) {
  const QueueId id = recovered.meta.queue;
  const bool has_role = queues_.has_any(id);
  if (catalog_.queue(id)->is_delayed()) replace_lost_reading(recovered, now);
  queues_.restore(std::move(recovered), now);
  if (has_role) return;
  // This node is neither the owner nor a mirror any more. The replica is dropped unless it may still be needed.
  wal_tracker_.mark_changed(id);
  queues_.reconcile(*catalog_.queue(id), settings_.identity.self, now, effects);
}

// Adds entries for the replicas of which recovery has found no record. Without one, such a replica would start like
// that of a new queue, which is known to have missed nothing. But damage may have taken every record, so it counts as
// damaged. And a mirror that is still in its first in-sync set may come from an old snapshot, so it counts as
// unverified.
void QueueReconciler::add_lost_replicas(std::vector<broker::RecoveredQueue>& recovered) const {
  const auto id_of = [](const broker::RecoveredQueue& queue) { return queue.meta.queue; };
  const std::size_t found = recovered.size();
  for (const QueueId id : defined_queues()) {
    const broker::QueueDefinition& queue = *catalog_.queue(id);
    const NodeId self = settings_.identity.self;
    const bool has_replica = queue.mirrors_version != 0 && (queue.owner == self || queue.mirrored_by(self));
    if (!has_replica || !queue.survives_restart() ||
        std::ranges::binary_search(std::span(recovered).first(found), id, {}, id_of))
      continue;
    if (id <= wal_tracker_.damaged_through())
      recovered.push_back({.meta = {id}, .replica = broker::kDroppedReplica});
    else if (queue.mirrors_version == 1 && queue.owner != self)
      recovered.push_back({.meta = {id}});
  }
  std::ranges::sort(recovered, {}, id_of);
}

std::vector<QueueId> QueueReconciler::defined_queues() const {
  std::vector<QueueId> defined;
  catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog_.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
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
  if (queue == nullptr) return;
  replay_.on_queue_changed(*queue);
  if (!is_on_this_shard(*queue)) return;
  const NodeId self = settings_.identity.self;
  queues_.set_registered(is_registered(catalog_, settings_.identity));
  if (queues_.has_any(id)) wal_tracker_.mark_changed(id);
  if (queue->is_delayed() && settings_.storage.enabled) clocks_.add(id);
  if (queue->owner == self || queue->mirrored_by(self) || queues_.has_any(id))
    queues_.reconcile(*queue, self, now, effects);
  if (auto early = recovered_early_.extract(id)) {
    // Without the former definition, it is unknown whether the version is one of a discarded generation.
    early.mapped().replica.trust = broker::Trust::damaged;
    restore(std::move(early.mapped()), now, effects);
  }
}

void QueueReconciler::drop(QueueId id, HostEffects effects) {
  if (queues_.has_any(id)) wal_tracker_.mark_changed(id);
  queues_.on_deleted(id, effects);
}

// ---- another generation ----

void QueueReconciler::hold_divergent(std::vector<DivergentQueue> divergent, const Now& now, HostEffects effects) {
  for (DivergentQueue& queue : divergent) {
    const std::optional<broker::ReplicaState> state = queues_.replica_state(queue.definition.ref.id);
    const bool is_version_void = state && has_divergent_version(queue, *state);
    if (is_version_void) queues_.mark_damaged(queue.definition, effects);
    replay_.add(queues_.hold_divergent(std::move(queue), effects), now, effects);
  }
}

// Takes the divergent messages out of the recovered contents of their queue.
HeldMessages& QueueReconciler::hold_divergent(DivergentQueue queue, std::vector<broker::RecoveredQueue>& recovered,
                                              const Now& now) {
  const QueueId id = queue.definition.ref.id;
  const auto found = std::ranges::lower_bound(recovered, id, {}, [](const auto& one) { return one.meta.queue; });
  broker::RecoveredQueue divergent;
  if (found != recovered.end() && found->meta.queue == id) {
    if (has_divergent_version(queue, found->replica)) {
      found->replica.trust = broker::Trust::damaged;
      wal_tracker_.records().version(id, found->replica);
    }
    divergent = take_divergent(*found, queue);
  }
  for (const broker::ChunkMeta& meta : divergent.chunks) queues_.paging().bodies().restore(meta);
  const broker::QueueSettings settings = broker::settings_of(queue.definition, nullptr);
  return queues_.divergent().add(std::move(queue), settings,
                                 broker::load_contents(std::move(divergent), settings.levels(), now));
}

void QueueReconciler::execute(const CompareGenerations& action, const Now& now, HostEffects) {
  if (action.former.generations.ids == catalog_.counters().generations.ids) return;
  if (!change_) change_.emplace(GenerationChange{action.last_epoch});
  change_->last_epoch = action.last_epoch;
  change_->deadline_ms = now.instant_ms + kNewLogTimeout_ms;
}

void QueueReconciler::execute(const ReviewMissingQueue& action, const Now&, HostEffects effects) {
  const QueueId id = action.queue.queue.id;
  if (!queues_.has_any(id)) return;
  queues_.deletions().forget_cause(id);
  // The snapshot may be older than the queue: a later entry may still declare it.
  if (change_ && catalog_.queue(id) == nullptr)
    change_->undeclared.push_back(action.queue);
  else
    drop(id, effects);
}

void QueueReconciler::execute(const CheckDiscardedGeneration&, const Now&, HostEffects effects) {
  // This node has reported its last epoch with its NodeUp. A catalog that has reached it has all earlier entries.
  if (change_ && catalog_.last_epoch() >= change_->last_epoch) end_generation_change(effects);
}

void QueueReconciler::end_generation_change(HostEffects effects) {
  if (!change_) return;
  for (const QueueOwnership& queue : change_->undeclared)
    if (same_queue(queue, catalog_) == nullptr) drop(queue.queue.id, effects);
  change_.reset();
}

}  // namespace warren::shard
