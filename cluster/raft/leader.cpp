// Leader: accepts proposals, replicates and commits entries (paper, 5.3 and 5.4.2; thesis, 6.2).
#include "cluster/raft/limits.hpp"
#include "cluster/raft/raft.hpp"

namespace warren::raft {

// ---- proposals ----

void Raft::on(Propose& input) {
  const bool too_many = input.proposals.size() > limits::kProposalsMax;
  bool appended = false;
  for (Proposal& proposal : input.proposals) {
    const bool is_guarded = proposal.type == EntryType::guarded_command;
    const bool known = is_guarded || proposal.type == EntryType::command;
    std::optional<ProposalError> why = rejection_reason(is_guarded, proposal.command.size());
    if (!known) why = ProposalError::not_allowed;
    if (too_many) why = ProposalError::too_large;
    if (why) {
      effects_->proposal_results.push_back(ProposalRejected{proposal.proposal_id, *why, {}});
      continue;
    }
    const Index index = append_new(proposal.type, std::move(proposal.command));
    pending_proposals_.add(proposal.proposal_id, index, is_guarded);
    appended = true;
  }
  if (appended) send_to_all(false);
}

// Returns why the leader cannot accept an entry now. `no_required_member` comes first, because no other
// leader could accept it either.
std::optional<ProposalError> Raft::rejection_reason(bool is_guarded, std::size_t bytes) const {
  if (is_guarded && settings_.rule.required != MemberKind::none && !required_member_alive_)
    return ProposalError::no_required_member;
  if (role_ != Role::leader) return ProposalError::not_leader;
  if (transfer_.to) return ProposalError::transferring_leadership;
  if (bytes > limits::kCommandBytesMax) return ProposalError::too_large;
  if (log().bytes() > limits::kLogBytesMax) return ProposalError::overloaded;
  if (pending_proposals_.size() >= limits::kPendingProposalsMax) return ProposalError::overloaded;
  return std::nullopt;
}

Index Raft::append_new(EntryType type, std::string command) {
  const LogId id{state_.term, log().last_index() + 1};
  log_.append({id, type, std::move(command)});
  return id.index;
}

// ---- replication ----

void Raft::send_to_all(bool heartbeat) {
  for (auto& [id, peer] : peers_.all()) send_entries(id, peer, heartbeat);
}

// Sends the entries that the member lacks, within its window. A heartbeat is sent even without entries.
void Raft::send_entries(NodeId to, Peer& peer, bool heartbeat) {
  Progress& progress = peer.progress;
  if (progress.state() == Progress::State::snapshot) return send_snapshot(to, peer, heartbeat);
  const Index previous = progress.next() - 1;
  const std::optional<Term> term = log().term_at(previous);
  if (!term) return start_snapshot(to, peer);
  AppendEntries append{{*term, previous}, commit_, {}};
  if (progress.can_send() && progress.next() <= log().last_index()) {
    append.entries = log().slice(progress.next(), limits::kAppendBytesMax, limits::kAppendEntriesMax);
    progress.on_sent(append.entries.back().id.index);
  } else if (!heartbeat) {
    return;
  }
  const bool is_window_closed = append.entries.empty() && !progress.can_send();
  send(to, std::move(append));
  if (is_window_closed) send_beyond_window(to, progress);
}

// A member whose disk hangs answers nothing, so its window stays closed. It can still apply committed entries, and
// needs them: they say which nodes have taken over its queues. So it gets each of them once.
void Raft::send_beyond_window(NodeId to, Progress& progress) {
  const Index previous = progress.last_sent();
  const std::optional<Term> term = log().term_at(previous);
  if (!term || previous >= commit_ || progress.bytes_beyond_window() >= limits::kBytesBeyondWindowMax) return;
  AppendEntries append{{*term, previous}, commit_, {}};
  append.entries = log().slice(previous + 1, limits::kBytesBeyondWindowMax - progress.bytes_beyond_window(),
                               std::min<std::size_t>(commit_ - previous, limits::kAppendEntriesMax));
  std::size_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.command.size() + limits::kEntryOverheadBytes;
  progress.on_sent_beyond_window(append.entries.back().id.index, bytes);
  send(to, std::move(append));
}

// Returns the sender's peer if this member leads; otherwise null.
Peer* Raft::on_response(const MessageHeader& header) {
  Peer* peer = role_ == Role::leader ? peers_.find(header.from) : nullptr;
  if (peer == nullptr) return nullptr;
  if (const auto rejoin = peers_.on_response(header, configuration(), log().last_index() + 1))
    effects_->events.emplace_back(*rejoin);
  return peer;
}

void Raft::handle(const MessageHeader& header, AppendResponse& response) {
  if (response.index > log().last_index()) return;
  Peer* found = on_response(header);
  if (found == nullptr) return;
  Peer& peer = *found;
  if (response.accepted) {
    peer.progress.on_match(response.index);
  } else {
    // A member whose log ends before the base needs a snapshot: skip the probing.
    Index hint = response.conflict_hint.index;
    if (hint >= log().base().index) hint = log().find_conflict_by_term(hint, response.conflict_hint.term).index;
    if (!peer.progress.on_reject(response.index, hint)) return;
  }
  while (peer.progress.state() != Progress::State::snapshot && peer.progress.can_send() &&
         peer.progress.next() <= log().last_index()) {
    send_entries(header.from, peer, false);
  }
  try_transfer();
}

// ---- commit ----

// Paper, 5.4.2: only entries of the leader's own term are committed by counting; earlier entries are committed with
// them.
void Raft::advance_commit_index() {
  peers_.on_self_stored(outbox_.durable_index());
  const Index replicated = peers_.commit_index(log_.configurations(), commit_);
  if (replicated > commit_ && log().term_at(replicated) == state_.term) {
    commit_ = replicated;
    // Send the new commit index at once: a client of a follower may wait for it.
    for (auto& [id, peer] : peers_.all())
      if (peer.progress.state() != Progress::State::snapshot) send_entries(id, peer, true);
  }
  pending_proposals_.acknowledge(commit_, peers_.required_index(configuration()), effects_->proposal_results);
  const bool left =
      log_.configurations().current_since() <= commit_ && !configuration().is_voter(self(), state_.member_id);
  if (left) become_follower(state_.term, {});  // thesis, 4.2.2
}

void Raft::step_down() {
  abort_transfer();
  pending_proposals_.abandon(effects_->proposal_results);
  peers_.clear();
}

}  // namespace warren::raft
