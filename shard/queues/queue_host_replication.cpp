// Makes this shard the owner of a queue or hosts a mirror of it, and replicates the queues here.
#include <algorithm>
#include <utility>
#include <variant>

#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {
namespace {

// A queue that could not move to the owner that its policy wants tries again after this time.
constexpr Instant kTransferRetry_ms = 15'000;

// Whether this node is marked as down, or about to be. Its contents are then no valid mirrors, but spare most of a
// catch-up later.
bool is_marked_down(const broker::Catalog& catalog, NodeId self) {
  const broker::NodeDefinition* node = catalog.node(self);
  return node != nullptr && (!node->running || node->leaving != broker::NodeExit::none);
}

// A mirror of a classic queue may lose its place to an empty one while its node is paused or restarts. Until another
// mirror is in sync, its replica is the only one besides the owner's, and the next election may need it. The catalog
// says so, except for a mirror that has lost its place before the feature kRetainedReplicas.
bool may_be_needed(const mirror::Mirror& former, const broker::QueueDefinition& queue, NodeId self) {
  if (queue.retained->has(self)) return true;
  return former.replica().trust != broker::Trust::damaged && former.replica().version.epoch && !queue.has_members() &&
         !queue.mirrors.empty() && queue.in_sync.empty();
}

// The contents of a new mirror. One that is in sync from the declaration on knows that there were no publishes,
// unless the declaration is from before this process was registered.
broker::QueueContents first_contents(const broker::QueueDefinition& queue, NodeId self, bool is_registered) {
  if (!is_registered || queue.mirrors_version != 1 || !contains(queue.in_sync, self)) return {};
  broker::QueueContents contents{std::make_unique<broker::QueueStorage>()};
  contents.storage->senders(queue.ref.epoch);
  contents.replica.trust = broker::Trust::verified;
  return contents;
}

}  // namespace

void QueueHost::reconcile(const broker::QueueDefinition& definition, NodeId self, const Now& now, HostEffects effects) {
  const bool is_here = static_cast<bool>(open(definition.ref.id, effects));
  deletions_.on_epoch(definition.ref);
  if (const LocalQueue* former = find(definition.ref.id);
      is_here && former->ref != definition.ref && former->replicator)
    former->replicator->release_doubtful_deliveries(effects.session_events);
  if (definition.owner == self)
    reconcile_as_owner(definition, now, effects);
  else
    reconcile_as_mirror(definition, self, is_here, effects);
}

// Before this process is registered, its catalog may be outdated. So it keeps every replica until then, even of a queue
// that does not list it as a mirror.
void QueueHost::reconcile_as_mirror(const broker::QueueDefinition& definition, NodeId self, bool was_owner,
                                    HostEffects effects) {
  const QueueId id = definition.ref.id;
  const bool is_mirror = contains(definition.mirrors, self);
  elections_.forget_promotion(id);
  mirror::Mirror* mirror = mirrors_.find(id);
  if (was_owner || (mirror == nullptr && (is_mirror || !is_registered_))) {
    broker::QueueContents contents =
        was_owner ? take_contents(id, effects) : first_contents(definition, self, is_registered_);
    mirrors_.add(definition, hosted_settings(catalog_, storage_, definition, catalog_.policy_of(id).get()),
                 std::move(contents));
  } else if (mirror != nullptr && (is_mirror || may_be_needed(*mirror, definition, self)) &&
             mirror->ref().epoch != definition.ref.epoch) {
    // This fences the former owner: the mirror acks none of its batches from now on, so it can confirm nothing more.
    mirror->set_epoch(definition.ref);
  }
  mirror = mirrors_.find(id);
  const bool is_kept = is_mirror || (mirror != nullptr && may_be_needed(*mirror, definition, self));
  if (!is_kept && is_registered_ && !is_marked_down(catalog_, self))
    mirrors_.drop(id, effects.of_mirrors(), divergent_.reserved(id));
}

