#include "cluster/controller/members/outages.hpp"

namespace warren::cluster {

void Outages::on_port_refused(NodeId node, std::uint64_t incarnation, Instant now) {
  refusals_[node] = {incarnation, now};
}

void Outages::on_connected(NodeId node, std::uint64_t incarnation, std::uint64_t listed, Instant now) {
  on_sign_of_life(node);
  if (listed != 0 && listed != incarnation) {
    replacements_[node] = {listed, now};
  } else {
    // The listed process has connected, so it has not been replaced. An earlier entry may be wrong: a node that was
    // stalled may read the handshake of a former process when its catalog already lists the next one.
    replacements_.erase(node);
  }
}

Instant Outages::refused_since(NodeId node) const {
  const auto found = refusals_.find(node);
  return found == refusals_.end() ? kNever : found->second.since;
}

bool Outages::is_replaced(const broker::NodeDefinition& node) const {
  const auto found = replacements_.find(node.id);
  return found != replacements_.end() && found->second.incarnation == node.incarnation;
}

const Outages::Refusal* Outages::refusal_of(const broker::NodeDefinition& node) const {
  const auto found = refusals_.find(node.id);
  return found != refusals_.end() && node.incarnation != 0 && found->second.incarnation == node.incarnation
             ? &found->second
             : nullptr;
}

bool Outages::seems_ended(const broker::NodeDefinition& node) const {
  return is_replaced(node) || refusal_of(node) != nullptr;
}

bool Outages::is_ending(const broker::NodeDefinition& node, Instant now) const {
  return is_replaced(node) ? !was_replaced_long_ago(node, now) : refusal_of(node) != nullptr;
}

bool Outages::seems_gone(const broker::NodeDefinition& node) const {
  const Refusal* refusal = refusal_of(node);
  return !node.running && refusal != nullptr && refusal->has_lasted;
}

bool Outages::is_stopped(NodeId node) const {
  const auto found = refusals_.find(node);
  return found != refusals_.end() && found->second.has_lasted;
}

bool Outages::was_replaced_long_ago(const broker::NodeDefinition& node, Instant now) const {
  return is_replaced(node) && now >= replacements_.at(node.id).since + kQuorumGrace_ms;
}

std::vector<broker::NodeDefinition> Outages::ended_nodes(const broker::Catalog& catalog, NodeId partner, Instant now) {
  std::vector<broker::NodeDefinition> gone;
  std::erase_if(replacements_, [&](const auto& entry) { return catalog.node(entry.first) == nullptr; });
  std::erase_if(refusals_, [&](const auto& entry) { return catalog.node(entry.first) == nullptr; });
  for (auto& [node, refusal] : refusals_) refusal.has_lasted = now >= refusal.since + refused_for_ms_;
  // One of two nodes can mark its unresponsive peer as down only after most of the wait limit, so that time counts too.
  const auto is_absent = [&](const broker::NodeDefinition& node) {
    return node.may_return || (node.id == partner && catalog.peer(partner).is_missing());
  };
  std::erase_if(down_since_, [&](const auto& entry) {
    const broker::NodeDefinition* node = catalog.node(entry.first);
    return node == nullptr || !is_absent(*node);
  });
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!is_absent(node)) return;
    const Instant since = down_since_.try_emplace(node.id, now).first->second;
    if (node.may_return && (is_replaced(node) || now >= since + ended_after_ms_)) gone.push_back(node);
  });
  return gone;
}

void Outages::set_quorum(bool there, Instant now) {
  if (has_quorum_ && !there) quorum_lost_at_ = now;
  has_quorum_ = there;
}

}  // namespace warren::cluster
