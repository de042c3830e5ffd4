#include "cluster/raft/raft.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"

namespace warren::raft {
namespace {

// Every log starts behind this entry, so that there is a snapshot with the founders' configuration for joining members.
constexpr LogId kFoundingLogId{1, 1};

HardState recovered_state(const InitialState& start) {
  const bool trusted = start.state && (start.settings.storage == LogStorage::disk || start.state->is_final ||
                                       start.state->boot_id == start.boot_id);
  HardState state = trusted ? *start.state : HardState{};
  if (std::exchange(state.is_final, false)) state.boot_id = start.boot_id;
  if (trusted) return state;
  // A write without an fsync may have been lost in the reboot. Only the term of an older state is safe to use.
  state.term = start.state ? start.state->term : 0;
  state.boot_id = start.boot_id;
  state.member_id = start.incarnation;
  return state;
}

}  // namespace

HardState founding_state(const Configuration& founders, NodeId self, std::uint64_t boot, LogStorage storage) {
  const Member* member = founders.find(self);
  WARREN_CHECK(member != nullptr, "a founder is a member");
  return {kFoundingLogId.term, {},           storage == LogStorage::disk ? LogId{} : kFoundingLogId, boot,
          member->member_id,   member->voter};
}

Snapshot founding_snapshot(Configuration founders) { return {kFoundingLogId, std::move(founders), nullptr}; }

Raft::Raft(InitialState start, Instant now)
    : header_{start.self, start.generation, 0, start.incarnation, recovered_state(start).member_id},
      settings_(start.settings),
      rng_(start.seed),
      state_(recovered_state(start)),
      persisted_state_(start.state),
      log_(std::move(start.snapshot), std::move(start.entries)),
      outbox_(log().last_index()),
      leader_seen_at_(now),
      commit_(std::max(snapshot().last.index, start.applied)),
      applied_(start.applied),
      first_term_(start.first_term),
      peers_(start.self, state_.member_id, settings_.rule),
      now_(now) {
  WARREN_CHECK(self() && header_.incarnation != 0, "a member has an id and an incarnation");
  WARREN_CHECK(commit_ <= log().last_index(), "the applied index is in the log");
  state_.term = std::max(state_.term, log().last().term);
  log_incomplete_ = is_volatile() && log().last() < state_.last_acked;
  reset_election_timer();
  // The only voter wins every election: campaign at once.
  const Member* member = configuration().find(self());
  if (member != nullptr && member->voter && configuration().voter_count() == 1) election_at_ = now;
}

void Raft::step(Input input, Instant now, Effects& effects) {
  now_ = now;
  effects_ = &effects;
  std::visit([this](auto& what) { on(what); }, input);
  persist_and_send();
  effects.wake_at = next_deadline();
  effects_ = nullptr;
}

Status Raft::status() const {
  return {role_,
          state_.term,
          leader_,
          state_.member_id,
          state_.promoted,
          commit_,
          applied_,
          log().last(),
          snapshot().last.index,
          configuration(),
          static_cast<bool>(transfer_.to),
          0,
          state_.is_final && outbox_.is_durable(),
          diverged_in_ != 0 && diverged_in_ == state_.term,
          min_log_for_vote()};
}

void Raft::on(Receive& input) { receive(input.message); }

void Raft::receive(RaftMessage& message) {
  if (message.header.generation != header_.generation || state_.is_final) return;
  if (!check_term(message)) return;
  std::visit([&](auto& body) { handle(message.header, body); }, message.body);
}

// Paper, 5.1: a higher term makes this member a follower, and messages of a lower term are dropped. Returns whether
// to handle the message.
bool Raft::check_term(const RaftMessage& message) {
  const MessageHeader& header = message.header;
  const auto* request = std::get_if<VoteRequest>(&message.body);
  if (header.term > state_.term) {
    // Thesis, 4.2.3: a vote request does not disturb a follower that has a live leader.
    if (request != nullptr && !request->leadership_transfer && has_live_leader()) return false;
    const bool from_leader =
        std::holds_alternative<AppendEntries>(message.body) || std::holds_alternative<InstallSnapshot>(message.body);
    become_follower(header.term, from_leader ? header.from : NodeId{});
    return true;
  }
  if (header.term == state_.term) return true;
  // Reply with the new term, so that an outdated leader or candidate steps down. A pre-candidate returning from a
  // partition would never learn it otherwise, because a pre-vote does not raise terms.
  if (request != nullptr) send_after_persist(header.from, VoteResponse{request->pre_vote, false});
  if (const auto* append = std::get_if<AppendEntries>(&message.body))
    send_after_persist(header.from, AppendResponse{false, append->prev_log.index, {}});
  if (std::holds_alternative<InstallSnapshot>(message.body))
    send_after_persist(header.from, AppendResponse{false, 0, {}});
  return false;
}

void Raft::on(Tick&) {
  if (role_ == Role::leader) {
    if (now_ >= quorum_check_at_) {
      quorum_check_at_ = now_ + settings_.election_ms;
      // Thesis, 6.2: a leader without responses from a majority steps down.
      if (!peers_.take_active_quorum(configuration())) become_follower(state_.term, {});
    }
    if (now_ >= transfer_.ends_at) abort_transfer();
    if (role_ == Role::leader && now_ >= heartbeat_at_) {
      heartbeat_at_ = now_ + settings_.heartbeat_ms;
      send_to_all(true);
    }
  } else if (now_ >= election_at_) {
    reset_election_timer();
    if (!can_campaign())
      set_role(Role::follower, {});  // or this member would follow an unresponsive leader forever
    else if (!holds_elections_)
      start_pre_vote();
  }
}

void Raft::on(Persisted& input) { outbox_.on_persisted(input.sequence); }

void Raft::on(Stop& input) {
  if (!is_volatile() || std::exchange(state_.is_final, true)) return;
  become_follower(state_.term, {});
  if (input.stores_tail && !log_incomplete_) state_.tail = log().unguarded_tail();
}

// Ends every step, in this order: update `last_acked` to cover the entries about to be acknowledged; persist all
// changes as one write; send the messages whose state is durable; apply entries that are committed.
void Raft::persist_and_send() {
  for (;;) {
    if (!state_.promoted && configuration().is_voter(self(), state_.member_id)) state_.promoted = true;
    log_incomplete_ = log_incomplete_ && log().last() < state_.last_acked;
    if (is_volatile() && !log_incomplete_) state_.last_acked = log().last();
    if (!log_incomplete_ && !state_.is_final) state_.tail = {};
    const bool changed = persisted_state_ != state_ || log_.has_changes();
    Persist persist;
    persist.sequence = outbox_.end_step(changed, log().last_index());
    if (changed) {
      // A reboot must not bring a final state back after this process has voted.
      persist.sync = !is_volatile() || state_.is_final || (persisted_state_ && persisted_state_->is_final);
      persist.state = state_;
      if (!is_volatile())
        log_.take_changes(persist);
      else
        log_.drop_changes();
      effects_->writes.push_back(std::move(persist));
      persisted_state_ = state_;
    }
    send_persisted();
    if (role_ == Role::leader) advance_commit_index();
    if (persisted_state_ == state_ && !log_.has_changes()) break;  // otherwise this member has just become leader
  }
  apply_committed();
}

void Raft::send_persisted() {
  OutboundMessage outbound;
  while (outbox_.take(outbound)) {
    if (outbound.message.header.term != state_.term) continue;  // of an earlier term
    if (outbound.to == self())
      receive(outbound.message);
    else
      effects_->messages.push_back(std::move(outbound));
  }
}

// A committed entry need not be durable here: a member whose disk hangs must still learn that it has been replaced. The
// caller stores what it applies after the entry itself, so a crash leaves a state that the log continues.
void Raft::apply_committed() {
  if (applied_ < log().base().index) {
    if (outbox_.durable_index() < snapshot().last.index) return;
    applied_ = snapshot().last.index;
    if (snapshot().bytes) effects_->state_machine_inputs.push_back(RestoreSnapshot{snapshot()});
  }
  Index until = commit_;
  if (settings_.applies_in_steps && role_ != Role::leader) until = std::min(until, applied_ + 1);
  while (applied_ < until) effects_->state_machine_inputs.push_back(Apply{log().at(++applied_)});
  if (log_.request_snapshot(applied_, settings_.snapshot_every_entries)) effects_->events.push_back(SnapshotDue{});
}

void Raft::become_follower(Term term, NodeId leader) {
  WARREN_CHECK(term >= state_.term, "terms never decrease");
  if (role_ == Role::leader) step_down();
  if (term > state_.term) {
    state_.term = term;
    state_.vote = {};
  }
  votes_.clear();
  heartbeat_at_ = quorum_check_at_ = kNever;
  reset_election_timer();
  set_role(Role::follower, leader);
}

// Handles a valid message of the current term's leader.
void Raft::accept_leader(NodeId leader) {
  if (role_ != Role::follower) become_follower(state_.term, leader);
  set_role(Role::follower, leader);
  leader_seen_at_ = now_;
  reset_election_timer();
}

void Raft::set_role(Role role, NodeId leader) {
  if (role_ == role && leader_ == leader) return;
  role_ = role;
  leader_ = leader;
  if (leader) {
    leader_seen_at_ = now_;
    first_term_ = 0;
  }
  effects_->events.push_back(RoleChanged{role, state_.term, leader});
}

Instant Raft::next_deadline() const {
  const bool can_apply = applied_ >= log().base().index && applied_ < commit_;
  if (role_ != Role::leader) return can_apply ? now_ : election_at_;
  return std::min({heartbeat_at_, quorum_check_at_, transfer_.ends_at});
}

MessageHeader Raft::make_header() const {
  MessageHeader header = header_;
  header.term = state_.term;
  return header;
}

void Raft::send(NodeId to, MessageBody body) { effects_->messages.push_back({to, {make_header(), std::move(body)}}); }

void Raft::send_after_persist(NodeId to, MessageBody body) { outbox_.add({to, {make_header(), std::move(body)}}); }

}  // namespace warren::raft
