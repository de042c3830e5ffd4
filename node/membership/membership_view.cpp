#include "node/membership/membership_view.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "node/settings/cluster_settings.hpp"
#include "node/status/alarm_text.hpp"

namespace warren::node {

bool MembershipView::is_app_running() const {
  const broker::NodeDefinition* self = catalog_.node(self_.self);
  return !controller_.refuses_clients() && self != nullptr && self->running && self->incarnation == self_.incarnation;
}

bool MembershipView::is_only_disc_node() const {
  bool others = false;
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    others |= node.id != self_.self && node.kind == broker::NodeKind::disc;
  });
  // The catalog does not list a node that was removed or has just joined.
  const bool is_listed = catalog_.node(self_.self) != nullptr;
  return is_clustered() && is_listed && self_.kind == broker::NodeKind::disc && !others;
}

bool MembershipView::is_up_to_date() const {
  return is_app_running() && controller_.status().leader && controller_.is_majority_reachable();
}

const broker::NodeDefinition* MembershipView::find_running_peer() const {
  const broker::NodeDefinition* peer = nullptr;
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id != self_.self && node.running && !controller_.detector().is_unreachable(node.id)) peer = &node;
  });
  return peer;
}

std::vector<NodeId> MembershipView::unreachable_peers() const {
  std::vector<NodeId> nodes;
  for (const broker::NodeDefinition& peer : controller_.peers())
    if (controller_.detector().is_unreachable(peer.id)) nodes.push_back(peer.id);
  return nodes;
}

manage::JsonList MembershipView::durable_queues_of(NodeId node) const {
  manage::JsonList queues;
  catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog_.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (queue.owner != node || !queue.survives_restart()) return;
      manage::JsonMap map;
      map["vhost"] = vhost.name;
      map["name"] = queue.name;
      queues.emplace_back(std::move(map));
    });
  });
  return queues;
}

std::string MembershipView::no_majority() const {
  if (controller_.is_majority_reachable()) return {};
  const std::vector<broker::NodeDefinition> others = controller_.peers();
  std::string missing;
  std::size_t reachable = 1;
  for (const broker::NodeDefinition& peer : others)
    if (!controller_.detector().is_unreachable(peer.id))
      ++reachable;
    else
      missing += (missing.empty() ? "" : ", ") + peer.name;
  // The controller has not admitted this node yet.
  if (missing.empty()) return {};
  return fmt::format("{} of its {} nodes can be reached; missing: {}", reachable, others.size() + 1, missing);
}

std::string MembershipView::waits_for() const {
  if (is_app_running() || !controller_.serves()) return {};
  if (const std::string missing = no_majority(); !missing.empty()) return "a majority of its cluster: " + missing;
  if (controller_.is_paused()) return "all nodes to reach each other again (cluster_partition_handling)";
  if (!controller_.view().has_live_disc_member()) return "a disc node of its cluster";
  return controller_.status().leader ? "its cluster to admit it" : "its cluster to elect a leader";
}

manage::ClusterStatus MembershipView::status(bool lost_majority) const {
  manage::ClusterStatus status;
  status.cluster_name = catalog_.cluster_name();
  status.node = self_.name;
  if (const broker::NodeDefinition* leader = catalog_.node(controller_.status().leader)) status.leader = leader->name;
  status.waits_for = waits_for();
  status.no_majority = no_majority();
  const PartitionMode mode = controller_.view().handling.mode;
  status.pauses_minority = mode == PartitionMode::pause_minority || mode == PartitionMode::pause_if_all_down;
  const std::vector<NodeId> missing = lost_majority ? unreachable_peers() : std::vector<NodeId>{};
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    manage::MemberStatus member = status_of(node);
    if (std::ranges::find(missing, node.id) != missing.end()) member.running = false;
    status.members.push_back(std::move(member));
  });
  return status;
}

manage::MemberStatus MembershipView::status_of(const broker::NodeDefinition& node) const {
  manage::MemberStatus member;
  member.name = node.name;
  member.kind = node_kind_text(node.kind);
  member.running = node.id == self_.self ? is_app_running() : node.running;
  member.draining = node.draining;
  if (const NodeStatus* state = controller_.status_of(node.id)) {
    member.version = state->version;
    member.feature_level = state->feature_level;
    member.alarms = alarm_names(state->alarms);
    for (const ListenerInfo& listener : state->listeners)
      member.listeners.push_back({listener.interface, listener.port, listener.protocol, listener.purpose});
  }
  const cluster::FailureDetector& detector = controller_.detector();
  member.is_reachable = node.id == self_.self || !detector.is_unreachable(node.id);
  catalog_.for_each_node([&](const broker::NodeDefinition& other) {
    if (!member.is_reachable || other.id == node.id) return;
    const bool is_silent = node.id == self_.self
                               ? detector.is_unreachable(other.id)
                               : detector.reachability(node.id, other.id) == cluster::Reachability::unreachable;
    if (!is_silent) member.reaches.push_back(other.name);
  });
  if (node.running) member.cannot_see = unseen_by(node);
  return member;
}

// Running nodes that the running node cannot reach, or that are in another partition.
std::vector<std::string> MembershipView::unseen_by(const broker::NodeDefinition& node) const {
  std::vector<std::string> names;
  catalog_.for_each_node([&](const broker::NodeDefinition& other) {
    if (other.id == node.id || !other.running) return;
    const bool unseen = node.id == self_.self ? controller_.detector().is_unreachable(other.id)
                                              : controller_.detector().reachability(node.id, other.id) ==
                                                    cluster::Reachability::unreachable;
    if (unseen) names.push_back(other.name);
  });
  for (const NodeId unreached : controller_.partitioned_from(node.id))
    if (const broker::NodeDefinition* other = catalog_.node(unreached);
        other != nullptr && std::ranges::find(names, other->name) == names.end())
      names.push_back(other->name);
  return names;
}

}  // namespace warren::node
