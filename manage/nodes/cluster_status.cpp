#include "manage/nodes/cluster_status.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "cluster/controller/status/alarm_text.hpp"

namespace warren::manage {
namespace {

// Running nodes that the running node cannot reach.
std::vector<std::string> unseen_by(const cluster::MembershipView& view, const broker::NodeDefinition& node) {
  std::vector<std::string> names;
  view.catalog().for_each_node([&](const broker::NodeDefinition& other) {
    if (other.id == node.id || !other.running) return;
    const bool unseen = node.id == view.self().self ? view.controller().detector().is_unreachable(other.id)
                                                    : view.controller().detector().reachability(node.id, other.id) ==
                                                          cluster::Reachability::unreachable;
    if (unseen) names.push_back(other.name);
  });
  return names;
}

// A peer counts as reachable until a timeout has passed, also after this node's start. That needs evidence if the
// catalog says that the peer does not run, and nothing has come from it.
bool receives_heartbeats(const cluster::MembershipView& view, NodeId observer, const broker::NodeDefinition& node) {
  using enum cluster::Reachability;
  const cluster::FailureDetector& detector = view.controller().detector();
  const bool needs_evidence = !node.running && detector.reachability(view.self().self, node.id) != reachable;
  const cluster::Reachability known = detector.reachability(observer, node.id);
  return needs_evidence ? known == reachable : known != unreachable;
}

MemberStatus status_of(const cluster::MembershipView& view, const broker::NodeDefinition& node) {
  MemberStatus member;
  member.name = node.name;
  member.kind = cluster::node_kind_text(node.kind);
  member.running = node.id == view.self().self ? view.is_app_running() : node.running;
  member.draining = node.draining;
  member.health = health_of(&node);
  if (const cluster::NodeStatus* state = view.controller().status_of(node.id)) {
    member.version = state->version;
    member.alarms = cluster::alarm_names(state->alarms);
    member.sync_latency_us = state->disk.sync_us;
    for (const cluster::ListenerInfo& listener : state->listeners)
      member.listeners.push_back({listener.interface, listener.port, listener.protocol, listener.purpose});
  }
  member.is_reachable = receives_heartbeats(view, view.self().self, node);
  view.catalog().for_each_node([&](const broker::NodeDefinition& other) {
    if (member.is_reachable && other.id != node.id && receives_heartbeats(view, node.id, other))
      member.reaches.push_back(other.name);
  });
  member.is_awaited = view.controller().view().awaits(node.id);
  if (node.running) member.cannot_see = unseen_by(view, node);
  return member;
}

std::vector<std::string> outdated_members(const broker::Catalog& catalog) {
  FeatureLevel highest = 0;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { highest = std::max(highest, node.feature_level); });
  std::vector<std::string> names;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.feature_level < highest) names.push_back(node.name);
  });
  return names;
}

}  // namespace

std::string_view health_of(const broker::NodeDefinition* node) {
  static_assert(std::size(kHealthNames) == static_cast<std::size_t>(broker::NodeHealth::failed_disk) + 1);
  return node == nullptr || !node->running ? kHealthy : kHealthNames[static_cast<std::size_t>(node->health)];
}

ClusterStatus cluster_status(const cluster::MembershipView& view, bool lost_majority) {
  ClusterStatus status;
  status.node = view.self().name;
  if (const broker::NodeDefinition* leader = view.catalog().node(view.controller().status().leader))
    status.leader = leader->name;
  status.target_group_size = view.controller().placement_settings().target_group_size;
  status.restores_members = view.controller().placement_settings().is_automatic;
  status.feature_level = view.catalog().feature_level();
  status.outdated_members = outdated_members(view.catalog());
  status.cluster_mode = view.controller().cluster_mode();
  const cluster::ClusterShape shape = view.controller().view().shape();
  status.outlook = shape.outlook(view.self().self);
  status.is_needed_for_majority = shape.needs_for_majority(view.self().self);
  status.waits_for = view.waits_for();
  status.no_majority = view.no_majority();
  if (const broker::NodeDefinition* node = view.most_current_node()) status.most_current = node->name;
  const std::vector<NodeId> missing = lost_majority ? view.unreachable_peers() : std::vector<NodeId>{};
  view.catalog().for_each_node([&](const broker::NodeDefinition& node) {
    MemberStatus member = status_of(view, node);
    member.outlook_without = shape.without(node.id).best_outlook();
    // When its partner in a two-node cluster is no longer listed as running, scripts assume that this node works alone.
    // So, as in RabbitMQ, an unresponsive partner stays listed until this node considers it failed.
    const bool is_awaited_partner = member.is_awaited && continues_alone(status.outlook);
    if (contains(missing, node.id) && !is_awaited_partner) member.running = false;
    status.members.push_back(std::move(member));
  });
  return status;
}

}  // namespace warren::manage