// A Queue object lives for one epoch. In a new one, another object takes over its contents, or those of the mirror.
void QueueHost::reconcile_as_owner(const broker::QueueDefinition& definition, const Now& now, HostEffects effects) {
  const QueueId id = definition.ref.id;
  const LocalQueue* former = find(id);
  const bool has_moved = mirrors_.find(id) != nullptr;
  const bool is_new_epoch = former == nullptr || former->ref.epoch != definition.ref.epoch;
  if (has_moved)
    create(definition, now, mirrors_.take(id));
  else if (former == nullptr)
    create(definition, now);
  else if (is_new_epoch)  // Consumers subscribe again; unacked messages are requeued.
    create(definition, now, take_contents(id, effects));
  const OpenQueue hosted = open(id, effects);
  if (has_moved)
    hosted->movable_at_s = static_cast<std::uint32_t>(now.instant_ms / 1000 + broker::timeouts::kStayAfterMove_s);
  if (is_new_epoch) elections_.begin_epoch(*hosted, definition, now, effects);
  update_replicator(*hosted, definition, effects);
  if (hosted->candidate() == nullptr) elections_.report_unsynced_promotion(id);
  elections_.update_release(*hosted, definition);
  // A conversion changes its type, a new slot map its role among the partitions, and an operator its controls.
  const bool had_members = std::exchange(hosted->has_members, definition.has_members());
  const bool had_controls = std::exchange(hosted->has_controls, definition.has_controls());
  const bool may_have_changed =
      had_members != hosted->has_members || definition.is_partition() || had_controls || hosted->has_controls;
  hosted->lacks_settings |= may_have_changed;
  if (may_have_changed) apply_policy(*hosted, now, effects);
  check_preferred_owner(*hosted, now);
  mark_dirty(*hosted);
}

broker::QueueContents QueueHost::take_contents(QueueId id, HostEffects effects) {
  LocalQueue& hosted = *open(id, effects);
  if (hosted.replicator != nullptr) hosted.replicator->reject_pending(effects.session_events);
  broker::QueueContents contents = hosted.queue->take_contents();
  contents.replica = hosted.replica;
  contents.replicated_end = hosted.replicator == nullptr ? contents.next_position : hosted.replicator->replicated_end();
  // An owner that has got no numbered publish knows that, like its mirrors (mirror/catch_up). Without a table, it would
  // flag all repeats if the queue came back before the next catch-up. A replica that was loaded from disk knows nothing
  // about the publishes that an earlier process accepted in this epoch.
  if (hosted.replicator != nullptr && contents.storage != nullptr && hosted.replica.trust == broker::Trust::verified)
    contents.storage->senders(hosted.ref.epoch);
  // The queue's batch may be open. Its removals must reach the WAL now: a mirror that gets the same messages again
  // would write them after the new enqueue records, and lose the messages in a restart.
  if (contents.storage != nullptr) {
    contents.storage->flush(hosted.ref.id, effects.wal);
    contents.storage->chunks().take_erased(hosted.ref.id, effects.erased_chunks);
  }
  hosted.replica = {};
  if (catalog_.queue(hosted.ref.id) == nullptr)
    on_deleted(hosted.ref.id, effects);
  else
    erase(hosted, effects);
  return contents;
}

std::optional<broker::ReplicaState> QueueHost::replica_state(QueueId id) const {
  if (const LocalQueue* hosted = find(id)) return hosted->replica;
  const mirror::Mirror* mirror = mirrors_.find(id);
  return mirror == nullptr ? std::nullopt : std::optional(mirror->replica());
}

// ---- elections ----

// A queue only appends messages, but a mirror takes them at any position. So the contents pass through one, into a new
// Queue object. The commands at the gate come back to that one, and wait for as long as the merge makes progress.
void QueueHost::apply_merge_batch(QueueId id, const Now& now, HostEffects effects) {
  LocalQueue& former = *find(id);
  const broker::QueueDefinition& definition = *catalog_.queue(id);
  // The election continues in the new object.
  auto candidate = std::get<std::unique_ptr<Candidate>>(std::exchange(former.stage, {}));
  mirror::Mirror replica(former.ref, former.paged.messages.levels(), former.is_durable);
  replica.load(take_contents(id, effects));
  std::vector<mirror::ReplicationMessage> no_replies;
  mirror::MirrorEffects out{effects.wal, effects.next_write, no_replies, effects.erased_chunks};
  replica.merge(candidate->merge->take_batch(), now, out);

  create(definition, now, replica.take_contents());
  LocalQueue& merged = *find(id);
  merged.stage = std::move(candidate);
  update_replicator(merged, definition, effects);
  mark_dirty(merged);
}

// ---- retained replicas ----

