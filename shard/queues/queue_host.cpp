#include "shard/queues/queue_host.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::shard {
namespace {

// Takes what a queue says to clients, and holds it back until the changes behind it are committed.
struct CommitPath {
  std::vector<broker::AddressedEvent>& events;
  std::vector<broker::AddressedEvent>& confirms;
  broker::WalRecordWriter* mirror_records;
};

// Events leave at once, and confirms wait for this node's WAL.
CommitPath through_wal(const HostEffects& effects) {
  return {.events = effects.session_events, .confirms = effects.events_when_durable, .mirror_records = nullptr};
}

// Both wait for the in-sync mirrors, and confirms for this node's WAL too.
CommitPath through_mirrors(mirror::Replicator& replicator) {
  return {.events = replicator.events(), .confirms = replicator.confirms(), .mirror_records = &replicator.records()};
}

broker::Majority majority_state(const broker::Catalog& catalog, const LocalQueue& hosted) {
  if (!hosted.has_members) return broker::Majority::not_needed;
  const broker::QueueDefinition* queue = catalog.queue(hosted.ref.id);
  return queue != nullptr && has_majority(catalog, *queue) ? broker::Majority::online : broker::Majority::lost;
}

// Returns those of the commands for a former epoch that the queue should get.
std::span<broker::AddressedCommand> carry_over(std::span<broker::AddressedCommand> commands,
                                               const broker::Catalog& catalog) {
  const auto is_void = [&](const broker::AddressedCommand& one) {
    // A node that is down may run on the other side of a netsplit, and send its numbered publishes to the owner there.
    // If both sides accepted them, they would be in the queue twice. Otherwise it sends them here again.
    const auto* publish = std::get_if<broker::Enqueue>(&one.command);
    const broker::NodeDefinition* resender =
        publish != nullptr && publish->is_numbered() ? catalog.node(publish->publisher.node) : nullptr;
    return !valid_across_epochs(one.command) || (resender != nullptr && resender->may_return);
  };
  commands = {commands.begin(), std::remove_if(commands.begin(), commands.end(), is_void)};
  for (broker::AddressedCommand& one : commands) {
    auto* publish = std::get_if<broker::Enqueue>(&one.command);
    if (publish == nullptr) continue;
    publish->is_late = true;
    // The broker repeats its own publishes at a failover, but a former owner that was only paused forwards them too.
    publish->redelivered |= !publish->is_numbered() && broker::service_of(publish->publisher.id).has_value();
  }
  return commands;
}

bool may_request_deletion(const broker::AddressedCommand& addressed) {
  return std::holds_alternative<broker::Delete>(addressed.command) ||
         std::holds_alternative<broker::Cancel>(addressed.command);
}

// Returns whether end_batch has work. `replicator`: null if the queue has no mirrors.
bool apply_peer_change(const PeerEvent& change, broker::Queue& queue, mirror::Replicator* replicator,
                       broker::QueueEffects& out) {
  if (change.kind == PeerEvent::Kind::ended) return queue.on_node_ended(change.node, change.now);
  if (change.kind == PeerEvent::Kind::found) return replicator != nullptr && replicator->on_peer_found(change.node);
  const bool is_reset = change.kind == PeerEvent::Kind::reset;
  const bool touched = is_reset && queue.on_node_down(change.node, change.now, out, change.has_ended);
  if (replicator == nullptr) return touched;
  if (is_reset) replicator->drop_events_to(change.node);
  return replicator->on_peer_reset(change.node) || touched;
}

}  // namespace

broker::QueueSettings hosted_settings(const broker::Catalog& catalog, const StorageSettings& storage,
                                      const broker::QueueDefinition& definition,
                                      const broker::EffectivePolicy* policy) {
  broker::QueueSettings settings = broker::settings_of(definition, policy == nullptr ? nullptr : &policy->settings);
  settings.durable &= storage.enabled;
  if (definition.is_partition()) broker::add_partition_settings(catalog, definition, settings);
  return settings;
}

