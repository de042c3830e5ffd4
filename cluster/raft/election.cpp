// Elections: paper, 5.2 and 5.4.1. Pre-votes: thesis, 9.6.
#include <algorithm>
#include <utility>

#include "cluster/raft/raft.hpp"

namespace warren::raft {

bool Raft::has_live_leader() const {
  return leader_ && (role_ == Role::leader || now_ < leader_seen_at_ + settings_.election_ms);
}

// A volatile member without all entries that it acknowledged before a crash would have to reject its own vote request.
bool Raft::can_campaign() const {
  return state_.promoted && !state_.is_final && configuration().is_voter(self(), state_.member_id) &&
         log().last() >= min_log_for_vote();
}

// A candidate's last log id must reach this one. Entries that a volatile member acknowledged before a crash count as if
// it still had them.
LogId Raft::min_log_for_vote() const {
  return is_volatile() ? std::max(state_.last_acked, log().last()) : log().last();
}

void Raft::reset_election_timer() {
  const auto random_ms = static_cast<Instant>(rng_.below(static_cast<std::uint64_t>(settings_.election_ms)));
  election_at_ = now_ + settings_.election_ms + settings_.election_delay_ms + random_ms;
}

void Raft::on(MemberEnded& input) {
  if (role_ != Role::follower || leader_ != input.member) return;
  set_role(Role::follower, {});
  hurry_until_ = now_ + settings_.election_ms;
  hurry_election();
}

void Raft::on(HoldElections& input) {
  const bool ends = std::exchange(holds_elections_, input.on) && !input.on;
  if (ends && !leader_) election_at_ = now_;
}

// The voters take turns, so that they do not split the vote. A pre-vote fails until other voters know of the end.
void Raft::hurry_election() {
  constexpr Instant kTurn_ms = 10;
  if (now_ >= hurry_until_ || leader_) return;
  const Member* own = configuration().find(self());
  if (own == nullptr) return;
  const auto rank = [this](const Member& member) {
    return std::pair(member.kind != settings_.rule.required, member.id);
  };
  const auto ahead = std::ranges::count_if(
      configuration().members(), [&](const Member& member) { return member.voter && rank(member) < rank(*own); });
  election_at_ = now_ + kTurn_ms / 2 + kTurn_ms * ahead;
}

// The vote for itself also waits until the new term is durable.
void Raft::request_votes(bool pre_vote, bool leadership_transfer) {
  votes_.clear();
  for (const Member& member : configuration().members()) {
    if (!member.voter) continue;
    if (member.id == self())
      send_after_persist(self(), VoteResponse{pre_vote, true});
    else
      send_after_persist(member.id, VoteRequest{pre_vote, leadership_transfer, log().last(), commit_});
  }
}

void Raft::start_pre_vote() {
  set_role(Role::pre_candidate, {});
  hurry_election();
  request_votes(true, false);
}

void Raft::campaign(bool leadership_transfer) {
  ++state_.term;
  if (configuration().members().size() > 1) state_.term = std::max(state_.term, first_term_);
  hurry_until_ = 0;
  state_.vote = self();
  reset_election_timer();
  set_role(Role::candidate, {});
  request_votes(false, leadership_transfer);
}

void Raft::become_leader() {
  set_role(Role::leader, self());
  election_at_ = kNever;
  heartbeat_at_ = now_ + settings_.heartbeat_ms;
  quorum_check_at_ = now_ + settings_.election_ms;
  peers_.clear();
  peers_.sync(configuration(), log().last_index() + 1);
  // Paper, 8: a leader learns the commit index only by committing an entry of its own term.
  append_new(EntryType::noop, {});
  send_to_all(false);
}

// A member votes even if its own configuration does not make it a voter (thesis, 4.2.1): the configuration entry that
// does may not have arrived, and the candidate may need the vote. The response carries the member id, so the
// candidate checks it.
void Raft::handle(const MessageHeader& header, VoteRequest& request) {
  const bool free = state_.vote == header.from || (!state_.vote && !leader_);
  const bool allowed = request.pre_vote ? !has_live_leader() : free;
  const bool granted = allowed && request.last >= min_log_for_vote();
  if (granted && !request.pre_vote) {
    state_.vote = header.from;
    reset_election_timer();
  }
  VoteResponse response{request.pre_vote, granted};
  if (request.pre_vote && allowed && !granted && !can_campaign()) response.tail = tail_for(request);
  send_after_persist(header.from, std::move(response));
  if (request.pre_vote && !has_live_leader()) send_committed(header.from, request.commit);
}

// A member that can neither campaign nor vote for a shorter log might block every election, so it hands its entries to
// the candidate.
LogTail Raft::tail_for(const VoteRequest& request) const {
  const auto tail_of = [&](const Log& source) -> LogTail {
    const Index before =
        source.contains(request.last) ? request.last.index : std::max(request.commit, source.base().index);
    if (before >= source.last_index()) return {};
    return {{*source.term_at(before), before},
            source.slice(before + 1, limits::kAppendBytesMax, limits::kAppendEntriesMax)};
  };
  return log_incomplete_ ? tail_of(Log(state_.tail.prev_log, state_.tail.entries)) : tail_of(log());
}

// The log stays a prefix of some leader's log. Only entries from the leader of the current term may replace others:
// its own message could have arrived this late. Ordinary elections come first, because the entries may have a
// configuration whose voters do not run.
bool Raft::append_tail(LogTail& tail) {
  constexpr Instant kElectionsFirst = 4;
  if (now_ < leader_seen_at_ + kElectionsFirst * settings_.election_ms) return false;
  if (tail.entries.empty() || leader_ || role_ == Role::candidate || !log().contains(tail.prev_log)) return false;
  if (tail.prev_log != log().last() && tail.entries.back().id.term != state_.term) return false;
  append_received(tail.entries);
  return true;
}

void Raft::handle(const MessageHeader& header, VoteResponse& response) {
  if (append_tail(response.tail)) return become_follower(state_.term, {});
  const Role requested_as = response.pre_vote ? Role::pre_candidate : Role::candidate;
  // A member that lost its state has another member id: its vote does not count.
  if (role_ != requested_as || !configuration().is_voter(header.from, header.member_id)) return;
  // A refusal may belong to the pre-vote before this one.
  votes_[header.from] |= response.granted;
  std::size_t granted = 0;
  std::size_t refused = 0;
  for (const Member& member : configuration().members())
    if (const auto vote = votes_.find(member.id); member.voter && vote != votes_.end())
      ++(vote->second ? granted : refused);
  const std::size_t majority = configuration().majority();
  if (configuration().voter_count() - refused < majority) {
    become_follower(state_.term, {});
    return hurry_election();
  }
  if (granted < majority) return;
  if (response.pre_vote)
    campaign(false);
  else
    become_leader();
}

void Raft::handle(const MessageHeader& header, TimeoutNow&) {
  if (role_ == Role::follower && leader_ == header.from && can_campaign()) campaign(true);
}

}  // namespace warren::raft