void QueueHost::set_open_repairs(mirror::OpenRepairs repairs) {
  for (const QueueId id : elections_.set_open_repairs(std::move(repairs))) {
    LocalQueue* hosted = find(id);
    const broker::QueueDefinition* definition = catalog_.queue(id);
    if (hosted == nullptr || definition == nullptr) continue;
    elections_.update_release(*hosted, *definition);
    if (hosted->release() != nullptr) mark_dirty(*hosted);
  }
}

void QueueHost::step_release(const OpenQueue& hosted, const Now& now, HostEffects effects) {
  std::vector<broker::AddressedCommand> publishes = elections_.step_release(*hosted, phase_of(*hosted), now, effects);
  if (publishes.empty()) return;
  broker::QueueEffects out = hosted.last_effects();
  hosted->queue->step(publishes, now, out);
}

// ---- the owner's side of replication ----

const mirror::Replicator* QueueHost::replicator(QueueId id) const {
  const LocalQueue* hosted = find(id);
  return hosted == nullptr ? nullptr : hosted->replicator.get();
}

void QueueHost::update_replicator(LocalQueue& hosted, const broker::QueueDefinition& definition, HostEffects effects) {
  std::unique_ptr<mirror::Replicator>& replicator = hosted.replicator;
  if (definition.mirrors.empty() && (replicator == nullptr || !replicator->has_pending())) {
    // No batches are counted from now on, so the version must be above all that a former mirror can have.
    if (replicator != nullptr && hosted.candidate() == nullptr)
      hosted.take_version(replicator->last_batch_index() + 1, effects.wal);
    if (replicator != nullptr) hosted.has_lost_mirror = replicator->has_had_complete_mirror();
    hosted.has_lost_mirror &= catalog_.has_mirror_policy(hosted.ref.id);
    hosted.queue->set_mirrored(false);
    return replicator.reset();
  }
  if (replicator == nullptr) {
    const std::uint64_t last_batch =
        hosted.replica.version.epoch == hosted.ref.epoch ? hosted.replica.version.batch : 0;
    if (hosted.candidate() == nullptr && hosted.replica.version.epoch != hosted.ref.epoch)
      hosted.take_version(0, effects.wal);
    replicator = std::make_unique<mirror::Replicator>(
        definition.ref, last_replication_id_, storage_.catch_up_max_bytes_per_s, last_batch, gate_.wait_limit_ms());
    if (hosted.candidate() != nullptr) replicator->await_election();
    if (hosted.has_lost_mirror) replicator->expect_successor();
  }
  replicator->set_mirrors(definition, broker::syncs_automatically(hosted.policy.get()));
  hosted.queue->set_mirrored(true);
}

// Sends the changes of this batch to the mirrors, and then continues the comparison with them.
void QueueHost::finish_replication(LocalQueue& hosted, broker::Majority majority, const Now& now, HostEffects effects) {
  const broker::QueueMessages& messages = hosted.paged.messages;
  if (hosted.replicator != nullptr) {
    const std::uint64_t write = effects.wal.empty() ? 0 : effects.next_write;
    if (hosted.has_members) hosted.replicator->update_online(catalog_, majority);
    hosted.replicator->set_wait_expired(majority == broker::Majority::lost && gate_.refuses(hosted.ref.id));
    hosted.replicator->end_batch(messages, write, effects.durable.of(hosted.ref.id), now,
                                 effects.of_replicator(catch_up_budget_));
    if (const std::uint64_t batch = hosted.replicator->last_batch_index();
        hosted.candidate() == nullptr && batch != hosted.replica.version.batch) {
      hosted.replica.version.batch = batch;
      // Transient messages alone cause no write.
      if (write != 0) hosted.take_version(batch, effects.wal);
    }
    if (hosted.verification != nullptr) hosted.replicator->send_postponed(effects.outbound_replication);
    const bool awaits_wal = hosted.replicator->has_pending() || hosted.replicator->awaits_version();
    if (awaits_wal && !std::exchange(hosted.is_pending, true)) pending_.push_back(hosted.ref.id);
  }
  if (hosted.verification != nullptr)
    hosted.verification->run(messages, hosted.replicator.get(), now.instant_ms, effects.outbound_replication,
                             effects.loads);
}

void QueueHost::restart_replication(NodeId node) { sweep_.add(PeerEvent{PeerEvent::Kind::interrupted, node}); }

