#include "cluster/partition/generation_tracker.hpp"

#include <algorithm>
#include <utility>

namespace warren::cluster {
namespace {

void track_since(Instant& began, bool holds, Instant now) {
  if (!holds)
    began = kNever;
  else if (began == kNever)
    began = now;
}

bool has_lasted(Instant began, Instant span, Instant now) { return began != kNever && now >= began + span; }

}  // namespace

bool descends_from(const LogGeneration& younger, const LogGeneration& older) {
  return std::ranges::find(younger.ancestors, older.id) != younger.ancestors.end();
}

bool takes_precedence(const LogGeneration& one, const LogGeneration& other) {
  if (one.id == other.id) return false;
  if (descends_from(one, other)) return true;
  if (descends_from(other, one)) return false;
  return std::pair(one.recovered_by, one.id) < std::pair(other.recovered_by, other.id);
}

void GenerationTracker::on_status(NodeId from, PartitionStatus status, const LogGeneration& own, Instant now) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.stamp = status.stamp;
  if (status.last_stamp < peer.unreachable_at) return;
  // Nodes that start at the same time may begin to serve with different generations. They have seen that happen.
  if (status.generation.id == own.id || !status.is_serving) peer.was_unreachable = false;
  // It needs time for its promotion in each generation. Otherwise the leader would force one recovery after another.
  if (status.generation.id != peer.status.generation.id) peer.not_voter_since = kNever;
  track_since(peer.not_voter_since, !status.is_voter, now);
  peer.has_status = true;
  peer.status = std::move(status);
  peer.received_at = now;
}

void GenerationTracker::on_unreachable(NodeId node, Instant now) {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  found->second.unreachable_at = static_cast<std::uint64_t>(now);
  found->second.was_unreachable = true;
  found->second.has_status = false;
}

void GenerationTracker::set_members(const std::vector<NodeId>& others, const std::vector<NodeId>& discs) {
  std::erase_if(peers_, [&](const auto& peer) { return std::ranges::find(others, peer.first) == others.end(); });
  for (const NodeId node : others) peers_[node].is_disc = std::ranges::find(discs, node) != discs.end();
}

// ---- decisions ----

PartitionAction GenerationTracker::update(const LocalView& own, Instant now) {
  PartitionAction action;
  update_partitioned(own, now, action);
  track_since(waiting_since_, !own.is_serving && own.has_no_leader, now);
  if (own.is_serving && !own.is_paused)
    check_own_partition(own, now, action);
  else
    choose_generation(own, now, action);
  if (action.type == PartitionAction::Type::follow) waiting_since_ = kNever;
  return action;
}

// Two nodes are partitioned if both have served clients with different generations and did not see them diverge. A
// node that has not served clients yet is partitioned from no other.
void GenerationTracker::update_partitioned(const LocalView& own, Instant now, PartitionAction& action) {
  for (auto& [id, peer] : peers_) {
    const bool is_partitioned = own.is_serving && has_valid_status(peer, now) && peer.status.is_serving &&
                                peer.status.generation.id != own.generation.id &&
                                (peer.was_unreachable || contains(peer.status.partitioned, own.self));
    if (is_partitioned == std::exchange(peer.is_partitioned, is_partitioned)) continue;
    (is_partitioned ? action.began : action.ended).push_back(id);
  }
}

std::uint64_t GenerationTracker::members_version_of(std::uint64_t generation, const LocalView& own, Instant now) const {
  if (!own.members_version) return 0;
  std::uint64_t highest = own.is_disc && generation == own.generation.id ? *own.members_version : 0;
  for (const auto& [id, peer] : peers_)
    if (has_valid_status(peer, now) && peer.status.generation.id == generation && peer.is_disc)
      highest = std::max(highest, peer.status.members_version);
  return highest;
}

std::optional<LogGeneration> GenerationTracker::preferred_generation(const LocalView& own, bool is_serving,
                                                                     bool only_preferred, Instant now) const {
  std::optional<LogGeneration> best;
  const std::uint64_t ours = members_version_of(own.generation.id, own, now);
  for (const auto& [id, peer] : peers_) {
    if (!has_valid_status(peer, now) || peer.status.is_serving != is_serving ||
        peer.status.generation.id == own.generation.id)
      continue;
    if (peer.is_partitioned) continue;
    const LogGeneration& other = peer.status.generation;
    // A disc node keeps the log that knows where the messages of queues with members are, and its peers follow it.
    const std::uint64_t theirs = members_version_of(other.id, own, now);
    if (theirs < ours && (!is_serving || peer.status.members_version < ours)) continue;
    const bool is_ahead = theirs > ours;
    if (only_preferred && !is_ahead && !takes_precedence(other, own.generation)) continue;
    if (!best || takes_precedence(other, *best)) best = other;
  }
  return best;
}

