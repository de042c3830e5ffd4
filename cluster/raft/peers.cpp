#include "cluster/raft/peers.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace warren::raft {

const Peer* Peers::find(NodeId id) const {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : &found->second;
}

Peer* Peers::find(NodeId id) { return const_cast<Peer*>(std::as_const(*this).find(id)); }

void Peers::sync(const Configuration& configuration, Index next) {
  std::erase_if(peers_, [&](const auto& peer) { return configuration.find(peer.first) == nullptr; });
  for (const Member& member : configuration.members())
    if (member.id != self_) peers_.try_emplace(member.id, Peer{Progress(next), {}});
}

void Peers::clear() {
  peers_.clear();
  rejoin_requests_.clear();
}

std::optional<RejoinRequested> Peers::on_response(const MessageHeader& header, const Configuration& configuration,
                                                  Index next) {
  peers_.at(header.from).progress.on_response(header.incarnation, header.member_id, next);
  const Member* member = configuration.find(header.from);
  if (member == nullptr || member->member_id == header.member_id) return std::nullopt;
  MemberId& requested = rejoin_requests_[header.from];
  if (requested == header.member_id) return std::nullopt;
  requested = header.member_id;
  return RejoinRequested{header.from, header.member_id};
}

Index Peers::match_index(const Member& member) const {
  if (member.id == self_) return member.member_id == member_id_ ? stored_ : 0;
  const auto found = peers_.find(member.id);
  if (found == peers_.end() || found->second.progress.member_id() != member.member_id) return 0;
  return found->second.progress.match();
}

Index Peers::quorum_index(const Configuration& configuration) const {
  std::vector<Index> held;
  for (const Member& member : configuration.members())
    if (member.voter) held.push_back(match_index(member));
  const std::size_t needed = configuration.majority();
  if (held.size() < needed) return 0;
  std::sort(held.begin(), held.end(), std::greater<>());
  return held[needed - 1];
}

// Either of two required voters may be restarted alone. A third voter therefore counts towards the quorum only after
// both have stored the configuration that adds it (or rejoined under a new member id). Otherwise one of them and the
// new voter could commit entries that the other loses when it is restarted. Until then, entries before the change also
// need both old voters.
Index Peers::commit_index(const ConfigurationHistory& history, Index commit) const {
  const Index replicated = quorum_index(history.current());
  const Index since = history.current_since();
  if (rule_.required == MemberKind::none || since <= commit) return replicated;
  const Configuration& before = history.at(since - 1);
  if (before.voter_count() != 2 || history.current().voter_count() <= 2) return replicated;
  const bool known = std::ranges::all_of(before.members(), [&](const Member& member) {
    if (!member.voter || member.kind != rule_.required || member.id == self_) return true;
    const auto peer = peers_.find(member.id);
    const MemberId rejoined = peer == peers_.end() ? 0 : peer->second.progress.member_id();
    return match_index(member) >= since || (rejoined != 0 && rejoined != member.member_id);
  });
  return known ? replicated : std::min({replicated, since - 1, quorum_index(before)});
}

Index Peers::required_index(const Configuration& configuration) const {
  const bool any = rule_.required == MemberKind::none;
  Index held = 0;
  for (const Member& member : configuration.members())
    if (member.voter && (any || member.kind == rule_.required)) held = std::max(held, match_index(member));
  return held;
}

bool Peers::take_active_quorum(const Configuration& configuration) {
  std::size_t active = 0;
  for (const Member& member : configuration.members()) {
    const auto found = peers_.find(member.id);
    const bool responded = found != peers_.end() && found->second.progress.take_active() &&
                           found->second.progress.member_id() == member.member_id;
    if (member.voter && (member.id == self_ || responded)) ++active;
  }
  return active >= configuration.majority();
}

}  // namespace warren::raft
