#include "cluster/controller/cluster_shape.hpp"

#include <algorithm>
#include <cstddef>

#include "cluster/netsplit/pause_rule.hpp"

namespace warren::cluster {
namespace {

using broker::NodeKind;

template <class Counts>
bool are_majority(const std::vector<ShapeNode>& nodes, const Counts& counts) {
  const auto counted = std::ranges::count_if(nodes, [&](const ShapeNode& one) { return one.is_voter && counts(one); });
  return 2 * counted > std::ranges::count(nodes, true, &ShapeNode::is_voter);
}

bool is_told_to_pause(const ClusterShape& shape, const ShapeNode& self) {
  std::vector<MemberView> members;
  for (const ShapeNode& one : shape.nodes)
    if (one.id == self.id || !one.has_resigned) members.push_back({one.id, one.name, one.is_reachable});
  return lacks_required_members(shape.handling, members);
}

// Definitions need a disc node, so the only one of a pair has them all, even if it has just started. Any other node has
// them all only while every commit needs its vote.
bool has_every_definition(const ClusterShape& pair, const ShapeNode& self) {
  const auto is_other_disc_node = [&](const ShapeNode& one) { return one.id != self.id && one.kind == NodeKind::disc; };
  if (self.kind == NodeKind::disc && std::ranges::none_of(pair.nodes, is_other_disc_node)) return !self.is_from_backup;
  return !self.is_starting && self.is_voter;
}

}  // namespace

NodeId find_partner(const broker::ReplicatedCatalog& catalog, NodeId self, const raft::Configuration& group) {
  NodeId partner;
  bool has_third = false;
  const auto count = [&](NodeId node) {
    if (node == self || node == partner) return;
    has_third |= static_cast<bool>(partner);
    partner = node;
  };
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.incarnation != 0) count(node.id);
  });
  for (const raft::Member& member : group.members()) count(member.id);
  return has_third ? NodeId() : partner;
}

ClusterShape ClusterShape::without(NodeId failed) const {
  ClusterShape next = *this;
  for (ShapeNode& one : next.nodes) one.is_reachable &= one.id != failed;
  return next;
}

Outlook ClusterShape::outlook(NodeId node) const {
  const ShapeNode& self = *std::ranges::find(nodes, node, &ShapeNode::id);
  if (is_told_to_pause(*this, self)) return self.is_starting ? Outlook::waits : Outlook::pauses;
  if (are_majority(nodes, [](const ShapeNode& one) { return one.is_reachable; })) {
    const bool has_disc_node = std::ranges::any_of(
        nodes, [](const ShapeNode& one) { return one.is_voter && one.is_reachable && one.kind == NodeKind::disc; });
    return has_disc_node ? Outlook::continues : Outlook::without_disc_node;
  }
  const auto is_reachable_peer = [&](const ShapeNode& one) { return one.id != node && one.is_reachable; };
  if (!is_pair || self.kind == NodeKind::witness || handling.mode == NetsplitMode::pause_minority ||
      std::ranges::any_of(nodes, is_reachable_peer) || !has_every_definition(*this, self))
    return Outlook::waits;
  return self.kind == NodeKind::disc ? Outlook::disc_node_alone : Outlook::ram_node_alone;
}

Outlook ClusterShape::best_outlook() const {
  Outlook best = Outlook::waits;
  for (const ShapeNode& one : nodes)
    if (one.is_reachable && one.kind != NodeKind::witness) best = std::min(best, outlook(one.id));
  return best;
}

bool ClusterShape::needs_for_majority(NodeId node) const {
  const auto stays = [&](const ShapeNode& one) { return one.id != node && one.is_reachable && one.is_running; };
  return nodes.size() > 1 && !is_pair && !are_majority(nodes, stays);
}

}  // namespace warren::cluster
