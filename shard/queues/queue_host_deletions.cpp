// Starts and completes the deletions of a shard's queues.
#include <utility>
#include <variant>

#include "shard/queues/queue_host.hpp"

namespace warren::shard {
namespace {

broker::RemovalReason reason_of_deletion(broker::DeletionCause cause) {
  if (cause == broker::DeletionCause::expiry) return broker::RemovalReason::queue_expired;
  if (cause == broker::DeletionCause::auto_delete) return broker::RemovalReason::queue_auto_deleted;
  return broker::RemovalReason::queue_deleted;
}

bool has_messages(const broker::QueueMessages& contents) {
  const broker::MemoryUse memory = contents.memory();
  return memory.ready_bytes + memory.unacked_bytes != 0 ||
         (contents.chunks() != nullptr && !contents.chunks()->empty());
}

DeadLetterDrains::Backlog dead_backlog(const broker::Queue& queue) {
  const broker::DeadMessages* dead = queue.dead_messages();
  return {.dead = dead == nullptr ? 0 : dead->size(),
          .is_on_disk = queue.would_lose_dead_letters(),
          .is_stuck = dead != nullptr && dead->status.stuck_since != kNever,
          .is_unanswered = dead != nullptr && dead->status.late_target};
}

}  // namespace

void QueueHost::on_deleted(QueueId id, HostEffects effects) {
  elections_.forget_promotion(id);
  mirrors_.drop(id, effects.of_mirrors(), divergent_.reserved(id));
  const OpenQueue hosted = open(id, effects);
  const bool had_messages = hosted && has_messages(hosted->paged.messages);
  const broker::QueueStats stats = hosted ? hosted->queue->stats() : broker::QueueStats();
  const std::uint64_t messages = hosted ? stats.ready + stats.unacked - dead_letters_.adopt(*hosted) : 0;
  const bool is_proposed_here = deletions_.contains(id);
  const broker::DeletionCause cause = deletions_.on_deleted(id, messages);
  if (!hosted) return;
  ++statistics_.host_counts().deleted;
  const bool ends_with_connection = hosted->is_exclusive && !is_proposed_here;
  removals_.record(reason_of_deletion(ends_with_connection ? broker::DeletionCause::auto_delete : cause), id, messages);
  // If the deletion is discarded with its generation, the queue returns with the same id. A restart must not find these
  // messages then.
  if (hosted->is_durable && had_messages)
    effects.wal.removed_below(id, hosted->paged.messages.meta().next_position, divergent_.reserved(id));
  if (hosted->is_durable && hosted->replica.version.epoch) effects.wal.version(id, broker::kDroppedReplica);
  broker::QueueEffects out = hosted.last_effects();
  hosted->queue->on_deleted(out);
  if (hosted->replicator != nullptr) hosted->replicator->release_all(effects.session_events);
  erase(*hosted, effects);
}

void QueueHost::start_deletions(HostEffects effects) {
  for (broker::DeletionRequest& request : std::exchange(deletion_requests_, {})) {
    // Commands that wait for a transfer may use the queue. No request with a reply gets past them, and an unused queue
    // asks again.
    if (transfers_.has_begun(request.queue.id)) continue;
    transfers_.end(request.queue.id);
    deletions_.start(std::move(request), effects.of_deletions());
  }
}

void QueueHost::on_deletion_result(const broker::DeletionResult& result, HostEffects effects) {
  const OpenQueue hosted = open(result.queue.id, effects);
  if (!hosted) return deletions_.on_result(result, effects.of_deletions());
  // A CancelOk must follow the deliveries that still wait for the mirrors.
  deletions_.on_result(result, {hosted.begin_input().events, effects.proposals});
}

// ---- dead letters that a deletion waits for ----

void QueueHost::drain_before(const broker::Delete& request, LocalQueue& hosted, const Now& now) {
  // Publishers must not wait for a deletion that the queue will refuse.
  if (request.if_empty || (request.if_unused && hosted.queue->stats().consumers != 0)) return;
  (void)drain(hosted, now);
}

bool QueueHost::drain(LocalQueue& hosted, const Now& now) {
  const QueueId id = hosted.ref.id;
  if (deletions_.drains().contains(id)) return true;
  if (phase_of(hosted) != broker::QueuePhase::serving) return false;
  if (!deletions_.drains().begin(id, dead_backlog(*hosted.queue), now.instant_ms)) return false;
  transfers_.end(id);
  mark_dirty(hosted);
  return true;
}

void QueueHost::step_drain(const LocalQueue& hosted, std::size_t finished, const Now& now, const HostEffects& effects) {
  if (deletions_.drains().step(hosted.ref.id, dead_backlog(*hosted.queue), finished, now.instant_ms, effects.proposals))
    deletions_.on_drain_abandoned(hosted.ref.id);
}

bool QueueHost::postpone(broker::CatalogProposal& proposal, const Now& now, HostEffects effects) {
  const auto* cleanup = std::get_if<broker::DeleteExclusiveQueues>(&proposal.command);
  if (cleanup == nullptr || deletions_.drains().take_released(cleanup->owner)) return false;
  const SessionRef owner = cleanup->owner;
  catalog_.for_each_exclusive_queue(owner, [&](const broker::QueueDefinition& queue) {
    const OpenQueue hosted = open(queue.ref.id, effects);
    if (hosted && drain(*hosted, now)) deletions_.drains().await(queue.ref.id, owner);
  });
  return deletions_.drains().hold(owner, proposal);
}

}  // namespace warren::shard