void QueueHost::create(const broker::QueueDefinition& definition, const Now& now,
                       std::optional<broker::QueueContents> contents) {
  const ServedQueue served(catalog_, definition.ref.id);
  // The policies of a tenant may be expensive to search, and a node starts all its queues in one step.
  const bool defers_policy = sweep_.work().spent() && !contents && definition.mirrors.empty();
  broker::PolicyList::EffectivePolicyPtr policy = defers_policy ? nullptr : catalog_.policy_of(definition.ref.id);
  auto hosted =
      std::make_unique<LocalQueue>(definition, hosted_settings(catalog_, storage_, definition, policy.get()), now);
  hosted->policy = std::move(policy);
  hosted->lacks_settings = defers_policy;
  hosted->seen_changes = sweep_.change_count();
  if (defers_policy) sweep_.add(definition.ref.id);
  if (contents) broker::check_keys(*contents, definition.history->last_split_epoch);
  if (contents) hosted->load(*std::move(contents), definition.history->last_split_epoch);
  hosted->queue->await_consumers(hosted->paged.messages.consumer_nodes(), now);
  paging_.lists().update(hosted->paged);
  hosted->last_used = statistics_.interval();
  statistics_.begin_call(nullptr);
  statistics_.end_call(hosted->traffic, *hosted->queue);
  schedule(*hosted);
  queues_.insert(definition.ref.id, std::move(hosted));
}

void QueueHost::sweep_queues(SweepScope scope, const Now& now, HostEffects effects) {
  if (scope == SweepScope::all)
    queues_.for_each([](QueueId, const std::unique_ptr<LocalQueue>& hosted) { hosted->lacks_settings = true; });
  if (scope == SweepScope::rest)
    sweep_.work().refill();
  else if (scope != SweepScope::added)
    sweep_.add_all();
  sweep_.run(queues_, [&](QueueId id) {
    LocalQueue* hosted = find(id);
    if (hosted == nullptr) return;
    apply_policy(*hosted, now, effects);
    apply_peer_changes(*hosted, effects);
  });
}

void QueueHost::sweep_vhost(VhostId vhost, const Now& now, HostEffects effects) {
  if (!sweep_.is_worth_adding(catalog_.limited_queue_count(vhost), queues_.size()))
    return sweep_queues(SweepScope::changed, now, effects);
  catalog_.for_each_queue_and_partition(vhost, [&](const broker::QueueDefinition& queue) {
    if (find(queue.ref.id) != nullptr) sweep_.add(queue.ref.id);
  });
  sweep_queues(SweepScope::added, now, effects);
}

QueueHost::OpenQueue QueueHost::open(QueueId id, const HostEffects& effects) {
  LocalQueue* hosted = find(id);
  if (hosted != nullptr && !sweep_.idle()) [[unlikely]]
    apply_peer_changes(*hosted, effects);
  return {*this, id, hosted, effects};
}

QueueHost::OpenQueue QueueHost::open_with_policy(QueueId id, const Now& now, const HostEffects& effects) {
  if (LocalQueue* hosted = sweep_.idle() ? nullptr : find(id)) [[unlikely]]
    apply_policy(*hosted, now, effects);
  return open(id, effects);
}

void QueueHost::apply_policy(LocalQueue& hosted, const Now& now, HostEffects effects) {
  const ServedQueue served(catalog_, hosted.ref.id);
  broker::PolicyList::EffectivePolicyPtr policy = catalog_.policy_of(hosted.ref.id);
  if (!std::exchange(hosted.lacks_settings, false) && policy == hosted.policy) return;
  mark_dirty(hosted);
  const broker::QueueDefinition* definition = catalog_.queue(hosted.ref.id);
  if (definition == nullptr) return;
  WorkBudget::spend_from_all(QueueSweep::kChangeUnits);
  const broker::QueueSettings settings = hosted_settings(catalog_, storage_, *definition, policy.get());
  hosted.policy = std::move(policy);
  // Messages that leave now already go to the new dead-letter exchange.
  hosted.set_dead_letter_settings(*definition, settings);
  broker::QueueEffects out = queue_effects(hosted, effects);
  hosted.queue->apply_settings(settings, now, out);
  if (hosted.replicator != nullptr) update_replicator(hosted, *definition, effects);
  check_preferred_owner(hosted, now);
}