void QueueHost::on_replication(NodeId from, mirror::ReplicationMessage& message, const Now& now, HostEffects effects) {
  const OpenQueue hosted = open(message.queue.id, effects);
  // Its repair or merge is over, and a mirror would take the sender for its owner.
  if (!hosted && std::holds_alternative<mirror::RepairResponse>(message.content)) return;
  // A suspended mirror takes nothing, but votes, or its queue would stay in its election.
  if (!hosted && suspended_.contains(message.queue.id) &&
      !std::holds_alternative<mirror::VersionRequest>(message.content))
    return;
  if (!hosted)
    return mirrors_.on_replication(from, message, now, effects.of_mirrors(), divergent_.reserved(message.queue.id));
  // Drops messages of an epoch that is over or has not started here.
  if (hosted->ref.epoch != message.queue.epoch) return;
  if (hosted->on_mirror_reply(from, message.content, now)) mark_dirty(*hosted);
}

void QueueHost::on_wal_durable(HostEffects effects) {
  mirrors_.on_wal_durable();
  for (const QueueId id : std::exchange(pending_, {})) {
    const OpenQueue hosted = open(id, effects);
    if (!hosted) continue;
    hosted->is_pending = false;
    if (hosted->replicator == nullptr) continue;
    if (transfers_.contains(id) || hosted->replicator->awaits_version()) mark_dirty(*hosted);
    hosted->replicator->on_wal_durable(effects.durable.of(id), effects.of_replicator(catch_up_budget_));
    if (hosted->replicator->has_pending() && !std::exchange(hosted->is_pending, true)) pending_.push_back(id);
  }
}

void QueueHost::on_stream_committed(const broker::StreamCommitted& commit, const Now& now) {
  LocalQueue* hosted = find(commit.stream);
  if (hosted == nullptr) return;
  hosted->queue->on_committed(commit, now);
  mark_dirty(*hosted);
}

// ---- transfers ----

// Starts a transfer if the catalog wants another owner.
void QueueHost::check_preferred_owner(LocalQueue& hosted, const Now& now) {
  hosted.transfer_retry_ms = kNever;
  const NodeId next = catalog_.preferred_owner(hosted.ref.id);
  if (!next) return;
  hosted.transfer_retry_ms = now.instant_ms + kTransferRetry_ms;
  (void)transfer(hosted.ref.id, next, now);
}

bool QueueHost::transfer_all(const Now& now, HostEffects) {
  queues_.for_each([&](QueueId id, const std::unique_ptr<LocalQueue>& hosted) {
    const broker::QueueDefinition* definition = catalog_.queue(id);
    if (definition == nullptr || transfers_.contains(id) || deletions_.contains(id)) return;
    if (hosted->candidate() != nullptr || suspended_.contains(id)) return;
    const auto is_possible = [&](NodeId node) { return transfers_.is_possible(*definition, node); };
    auto at = std::ranges::find_if(definition->mirrors, [&](NodeId node) {
      return is_possible(node) && catalog_.node(node)->health == broker::NodeHealth::healthy;
    });
    if (at == definition->mirrors.end()) at = std::ranges::find_if(definition->mirrors, is_possible);
    if (at == definition->mirrors.end()) return;
    transfers_.start(id, *at, now.instant_ms, now);
    mark_dirty(*hosted);
  });
  return !transfers_.empty();
}

bool QueueHost::transfer(QueueId id, NodeId to, const Now& now) {
  LocalQueue* hosted = find(id);
  const broker::QueueDefinition* definition = catalog_.queue(id);
  if (hosted == nullptr || definition == nullptr || !transfers_.is_possible(*definition, to)) return false;
  if (deletions_.contains(id) || hosted->candidate() != nullptr || suspended_.contains(id)) return false;
  if (transfers_.contains(id)) return transfers_.target(id) == to;
  transfers_.start(id, to, Instant{hosted->movable_at_s} * 1000, now);
  mark_dirty(*hosted);
  return true;
}

// ---- comparing a queue with its mirrors ----

bool QueueHost::verify(QueueId id, Instant until) {
  LocalQueue* hosted = find(id);
  if (hosted == nullptr) return false;
  if (hosted->verification == nullptr)
    hosted->verification = std::make_unique<mirror::Verification>(hosted->ref, ++last_replication_id_, until);
  mark_dirty(*hosted);
  return true;
}

const mirror::Verification* QueueHost::verification(QueueId id) const {
  const LocalQueue* hosted = find(id);
  return hosted == nullptr ? nullptr : hosted->verification.get();
}

void QueueHost::drop_verification(QueueId id) {
  if (LocalQueue* hosted = find(id)) hosted->verification.reset();
}

}  // namespace warren::shard
