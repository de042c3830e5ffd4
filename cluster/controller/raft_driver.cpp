#include "cluster/controller/raft_driver.hpp"

#include <algorithm>
#include <utility>

#include "cluster/controller/disc_rule.hpp"

namespace warren::cluster {
namespace {

raft::Configuration only_member(const NodeIdentity& identity) {
  return raft::Configuration({{identity.self, member_kind(identity.kind), true, identity.incarnation}});
}

// A node that follows another generation has bootstrapped before.
bool founds(const NodeIdentity& identity, const StoredRaftState& stored) {
  return identity.bootstraps && !stored.applied && !stored.generation;
}

raft::InitialState start_of(const NodeIdentity& identity, const raft::RaftSettings& settings, StoredRaftState& stored,
                            raft::SnapshotBytes snapshot, std::uint64_t seed) {
  raft::InitialState start;
  start.self = identity.self;
  start.settings = settings;
  start.generation = stored.generation ? stored.generation->id : identity.generation;
  start.incarnation = identity.incarnation;
  start.boot_id = identity.boot_id;
  start.seed = seed;
  start.state = stored.hard_state;
  start.first_term = static_cast<raft::Term>(std::max<WallMs>(identity.started_at_ms, 0));
  if (stored.applied) {
    AppliedState& applied = *stored.applied;
    start.snapshot = {applied.log_id, applied.configuration, std::move(snapshot)};
    start.entries = std::move(stored.entries);
    start.applied = applied.log_id.index;
    // The only member can vote for no other candidate, so a lost vote does no harm.
    const raft::Member* member = applied.configuration.find(identity.self);
    if (!start.state && member != nullptr && applied.configuration.members().size() == 1)
      start.state = raft::HardState{applied.log_id.term, {}, {}, identity.boot_id, member->member_id, true};
  } else if (founds(identity, stored)) {
    start.state =
        raft::founding_state(only_member(identity), identity.self, identity.boot_id, log_storage(identity.kind));
    start.snapshot = raft::founding_snapshot(only_member(identity));
    start.snapshot.bytes = std::move(snapshot);
    start.applied = start.snapshot.last.index;
  }
  return start;
}

CommittedItem committed_item(const raft::Entry& entry) {
  if (entry.type == kDefinitions || entry.type == kTopology) {
    CommittedCommand item{entry.id, {}};
    if (!decode(entry.command, item.command)) item.command = {};
    return item;
  }
  CommittedNoop noop{entry.id};
  if (entry.type == raft::EntryType::configuration) raft::decode(entry.command, noop.configuration.emplace());
  return noop;
}

// The disk of a ram node names no user (decision 16). Only the process that proposed a command reads its user.
void erase_users(raft::LogTail& tail) {
  for (raft::Entry& entry : tail.entries) {
    LogCommand logged;
    if (entry.type != kTopology || !decode(entry.command, logged) || logged.user.empty()) continue;
    logged.user.clear();
    entry.command = encode(logged);
  }
}

}  // namespace

RaftDriver::RaftDriver(const NodeIdentity& identity, const raft::RaftSettings& settings, StoredRaftState& stored,
                       const raft::SnapshotBytes& snapshot, std::uint64_t seed, Instant now)
    : identity_(identity),
      settings_(settings),
      seed_(seed),
      raft_(std::in_place, start_of(identity, settings, stored, snapshot, seed), now),
      status_(raft_->status()),
      is_founder_(founds(identity, stored)) {
  if (stored.applied) applied_configuration_ = stored.applied->configuration;
  if (is_founder_) applied_configuration_ = only_member(identity);
}

std::optional<raft::Persist> RaftDriver::founding_write() const {
  if (!is_founder_) return std::nullopt;
  raft::Persist beginning;
  beginning.sync = identity_.kind == broker::NodeKind::disc;
  beginning.state =
      raft::founding_state(applied_configuration_, identity_.self, identity_.boot_id, log_storage(identity_.kind));
  beginning.snapshot = raft::founding_snapshot(applied_configuration_);
  return beginning;
}

RaftReports RaftDriver::step(raft::Input input, Instant now, StepEffects& effects) {
  if (std::holds_alternative<raft::SnapshotTaken>(input)) wants_snapshot_ = false;
  raft::Effects step;
  raft_->step(std::move(input), now, step);
  raft::Status status = raft_->status();
  RaftReports reports{std::move(step.proposal_results), std::move(step.events),
                      status.configuration != status_.configuration};
  time_commit(status, now);
  if (status.has_diverged && !status_.has_diverged)
    effects.output.log_lines.push_back(
        {"raft: this node cannot follow the leader, because their logs contain different committed entries. A node was "
         "probably restored from an old disk snapshot. The leader's majority continues without this node. Stop this "
         "node, save its data directory for 'warrenctl restore_queue', and then replace it",
         LogLevel::error, LogCategory::raft});
  status_ = std::move(status);
  deadline_ = step.wake_at;
  wants_snapshot_ |= std::ranges::any_of(
      reports.events, [](const raft::RaftEvent& event) { return std::holds_alternative<raft::SnapshotDue>(event); });
  for (const raft::OutboundMessage& outbound : step.messages)
    effects.send(outbound.to, EncodedRaftMessage{raft::encode(outbound.message)});
  for (raft::Persist& persist : step.writes) {
    erase_users(persist.state.tail);
    effects.output.raft_writes.push_back(std::move(persist));
  }
  if (has_emitted_log_) return reports;
  for (raft::StateMachineInput& item : step.state_machine_inputs) {
    if (const auto* apply = std::get_if<raft::Apply>(&item))
      effects.output.committed.push_back(committed_item(apply->entry));
    else
      effects.output.committed.push_back(CommittedSnapshot{std::move(std::get<raft::RestoreSnapshot>(item).snapshot)});
  }
  return reports;
}

// Measures how long one entry at a time is in the log before it is committed.
void RaftDriver::time_commit(raft::Status& status, Instant now) {
  status.commit_latency_ms = status_.commit_latency_ms;
  if (timed_entry_ != 0 && status.commit >= timed_entry_) {
    status.commit_latency_ms = now - timed_since_;
    timed_entry_ = 0;
  }
  if (timed_entry_ != 0 || status.last.index <= status.commit) return;
  timed_entry_ = status.last.index;
  timed_since_ = now;
}

bool RaftDriver::skips_sync(const raft::Persist& persist) const {
  if (persist.sequence == 0) return false;  // first write of a new generation
  if (!persist.sync) return true;
  if (!is_only_member()) return false;
  return std::ranges::all_of(persist.entries, [](const raft::Entry& entry) {
    if (entry.type == raft::EntryType::noop) return true;
    LogCommand logged;
    return entry.type != raft::EntryType::configuration && decode(entry.command, logged) && logged.transient;
  });
}

// ---- forced recovery ----

void RaftDriver::commit_log(std::vector<CommittedItem>& committed) {
  has_emitted_log_ = true;
  const raft::Log& log = raft_->log();
  // A received snapshot that is not applied yet precedes the entries in the log.
  if (status_.applied < log.base().index && raft_->snapshot().bytes)
    committed.push_back(CommittedSnapshot{raft_->snapshot()});
  const raft::Index applied = std::max(status_.applied, log.base().index);
  for (raft::Index index = applied + 1; index <= log.last_index(); ++index)
    committed.push_back(committed_item(log.at(index)));
}

raft::Persist RaftDriver::start_log(std::uint64_t generation, raft::SnapshotBytes snapshot, Instant now) {
  applied_configuration_ = only_member(identity_);
  // A ram node may have become a disc node.
  settings_.storage = log_storage(identity_.kind);
  if (settings_.storage == raft::LogStorage::disk) settings_.election_delay_ms = 0;
  raft::InitialState start;
  start.state =
      raft::founding_state(applied_configuration_, identity_.self, identity_.boot_id, log_storage(identity_.kind));
  start.state->term = std::max(start.state->term, status_.term);
  // The log may be empty if this node dropped its own log and has not received the other one yet.
  start.snapshot = {std::max(status_.last, raft::founding_snapshot({}).last), applied_configuration_,
                    std::move(snapshot)};
  start.applied = start.snapshot.last.index;
  raft::Persist beginning;
  beginning.sync = true;
  beginning.state = *start.state;
  beginning.snapshot = start.snapshot;
  restart(std::move(start), generation, now);
  return beginning;
}

void RaftDriver::drop_log(std::uint64_t generation, Instant now) {
  applied_configuration_ = {};
  restart({}, generation, now);
}

void RaftDriver::restart(raft::InitialState start, std::uint64_t generation, Instant now) {
  start.self = identity_.self;
  start.settings = settings_;
  start.generation = generation;
  start.incarnation = identity_.incarnation;
  start.boot_id = identity_.boot_id;
  start.seed = ++seed_;
  deadline_ = kNever;
  wants_snapshot_ = has_emitted_log_ = false;
  timed_entry_ = 0;
  raft_.emplace(std::move(start), now);
  status_ = raft_->status();
}

}  // namespace warren::cluster
