#include "shard/queues/queue_elections.hpp"

#include <fmt/core.h>

#include <memory>
#include <string_view>
#include <utility>

namespace warren::shard {
namespace {

// A merge that waits for the disk looks again after this time.
constexpr Instant kMergePause_ms = 20;

LogLine election_line(const broker::Catalog& catalog, const broker::QueueDefinition& queue, std::string_view text) {
  return {fmt::format("queue '{}' in vhost '{}': {}", queue.name, catalog.vhost(queue.vhost)->name, text),
          LogLevel::warning, LogCategory::mirroring};
}

void log_win(const broker::Catalog& catalog, const broker::QueueDefinition& queue, mirror::Election::Outcome outcome,
             std::uint64_t merged_count, LogLines& log) {
  using Outcome = mirror::Election::Outcome;
  const auto add = [&](std::string_view text) { log.push_back(election_line(catalog, queue, text)); };
  if (outcome == Outcome::won_without_all)
    add(
        fmt::format("continuing without a member that has not come back. If another member has lost its last writes "
                    "undetected, confirmed messages may be missing{}",
                    queue.retained->has_protected() ? " until the absent member returns" : ""));
  if (outcome == Outcome::won_with_damage) {
    add(
        fmt::format("continuing with a replica that is damaged or outdated, because no other replica is as recent; "
                    "messages added from "
                    "other replicas: {}",
                    merged_count));
    log.back().fault = LastingFault::data_damaged;
  } else if (merged_count != 0) {
    add(fmt::format("messages added from a node that had missed an election: {}", merged_count));
  }
}

}  // namespace

// ---- elections ----

void QueueElections::begin_epoch(LocalQueue& hosted, const broker::QueueDefinition& definition, const Now& now,
                                 HostEffects effects) {
  if (definition.mirrors_version == 0) return;
  if (parts_.is_registered && !mirror::needs_election(parts_.catalog, definition, hosted.replica.trust))
    return hosted.take_version(0, effects.wal);
  hosted.stage = std::make_unique<Candidate>(now.instant_ms);
  ++running_;
}

void QueueElections::step_election(LocalQueue& hosted, const Now& now, HostEffects effects) {
  using Outcome = mirror::Election::Outcome;
  const broker::QueueDefinition* queue = parts_.catalog.queue(hosted.ref.id);
  // The queue is kept while the catalog changes to another generation.
  if (queue == nullptr || queue->ref != hosted.ref || !parts_.is_registered) {
    hosted.candidate()->cancel_merge();
    return hosted.candidate()->election.rest();
  }
  if (hosted.candidate()->merge && !step_merge(hosted, now, effects)) return;
  const mirror::VersionResponse own{hosted.replica, parts_.mirrors.has_stopped_in_order()};
  const auto in_sync = last_in_sync_.find(hosted.ref.id);
  const mirror::Candidacy candidacy{.catalog = parts_.catalog,
                                    .queue = *queue,
                                    .messages = hosted.paged.messages,
                                    .own = own,
                                    .absences = absences_,
                                    .last_in_sync = in_sync == last_in_sync_.end() ? nullptr : &in_sync->second,
                                    .member_wait_ms = parts_.storage.member_wait_ms};
  const Outcome outcome = hosted.candidate()->election.step(candidacy, now.instant_ms, effects.of_election());
  if (outcome == Outcome::open) return;
  if (outcome == Outcome::conceded) {
    // Under load, the versions of the members differ at most failovers.
    if (own.replica.trust == broker::Trust::verified) return;
    const char* reason = own.replica.trust == broker::Trust::damaged ? "damaged" : "not the most recent one";
    return log_.push_back(election_line(parts_.catalog, *queue,
                                        fmt::format("the replica on this node is {}; node {} takes over", reason,
                                                    parts_.catalog.node(hosted.candidate()->election.winner())->name)));
  }
  Candidate& candidate = *hosted.candidate();
  if (auto sources = candidate.election.merge_sources(); !sources.empty() && sources != candidate.sources) {
    candidate.sources = sources;
    candidate.merge.emplace(hosted.ref, queue->owner, std::move(sources), parts_.last_replication_id, merge_turns_);
    if (!step_merge(hosted, now, effects)) return;
  }
  if (!candidate.election.list_unmerged(candidacy, now.instant_ms, effects.of_election())) return;
  log_win(parts_.catalog, *queue, outcome, candidate.merged_count, log_);
  begin_serving(hosted, now, effects);
}

bool QueueElections::step_merge(LocalQueue& hosted, const Now& now, HostEffects effects) {
  using Outcome = mirror::Merge::Outcome;
  const QueueId id = hosted.ref.id;
  Candidate& candidate = *hosted.candidate();
  candidate.resumes_at = kNever;
  switch (candidate.merge->step({hosted.paged.messages, parts_.divergent.reserved(id)}, now.instant_ms,
                                effects.outbound_replication)) {
    case Outcome::open: return false;
    case Outcome::timed_out: hosted.stage = std::make_unique<Candidate>(now.instant_ms); return false;
    case Outcome::has_batch: break;
    case Outcome::complete:
      candidate.merged_count += candidate.merge->merged_count();
      candidate.merge.reset();
      return true;
  }
  if (parts_.gate.refuses(id)) {
    // Since the end of their wait, consumers may have reached the Queue object that the batch would replace. Only a new
    // epoch makes them subscribe again.
    candidate.cancel_merge();
    candidate.election.withdraw(now.instant_ms);
  } else if (effects.is_disk_behind || parts_.mirrors.is_paging_behind() || parts_.deletions.contains(id)) {
    candidate.resumes_at = now.instant_ms + kMergePause_ms;
  } else {
    merging_.push_back(id);
  }
  return false;
}

void QueueElections::begin_serving(LocalQueue& hosted, const Now& now, HostEffects effects) {
  const broker::QueueDefinition& definition = *parts_.catalog.queue(hosted.ref.id);
  std::vector<NodeId> merged;
  if (definition.type != broker::QueueType::stream)
    for (const mirror::MergeSource& source : hosted.candidate()->sources) merged.push_back(source.node);
  end_election(hosted);
  report_unsynced_promotion(hosted.ref.id);
  update_release(hosted, definition, std::move(merged));
  hosted.take_version(hosted.replicator == nullptr ? 0 : hosted.replicator->last_batch_index(), effects.wal);
  if (hosted.replicator != nullptr) hosted.replicator->on_elected(hosted.is_durable ? effects.next_write : 0);
  // Its timer starts a transfer that the catalog has asked for meanwhile.
  if (parts_.catalog.preferred_owner(hosted.ref.id)) hosted.transfer_retry_ms = now.instant_ms;
}

void QueueElections::end_election(LocalQueue& hosted) {
  if (hosted.candidate() == nullptr) return;
  hosted.stage = {};
  --running_;
}

void QueueElections::on_unsynced_promotion(QueueId id) {
  if (const mirror::Mirror* mirror = parts_.mirrors.find(id)) lacking_at_promotion_[id] = mirror->missing_count();
}

void QueueElections::report_unsynced_promotion(QueueId id) {
  if (const auto lacking = lacking_at_promotion_.extract(id))
    parts_.removals.record(broker::RemovalReason::unsynced_promotion, id, lacking.mapped());
}

// ---- retained replicas ----

std::vector<QueueId> QueueElections::set_open_repairs(mirror::OpenRepairs repairs) {
  if (repairs == open_repairs_) return {};
  mirror::OpenRepairs affected = std::exchange(open_repairs_, repairs);
  affected.merge(repairs);
  std::vector<QueueId> queues;
  for (const auto& [id, sources] : affected) queues.push_back(id);
  return queues;
}

void QueueElections::update_release(LocalQueue& hosted, const broker::QueueDefinition& definition,
                                    std::vector<NodeId> merged) {
  const bool is_needed = !definition.retained->empty() || open_repairs_.contains(hosted.ref.id);
  if (hosted.candidate() != nullptr) return;
  if (!is_needed) {
    hosted.stage = {};
    return;
  }
  if (hosted.release() == nullptr)
    hosted.stage =
        std::make_unique<mirror::ReplicaRelease>(std::move(merged), parts_.last_replication_id, merge_turns_);
  has_had_releases_ = true;
}

std::vector<broker::AddressedCommand> QueueElections::step_release(LocalQueue& hosted, broker::QueuePhase phase,
                                                                   const Now& now, HostEffects effects) {
  const broker::QueueDefinition* queue = parts_.catalog.queue(hosted.ref.id);
  if (queue == nullptr || queue->ref != hosted.ref) {
    hosted.stage = {};
    return {};
  }
  const broker::PositionSet reserved = parts_.divergent.reserved(hosted.ref.id);
  const auto repair = open_repairs_.find(hosted.ref.id);
  const mirror::ServingOwner owner{.catalog = parts_.catalog,
                                   .queue = *queue,
                                   .messages = hosted.paged.messages,
                                   .reserved = reserved,
                                   .replicator = hosted.replicator.get(),
                                   .last_write = effects.wal.empty() ? effects.next_write - 1 : effects.next_write,
                                   .durable_write = effects.durable.of(hosted.ref.id),
                                   .may_append = phase == broker::QueuePhase::serving && !effects.is_disk_behind &&
                                                 !parts_.mirrors.is_paging_behind(),
                                   .repair_sources = repair == open_repairs_.end() ? nullptr : &repair->second};
  std::vector<broker::AddressedCommand> publishes;
  for (broker::QueuedMessage& queued :
       hosted.release()->step(owner, now.instant_ms, effects.outbound_replication, effects.proposals)) {
    broker::Enqueue publish;
    publish.message = std::move(queued.message);
    publish.origin = broker::PublishOrigin::broker;
    publishes.push_back({hosted.ref, std::move(publish)});
  }
  if (publishes.empty()) return {};
  log_.push_back(
      election_line(parts_.catalog, *queue,
                    fmt::format("messages added from a node that had missed an election: {}", publishes.size())));
  return publishes;
}

}  // namespace warren::shard