std::span<const NodeId> QueueHost::away_nodes() {
  list_nodes();
  return away_nodes_;
}

std::span<const NodeId> QueueHost::running_nodes() {
  list_nodes();
  return running_nodes_;
}

void QueueHost::list_nodes() {
  if (std::exchange(nodes_version_, catalog_.version()) == catalog_.version()) return;
  away_nodes_.clear();
  running_nodes_.clear();
  // While this node is marked as down, its peers send it nothing.
  const bool is_down = !catalog_.node_running(self_);
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    const bool may_run = node.running || node.may_return;
    if (node.id != self_ && may_run && (is_down || !catalog_.node_reachable(node.id))) away_nodes_.push_back(node.id);
    if (node.running) running_nodes_.push_back(node.id);
  });
}

void QueueHost::erase(LocalQueue& hosted, const HostEffects& effects) {
  transfers_.end(hosted.ref.id);
  deletions_.drains().forget(hosted.ref.id, effects.proposals);
  elections_.end_election(hosted);
  gate_.end(hosted.ref.id, effects.of_gate());
  paging_.lists().remove(hosted.paged);
  statistics_.remove(hosted.traffic.get());
  sizes_.set(hosted.ref.id, hosted.counted_bytes, 0);
  dead_letters_.on_queue_left(hosted.ref.id);
  last_found_ = nullptr;
  queues_.erase(hosted.ref.id);
}

LocalQueue* QueueHost::find(QueueId id) {
  if (last_found_ != nullptr && last_found_->ref.id == id) return last_found_;
  std::unique_ptr<LocalQueue>* found = queues_.find(id);
  if (found != nullptr) last_found_ = found->get();
  return found == nullptr ? nullptr : last_found_;
}

broker::QueuePhase QueueHost::phase_of(const LocalQueue& hosted) const {
  return phase_of(hosted, majority_state(catalog_, hosted));
}

broker::QueuePhase QueueHost::phase_of(const LocalQueue& hosted, broker::Majority majority) const {
  using enum broker::QueuePhase;
  if (hosted.candidate() != nullptr) return candidate;
  if (suspended_.contains(hosted.ref.id)) return suspended;
  if (deletions_.contains(hosted.ref.id)) return deleting;
  if (transfers_.has_begun(hosted.ref.id)) return transferring;
  return majority == broker::Majority::lost ? no_majority : serving;
}

void QueueHost::update_gate(LocalQueue& hosted, const Now& now, const HostEffects& effects) {
  const QueueId id = hosted.ref.id;
  if (const broker::QueuePhase phase = phase_of(hosted); !gate_.is_open(id, phase)) [[unlikely]]
    gate_.update(id, phase, deletions_.is_in_doubt(id), now.instant_ms, effects.of_gate());
}

broker::QueueEffects QueueHost::queue_effects(LocalQueue& hosted, const HostEffects& effects) {
  const CommitPath commit = hosted.replicator == nullptr ? through_wal(effects) : through_mirrors(*hosted.replicator);
  const broker::Majority majority = majority_state(catalog_, hosted);
  return {.events = commit.events,
          .rejected_publishes = dead_letters_.rejected_publishes(),
          .deletions = deletion_requests_,
          .wal = effects.wal,
          .events_when_durable = commit.confirms,
          .erased_chunks = effects.erased_chunks,
          .replication = commit.mirror_records,
          .is_kept_until = hosted.is_durable && !hosted.is_exclusive ? catalog_.cluster_state().keeps_queues_until : 0,
          .majority = hosted.candidate() != nullptr ? broker::Majority::lost : majority,
          .phase = phase_of(hosted, majority),
          .wait_limit_ms = gate_.wait_limit_ms(),
          .feature_level = catalog_.feature_level(),
          .dropped = &dropped_,
          .counts = &statistics_.begin_call(hosted.traffic.get()),
          .host_counts = &statistics_.host_counts(),
          .window_reserve = &window_reserve_,
          .deferred_consumers = deferred_consumers_,
          .streams = &streams_,
          .removals = &removals_,
          .queues_of_events = hosted.replicator == nullptr ? effects.queues_of_events : nullptr,
          .queue = hosted.ref.id};
}

