#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <algorithm>
#include <cstddef>

namespace warren::cluster {

std::string ClusterView::name_of(NodeId node) const {
  const broker::NodeDefinition* known = catalog.node(node);
  return known == nullptr ? std::to_string(node.value) : known->name;
}

bool ClusterView::reaches(NodeId node) const { return node == identity.self || !detector.is_unreachable(node); }

bool ClusterView::is_stopping(NodeId node) const {
  if (node == identity.self) return is_shutting_down;
  const NodeStatus* status = peer_statuses.find(node);
  return status != nullptr && status->is_stopping;
}

bool ClusterView::may_stop_together() const {
  constexpr std::size_t kDiscVotersMin = 3;
  std::size_t disc_voters = 0;
  for (const raft::Member& member : raft.configuration.members()) {
    if (member.voter && !catalog.node_running(member.id)) return false;
    disc_voters += member.voter && member.kind == kDiscMember;
  }
  return disc_voters >= kDiscVotersMin;
}

bool ClusterView::stops_together() const {
  const auto stays = [this](const raft::Member& member) { return member.voter && !is_stopping(member.id); };
  return is_shutting_down && may_stop_together() && std::ranges::none_of(raft.configuration.members(), stays);
}

bool ClusterView::has_live_disc_member() const {
  return std::ranges::any_of(raft.configuration.members(), [this](const raft::Member& member) {
    // A peer that has announced its stop may end at any moment, and its disk would lack the next definition.
    const bool ends = member.id != identity.self && is_stopping(member.id) && !catalog.node_running(member.id);
    return member.kind == kDiscMember && member.voter && reaches(member.id) && !ends;
  });
}

bool ClusterView::is_majority_reachable() const {
  const auto reachable = std::ranges::count_if(
      raft.configuration.members(), [this](const raft::Member& member) { return member.voter && reaches(member.id); });
  return static_cast<std::size_t>(reachable) >= raft.configuration.majority();
}

bool ClusterView::awaits(NodeId node) const {
  return !reaches(node) && catalog.node_available(node) && !outages.seems_ended(*catalog.node(node)) &&
         !is_stopping(node);
}

bool ClusterView::may_regain_quorum() const {
  std::size_t voters = 0;
  bool has_disc_member = has_live_disc_member();
  for (const raft::Member& member : raft.configuration.members()) {
    if (!member.voter) continue;
    if (reaches(member.id) || awaits(member.id)) ++voters;
    has_disc_member |= member.kind == kDiscMember && awaits(member.id);
  }
  return has_disc_member && voters >= raft.configuration.majority();
}

ClusterShape ClusterView::shape() const {
  const raft::Configuration& group = raft.configuration;
  ClusterShape shape{handling, {}, static_cast<bool>(partner())};
  shape.nodes.push_back({.id = identity.self,
                         .name = identity.name,
                         .kind = identity.kind,
                         .is_voter = group.is_voter(identity.self, raft.member_id),
                         .has_resigned = group.has_resigned(identity.self),
                         .is_running = catalog.node_running(identity.self),
                         .is_starting = !has_registered(),
                         .is_from_backup = identity.is_restored && !has_registered()});
  const auto add_peer = [&](NodeId node, broker::NodeKind kind, bool has_started) {
    if (node == identity.self) return;
    const raft::Member* member = group.find(node);
    shape.nodes.push_back({.id = node,
                           .name = name_of(node),
                           .kind = kind,
                           .is_voter = member != nullptr && member->voter,
                           .has_resigned = group.has_resigned(node),
                           .is_reachable = reaches(node) && (has_started || member != nullptr),
                           .is_running = catalog.node_running(node)});
  };
  catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { add_peer(node.id, node.kind, node.incarnation != 0); });
  for (const raft::Member& member : group.members())
    if (catalog.node(member.id) == nullptr) add_peer(member.id, static_cast<broker::NodeKind>(member.kind), true);
  return shape;
}

broker::ClusterMode ClusterView::cluster_mode() const {
  if (!is_majority_reachable()) return broker::ClusterMode::minority;
  if (const broker::NodeDefinition* other = is_only_voter() ? catalog.node(partner()) : nullptr;
      other != nullptr && !other->running)
    return broker::ClusterMode::pair_survivor;
  return is_disc_alive ? broker::ClusterMode::majority : broker::ClusterMode::no_disc_node;
}

bool ClusterView::allows(broker::Activity activity) const {
  return broker::ClusterState{cluster_mode(), is_disc_alive}.allows(activity, 0);
}

}  // namespace warren::cluster
