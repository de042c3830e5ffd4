#include "cluster/failure_detector.hpp"

#include <algorithm>

#include "cluster/raft/limits.hpp"

namespace warren::cluster {
namespace {

bool contains(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

}  // namespace

FailureDetector::FailureDetector(NodeId self, DetectorSettings settings, Instant now)
    : self_(self), settings_(settings), next_heartbeat_at_(now), last_step_at_(now), now_(now) {}

void FailureDetector::step(const DetectorInput& input, Instant now, DetectorEffects& effects) {
  now_ = now;
  effects_ = &effects;
  discount_own_stall();
  std::visit([this](const auto& what) { on(what); }, input);
  propose();
  effects.wake_at = next_heartbeat_at_;
  last_step_at_ = now_;
  effects_ = nullptr;
}

// The detector asks to be woken for every heartbeat. A longer pause means that this process was stalled and could not
// receive messages, so the pause is not counted against the peers. Otherwise a node that was frozen for a second would
// wake up and report all its peers as unreachable.
void FailureDetector::discount_own_stall() {
  const Instant stalled_ms = now_ - last_step_at_ - settings_.heartbeat_ms;
  if (stalled_ms <= settings_.heartbeat_ms) return;
  for (auto& [id, peer] : peers_) {
    if (!peer.is_unreachable) peer.last_received_at = std::min(now_, peer.last_received_at + stalled_ms);
    if (peer.has_reported) peer.reported_at = std::min(now_, peer.reported_at + stalled_ms);
  }
}

void FailureDetector::on(const ClusterMembers& input) {
  std::erase_if(peers_, [&](const auto& peer) { return !contains(input.members, peer.first); });
  std::erase_if(committed_down_, [&](const auto& down) { return !contains(input.members, down.first); });
  for (const NodeId node : input.members) {
    if (peers_.size() + 1 >= limits::kMembersMax) break;
    if (node != self_) peers_.try_emplace(node, Peer{.last_received_at = now_});  // a new member gets the full timeout
  }
}

void FailureDetector::on(const MessageReceived& input) {
  const auto found = peers_.find(input.node);
  if (found == peers_.end()) return;
  found->second.last_received_at = now_;
  found->second.has_sent = true;
  if (!found->second.is_unreachable) return;
  found->second.is_unreachable = false;
  effects_->became_reachable.push_back(input.node);
  effects_->report = own_report();
}

void FailureDetector::on(const ConnectionRefused& input) {
  const auto found = peers_.find(input.node);
  if (found == peers_.end() || found->second.is_unreachable) return;
  mark_unreachable(found->first, found->second);
  // The other observers need this report for their majority, so it does not wait for the next heartbeat.
  for (const auto& [id, peer] : peers_) effects_->heartbeats.push_back(id);
}

void FailureDetector::on(const ObserverReport& input) {
  on(MessageReceived{input.observer});
  const auto found = peers_.find(input.observer);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.reported_at = now_;
  peer.has_reported = true;
  peer.reported_unresponsive = input.unresponsive;
  for (const auto& [id, other] : peers_)
    if (id != input.observer && !input.peers.empty() && !contains(input.peers, id))
      peer.reported_unresponsive.push_back(id);
  peer.reported_unreachable.clear();
  for (const NodeId node : input.unreachable)
    if (node != input.observer && (node == self_ || peers_.contains(node)) &&
        !contains(peer.reported_unreachable, node))
      peer.reported_unreachable.push_back(node);
}

void FailureDetector::on(const NodeLiveness& input) {
  if (input.node == self_ || peers_.contains(input.node)) committed_down_[input.node] = input.down;
}

void FailureDetector::on(const DetectorTick&) {
  check_timeouts();
  if (now_ < next_heartbeat_at_) return;
  next_heartbeat_at_ = now_ + settings_.heartbeat_ms;
  for (const auto& [id, peer] : peers_) effects_->heartbeats.push_back(id);
  effects_->report = own_report();
}

void FailureDetector::check_timeouts() {
  for (auto& [id, peer] : peers_)
    if (!peer.is_unreachable && now_ - peer.last_received_at > settings_.down_after_ms) mark_unreachable(id, peer);
}

void FailureDetector::mark_unreachable(NodeId node, Peer& peer) {
  peer.is_unreachable = true;
  effects_->became_unreachable.push_back(node);
  effects_->report = own_report();
}

void FailureDetector::propose() {
  for (auto& [node, peer] : peers_) {
    const auto committed = committed_down_.find(node);
    const bool down = committed != committed_down_.end() && committed->second;
    if (!majority_reports(node, !down)) continue;
    if (peer.last_proposal.down == !down && now_ < peer.next_proposal_at) continue;
    peer.last_proposal = {node, !down};
    peer.next_proposal_at = now_ + settings_.heartbeat_ms;
    effects_->proposals.push_back(peer.last_proposal);
  }
}

// Both changes, to down and to up, need a majority of all members; otherwise the state stays. So two sides of a
// netsplit cannot both declare the other one down. A node that sends reports counts as one observer that reaches it.
bool FailureDetector::majority_reports(NodeId node, bool down) const {
  const Reachability wanted = down ? Reachability::unreachable : Reachability::reachable;
  std::size_t seen = reachability(self_, node) == wanted ? 1 : 0;
  for (const auto& [observer, peer] : peers_)
    if (has_recent_report(peer) && reachability(observer, node) == wanted) ++seen;
  return seen >= majority();
}

bool FailureDetector::is_cut_off_from_majority() const {
  std::size_t cut_off = 0;
  for (const auto& [id, peer] : peers_) {
    const auto reaches_it = [this, node = id](const auto& observer) {
      return observer.first != node && reachability(observer.first, node) == Reachability::reachable;
    };
    if (peer.is_unreachable && std::ranges::any_of(peers_, reaches_it)) ++cut_off;
  }
  return cut_off >= majority();
}

bool FailureDetector::has_recent_report(const Peer& peer) const {
  return peer.has_reported && now_ - peer.reported_at <= settings_.down_after_ms;
}

bool FailureDetector::is_unresponsive(const Peer& peer) const {
  return !peer.is_unreachable && (!peer.has_sent || now_ - peer.last_received_at > settings_.unresponsive_after_ms());
}

std::vector<NodeId> FailureDetector::peers() const {
  std::vector<NodeId> all;
  for (const auto& [id, peer] : peers_) all.push_back(id);
  return all;
}

std::vector<NodeId> FailureDetector::unresponsive_peers() const {
  std::vector<NodeId> unresponsive;
  for (const auto& [id, peer] : peers_)
    if (is_unresponsive(peer)) unresponsive.push_back(id);
  return unresponsive;
}

bool FailureDetector::is_unreachable(NodeId node) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.is_unreachable;
}

bool FailureDetector::is_unresponsive_since(NodeId node, Instant time) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.last_received_at <= time;
}

Reachability FailureDetector::reachability(NodeId observer, NodeId node) const {
  if (observer == node) return Reachability::reachable;
  if (observer == self_) {
    const auto found = peers_.find(node);
    if (found == peers_.end() || is_unresponsive(found->second)) return Reachability::unknown;
    return found->second.is_unreachable ? Reachability::unreachable : Reachability::reachable;
  }
  const auto found = peers_.find(observer);
  if (found == peers_.end() || !has_recent_report(found->second)) return Reachability::unknown;
  const Peer& peer = found->second;
  if (contains(peer.reported_unreachable, node)) return Reachability::unreachable;
  return is_unresponsive(peer) || contains(peer.reported_unresponsive, node) ? Reachability::unknown
                                                                             : Reachability::reachable;
}

std::vector<NodeId> FailureDetector::own_report() const {
  std::vector<NodeId> down;
  for (const auto& [id, peer] : peers_)
    if (peer.is_unreachable) down.push_back(id);
  return down;
}

}  // namespace warren::cluster