bool QueueHost::step(std::span<broker::AddressedCommand> commands, const Now& now, HostEffects effects) {
  const QueueRef to = commands.front().to;
  const OpenQueue hosted = open_with_policy(to.id, now, effects);
  if (!hosted) return false;
  if (to.epoch < hosted->ref.epoch) [[unlikely]] {
    commands = carry_over(commands, catalog_);
    if (commands.empty()) return true;
  }
  // A deletion must begin before the queue gets the next command.
  while (!commands.empty()) {
    const auto request = std::ranges::find_if(commands, may_request_deletion);
    // The commands before it run first, because they may create dead letters for which a deletion must wait.
    const auto end = request == commands.begin() ? request + 1 : request;
    if (const auto* deletion = std::get_if<broker::Delete>(&commands.front().command))
      drain_before(*deletion, *hosted, now);
    run_commands(hosted, {commands.begin(), end}, now, effects);
    commands = {end, commands.end()};
  }
  hosted->last_used = statistics_.interval();
  if (hosted->traffic == nullptr) statistics_.end_call(hosted->traffic, *hosted->queue);
  return true;
}

void QueueHost::run_commands(const OpenQueue& hosted, std::span<broker::AddressedCommand> commands, const Now& now,
                             HostEffects effects) {
  const QueueId id = hosted->ref.id;
  if (!deletions_.empty() && !transfers_.has_begun(id) && deletions_.needs_veto(id, commands)) [[unlikely]] {
    transfers_.end(id);
    deletions_.veto(hosted->ref, effects.of_deletions());
  }
  broker::QueueEffects out = hosted.begin_input();
  if (!gate_.is_open(id, out.phase)) [[unlikely]] {
    commands = gate_.admit(id, out.phase, commands, now.instant_ms, effects.of_gate());
    if (commands.empty()) return;
  }
  if (hosted->has_members) make_persistent(commands);
  hosted->queue->step(commands, now, out);
  if (!deletion_requests_.empty()) start_deletions(effects);
}

// A queue with members stores every message. Clients see the properties, which keep their delivery mode. The queues of
// a fanout get the same replacement.
void QueueHost::make_persistent(std::span<broker::AddressedCommand> commands) {
  for (broker::AddressedCommand& addressed : commands) {
    auto* publish = std::get_if<broker::Enqueue>(&addressed.command);
    if (publish == nullptr || publish->message->traits().persistent) continue;
    auto& [original, replacement] = made_persistent_;
    if (original.get() != publish->message.get()) {
      broker::MessageTraits traits = publish->message->traits();
      traits.persistent = true;
      replacement = broker::with_traits(*publish->message, traits);
      original = std::move(publish->message);
    }
    publish->message = replacement;
  }
}

std::size_t QueueHost::remove_ready(QueueId id, broker::Priority priority, std::span<const broker::Removal> removals,
                                    const Now& now, HostEffects effects) {
  const OpenQueue hosted = open_with_policy(id, now, effects);
  broker::QueueEffects out = hosted.begin_input();
  WARREN_CHECK(out.phase != broker::QueuePhase::candidate, "a candidate removes no messages");
  return hosted->queue->remove_ready(priority, removals, now, out);
}

void QueueHost::mark_dirty(LocalQueue& hosted) {
  if (!std::exchange(hosted.dirty, true)) dirty_.push_back(hosted.ref.id);
}