// Ram nodes without a leader cannot force a recovery, so they do not count if a disc node serves another generation.
bool GenerationTracker::is_own_served(const LocalView& own, Instant now) const {
  const auto serves = [&](bool is_own, bool needs_disc) {
    return std::ranges::any_of(peers_, [&](const auto& entry) {
      const Peer& peer = entry.second;
      return has_valid_status(peer, now) && peer.status.is_serving && (peer.is_disc || !needs_disc) &&
             (peer.status.generation.id == own.generation.id) == is_own;
    });
  };
  return serves(true, has_lasted(waiting_since_, down_after_ms_ + kLeaderlessFor_ms, now) && serves(false, true));
}

// A node that does not serve clients follows the nodes that do, first of all those with its own generation.
void GenerationTracker::choose_generation(const LocalView& own, Instant now, PartitionAction& action) {
  const bool own_is_served = is_own_served(own, now);
  std::optional<LogGeneration> served =
      own_is_served ? std::nullopt : preferred_generation(own, true, own.is_paused, now);
  const bool all_reported =
      std::ranges::all_of(peers_, [&](const auto& peer) { return has_valid_status(peer.second, now); });
  const Instant look_for_ms = served ? kDiscovery_ms : std::max(kDiscovery_ms, down_after_ms_);
  const bool looked = all_reported || own.is_rejoining || own.is_paused || now >= started_at_ + look_for_ms;
  must_wait_ = !own_is_served && (served || !looked);
  // Nodes that serve a generation which this one must not follow never give it their votes.
  const bool any_serves = std::ranges::any_of(
      peers_, [&](const auto& peer) { return has_valid_status(peer.second, now) && peer.second.status.is_serving; });
  const bool needs_service = own.is_rejoining || (any_serves && own.has_no_leader);
  track_since(unserved_since_, needs_service && !own_is_served && !served, now);
  if (!served && !own_is_served && looked && !own.is_paused) served = preferred_generation(own, false, true, now);
  if (served && looked) {
    action.type = PartitionAction::Type::follow;
    action.generation = *std::move(served);
  } else if (own.can_force_recovery &&
             has_lasted(unserved_since_, down_after_ms_ + kLeaderlessFor_ms + recovery_delay(own, now), now)) {
    unserved_since_ = kNever;
    action.type = PartitionAction::Type::force_recovery;
  }
}

// A node that serves clients follows another node of its partition that forced a recovery first, or does so itself.
void GenerationTracker::check_own_partition(const LocalView& own, Instant now, PartitionAction& action) {
  must_wait_ = false;
  unserved_since_ = kNever;
  track_since(majority_lost_since_, own.has_lost_majority, now);
  track_since(leaderless_since_, own.has_no_leader, now);
  if (std::optional<LogGeneration> first = preferred_generation(own, true, true, now)) {
    action.type = PartitionAction::Type::follow;
    action.generation = *std::move(first);
    return;
  }
  if (!own.can_force_recovery) return;
  const Instant later = recovery_delay(own, now);
  if (!has_lasted(majority_lost_since_, kRecoverAfter_ms + later, now) &&
      !has_lasted(leaderless_since_, down_after_ms_ + kLeaderlessFor_ms + later, now))
    return;
  majority_lost_since_ = leaderless_since_ = kNever;
  action.type = PartitionAction::Type::force_recovery;
}

// The node with the longest log goes first, so that its last entries are not lost.
Instant GenerationTracker::recovery_delay(const LocalView& own, Instant now) const {
  Instant delay = 0;
  for (const auto& [id, peer] : peers_) {
    const PartitionStatus& theirs = peer.status;
    if (!peer.is_disc || !has_valid_status(peer, now) || theirs.generation.id != own.generation.id ||
        theirs.is_serving != own.is_serving)
      continue;
    if (own.last < theirs.last || (own.last == theirs.last && id < own.self)) delay += kRecoveryStagger_ms;
  }
  return delay;
}

// ---- queries ----

std::uint64_t GenerationTracker::last_stamp_of(NodeId node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? 0 : found->second.stamp;
}

std::vector<NodeId> GenerationTracker::partitioned() const {
  std::vector<NodeId> partitioned_peers;
  for (const auto& [id, peer] : peers_)
    if (peer.is_partitioned) partitioned_peers.push_back(id);
  return partitioned_peers;
}

bool GenerationTracker::partitioned(NodeId node) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.is_partitioned;
}

std::optional<bool> GenerationTracker::is_voter_in(NodeId node, std::uint64_t generation, Instant now) const {
  const auto found = peers_.find(node);
  if (found == peers_.end() || !found->second.has_status) return std::nullopt;
  const Peer& peer = found->second;
  return peer.status.generation.id == generation && !has_lasted(peer.not_voter_since, kPromotedWithin_ms, now);
}

const PartitionStatus* GenerationTracker::status_of(NodeId node, Instant now) const {
  const auto found = peers_.find(node);
  return found == peers_.end() || !has_valid_status(found->second, now) ? nullptr : &found->second.status;
}

std::optional<LogGeneration> GenerationTracker::served_generation(std::uint64_t generation, Instant now) const {
  for (const auto& [id, peer] : peers_)
    if (has_valid_status(peer, now) && peer.status.is_serving && peer.status.generation.id == generation)
      return peer.status.generation;
  return std::nullopt;
}

}  // namespace warren::cluster
