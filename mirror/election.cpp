#include "mirror/election.hpp"

#include <algorithm>
#include <utility>

#include "base/features.hpp"
#include "broker/catalog/assignment/members.hpp"

namespace warren::mirror {
namespace {

// A VersionRequest is repeated after this time.
constexpr Instant kRepeatAfter_ms = 1000;

}  // namespace

void Election::on_peer_changed(NodeId node) {
  answers_.erase(node);
  asked_at_.erase(node);
}

Election::Outcome Election::step(const Candidacy& candidacy, Instant now, ElectionEffects effects) {
  const broker::QueueDefinition& queue = candidacy.queue;
  deadline_ = kNever;
  // After a forced recovery the other members may follow another generation, whose versions cannot be compared with
  // those of this one.
  if (queue.has_members() && broker::are_members_suspended(candidacy.catalog)) return Outcome::open;

  if (winner_) {
    concede(queue, now, effects);
    return Outcome::open;
  }
  ElectionDecision decision = decide_election(candidacy, answers_, began_at_, now);
  if (const auto* wait = std::get_if<ElectionWait>(&decision)) {
    deadline_ = wait->until;
    ask(candidacy, wait->unresponsive, now, effects);
    (void)retain(queue, with_awaited(candidacy.catalog, queue, wait->awaited), now, effects);
    return Outcome::open;
  }
  if (const auto* concession = std::get_if<Concession>(&decision)) {
    winner_ = concession->winner;
    concede(queue, now, effects);
    return Outcome::conceded;
  }
  win_ = std::get<ElectionWin>(std::move(decision));
  if (candidacy.own.replica.trust == broker::Trust::damaged) return Outcome::won_with_damage;
  return win_.lacks_member ? Outcome::won_without_all : Outcome::won;
}

// The candidate never takes a concession back, even if later answers would let it win: the proposal may be committed at
// any time, and messages that it had confirmed meanwhile would be missing on the winner.
void Election::concede(const broker::QueueDefinition& queue, Instant now, ElectionEffects& effects) {
  if (conceded_at_ == kNever || now >= conceded_at_ + kLongElectionWait_ms) {
    conceded_at_ = now;
    effects.proposals.add(*winner_ ? broker::TransferOwner::concession(queue.ref, *winner_)
                                   : broker::TransferOwner::new_epoch(queue.ref));
  }
  deadline_ = conceded_at_ + kLongElectionWait_ms;
}

bool Election::list_unmerged(const Candidacy& candidacy, Instant now, ElectionEffects effects) {
  const broker::QueueDefinition& queue = candidacy.queue;
  if (win_.unmerged.empty() || candidacy.catalog.feature_level() < kRetainedReplicas.level) return true;
  return retain(queue,
                with_unmerged(queue, win_.unmerged, candidacy.own.replica, candidacy.messages, win_.complete_below),
                now, effects);
}

bool Election::retain(const broker::QueueDefinition& queue, broker::RetainedReplicas replicas, Instant now,
                      ElectionEffects& effects) {
  if (replicas == *queue.retained) return true;
  if (listing_.is_due(queue, now))
    effects.proposals.add(broker::SetRetained{queue.ref, queue.mirrors_version, std::move(replicas)});
  deadline_ = std::min(deadline_, listing_.repeats_at());
  return false;
}

void Election::ask(const Candidacy& candidacy, const std::vector<NodeId>& others, Instant now,
                   ElectionEffects& effects) {
  for (const NodeId node : others) {
    if (!candidacy.catalog.node_reachable(node)) continue;
    const auto [asked, is_first] = asked_at_.try_emplace(node, now);
    if (is_first || now >= asked->second + kRepeatAfter_ms) {
      asked->second = now;
      effects.outbound_replication.push_back({node, {candidacy.queue.ref, VersionRequest{}}});
    }
    deadline_ = std::min(deadline_, asked->second + kRepeatAfter_ms);
  }
}

}  // namespace warren::mirror