void QueueHost::end_batch(const Now& now, Rng& rng, HostEffects effects) {
  if (paging_.lists().keys.total() > thresholds_.key_bytes) [[unlikely]]
    evict_keys(now);
  if (dirty_.empty() && streams_.can_continue())
    if (LocalQueue* hosted = find(streams_.interrupted.take())) mark_dirty(*hosted);
  for (const QueueId id : catch_up_budget_.take_turns())
    if (LocalQueue* hosted = find(id)) mark_dirty(*hosted);
  for (const QueueId id : dirty_) {
    const OpenQueue hosted = open(id, effects);
    if (!hosted) continue;
    hosted->dirty = false;
    // apply_policy() will mark it again.
    if (hosted->lacks_settings) continue;
    if (hosted->candidate() != nullptr) elections_.step_election(*hosted, now, effects);
    if (hosted->release() != nullptr) step_release(hosted, now, effects);
    broker::QueueEffects out = hosted.last_effects();
    const broker::OwnerProposals proposals(effects.proposals);
    out.proposals = &proposals;
    if (hosted->has_members) out.running_nodes = running_nodes();
    const bool is_draining = deletions_.drains().contains(id);
    const broker::DeadMessages* dead = is_draining ? hosted->queue->dead_messages() : nullptr;
    const std::size_t finished = dead == nullptr ? 0 : dead->finished();
    hosted->queue->end_batch(now, out);
    if (!deletion_requests_.empty()) start_deletions(effects);
    statistics_.end_call(hosted->traffic, *hosted->queue);
    dead_letters_.on_batch_ended(*hosted, phase_of(*hosted, out.majority));
    if (is_draining) step_drain(*hosted, finished, now, effects);
    update_gate(*hosted, now, effects);
    finish_replication(*hosted, out.majority, now, effects);
    if (transfers_.contains(id)) {
      transfers_.step(hosted->ref, hosted->replicator.get(), now, proposals);
      update_gate(*hosted, now, effects);
    }
    schedule(*hosted);
    paging_.lists().update(hosted->paged);
    if (!std::exchange(hosted->is_resized, true)) resized_.push_back(id);
    const broker::ChunkIndex* chunks = hosted->paged.messages.chunks();
    if (chunks != nullptr && !chunks->empty()) may_need_chunks_.push_back(id);
  }
  dirty_.clear();
  for (const QueueId id : elections_.take_merging()) apply_merge_batch(id, now, effects);
  mirrors_.send_acks(effects.of_mirrors());
  made_persistent_ = {};
  for (const QueueId id : dead_letters_.run(rng, effects))
    if (LocalQueue* hosted = find(id)) mark_dirty(*hosted);
}

void QueueHost::tick(QueueId id, const Now& now, HostEffects effects) {
  const OpenQueue hosted = open_with_policy(id, now, effects);
  if (!hosted) return;
  hosted->scheduled_ms = kNever;
  broker::QueueEffects out = hosted.begin_input();
  out.away_nodes = away_nodes();
  if (hosted->queue->next_deadline() <= now.instant_ms && !is_at_rest(out.phase)) hosted->queue->tick(now, out);
  if (hosted->transfer_retry_ms <= now.instant_ms) check_preferred_owner(*hosted, now);
}

void QueueHost::on_node_ended(NodeId node, const Now& now, HostEffects effects) {
  sweep_.add(PeerEvent{PeerEvent::Kind::ended, node, now});
  sweep_queues(SweepScope::changed, now, effects);
}

void QueueHost::on_peer_absent(NodeId node, const Now& now, HostEffects effects) {
  if (!catalog_.node_reachable(node)) elections_.absences().on_lost(node, now.instant_ms);
  restart_replication(node);
  sweep_queues(SweepScope::changed, now, effects);
}

void QueueHost::on_peer_reset(NodeId node, const Now& now, HostEffects effects, bool ended) {
  if (!catalog_.node_reachable(node)) elections_.absences().on_lost(node, now.instant_ms);
  sweep_.add(PeerEvent{PeerEvent::Kind::reset, node, now, ended});
  sweep_queues(SweepScope::changed, now, effects);
}

void QueueHost::apply_peer_changes(LocalQueue& hosted, HostEffects effects) {
  bool touched = false;
  for (const PeerEvent& change : sweep_.changes_after(std::exchange(hosted.seen_changes, sweep_.change_count()))) {
    broker::QueueEffects out = queue_effects(hosted, effects);
    if (change.kind == PeerEvent::Kind::reset) {
      deletions_.on_peer_reset(hosted.ref.id, change.node);
      gate_.on_peer_reset(hosted.ref.id, change.node, change.has_ended);
    }
    if (hosted.candidate() != nullptr) {
      hosted.candidate()->election.on_peer_changed(change.node);
      hosted.candidate()->cancel_merge();
    }
    if (hosted.release() != nullptr) hosted.release()->on_peer_changed(change.node);
    touched |= hosted.candidate() != nullptr || hosted.release() != nullptr;
    touched |= apply_peer_change(change, *hosted.queue, hosted.replicator.get(), out);
  }
  if (!touched) return;
  WorkBudget::spend_from_all(QueueSweep::kChangeUnits);
  mark_dirty(hosted);
}

Instant QueueHost::deadline_of(const LocalQueue& hosted) const {
  Instant deadline = hosted.queue->next_deadline();
  if (deadline != kNever && is_at_rest(phase_of(hosted))) deadline = kNever;
  deadline = std::min({deadline, gate_.deadline(hosted.ref.id), deletions_.drains().deadline(hosted.ref.id)});
  if (hosted.replicator != nullptr) deadline = std::min(deadline, hosted.replicator->deadline());
  if (hosted.candidate() != nullptr) deadline = std::min(deadline, hosted.candidate()->deadline());
  if (hosted.release() != nullptr) deadline = std::min(deadline, hosted.release()->deadline());
  if (!transfers_.empty()) deadline = std::min(deadline, transfers_.deadline(hosted.ref.id));
  deadline = std::min(deadline, hosted.transfer_retry_ms);
  if (hosted.verification != nullptr) deadline = std::min(deadline, hosted.verification->deadline());
  return deadline;
}

void QueueHost::schedule(LocalQueue& hosted) {
  const Instant deadline = deadline_of(hosted);
  if (deadline >= hosted.scheduled_ms) return;
  hosted.scheduled_ms = deadline;
  timers_.schedule(deadline, Timers::Kind::queue, hosted.ref.id.value);
}

void QueueHost::check_invariants() const {
  mirrors_.check_invariants();
  transfers_.check_invariants();
  gate_.check_invariants();
  std::size_t in_transfer = 0;
  std::size_t elections = 0;
  queues_.for_each([&](QueueId id, const std::unique_ptr<LocalQueue>& hosted) {
    check_invariants(*hosted);
    if (!transfers_.empty() && transfers_.contains(id)) ++in_transfer;
    if (hosted->candidate() != nullptr) ++elections;
  });
  WARREN_CHECK(elections == elections_.running(), "the elections are counted");
  WARREN_CHECK(in_transfer == transfers_.size(), "a transfer ends when its queue leaves the shard");
}

void QueueHost::check_invariants(const LocalQueue& hosted) const {
  const QueueId id = hosted.ref.id;
  const mirror::Replicator* replicator = hosted.replicator.get();
  hosted.queue->check_invariants();
  if (replicator != nullptr) replicator->check_invariants(catalog_.queue(id));
  WARREN_CHECK(mirrors_.find(id) == nullptr, "a shard has a queue or its mirror");
  WARREN_CHECK(hosted.candidate() == nullptr || !transfers_.contains(id), "a candidate does not transfer its queue");
  WARREN_CHECK(!hosted.dirty || std::ranges::count(dirty_, id) != 0, "a queue with an open batch is listed");
  WARREN_CHECK(!hosted.is_pending || std::ranges::count(pending_, id) != 0, "a queue that waits for the WAL is listed");
  // The rest is established by end_batch().
  if (hosted.dirty || hosted.lacks_settings) return;
  // When memory is short, paging evicts delayed messages outside a batch. It keeps the first ones, whose timer then
  // sets the one for reading the later ones.
  const broker::QueueDefinition* definition = catalog_.queue(id);
  WARREN_CHECK(hosted.scheduled_ms <= deadline_of(hosted) || definition == nullptr || definition->is_delayed(),
               "a queue has a timer for its next deadline");
  if (replicator == nullptr) return;
  WARREN_CHECK(!replicator->has_open_batch(), "the changes of a queue are sent to its mirrors");
  WARREN_CHECK(!replicator->has_pending() || hosted.is_pending, "waiting confirms learn of the next WAL sync");
}

}  // namespace warren::shard
