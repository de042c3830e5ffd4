#include "cluster/membership/membership_view.hpp"

#include <fmt/core.h>

#include <tuple>

namespace warren::cluster {
namespace {

// Names the missing voters if others have resigned: then a majority of the nodes is not enough.
std::string describe_resignations(const ClusterView& view) {
  std::string needed;
  std::string resigned;
  for (const raft::Member& member : view.raft.configuration.members()) {
    if (!member.has_resigned && (!member.voter || view.reaches(member.id))) continue;
    std::string& names = member.has_resigned ? resigned : needed;
    names += (names.empty() ? "" : ", ") + view.name_of(member.id);
  }
  if (needed.empty() || resigned.empty()) return {};
  return fmt::format("; {} must start first, because the cluster last ran without {}", needed, resigned);
}

}  // namespace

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
  return is_clustered() && is_listed && kind() == broker::NodeKind::disc && !others;
}

bool MembershipView::is_unused_founder() const {
  if (!self_.is_provisional || catalog_.counters().node != self_.self) return false;
  if (is_untouched_) return true;
  if (catalog_.queue_count() != 0 || has_last_config_values()) return false;
  std::size_t users = 0;
  std::size_t vhosts = 0;
  bool has_more = catalog_.binding_count() != 0;
  catalog_.for_each_user([&](const broker::UserDefinition&) { ++users; });
  catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (++vhosts > 1) return;
    catalog_.for_each_policy(vhost.id, [&](const broker::PolicyDefinition&) { has_more = true; });
    catalog_.for_each_exchange(vhost.id, [&](const broker::Exchange& exchange) {
      const std::string& name = exchange.definition.name;
      has_more |= !name.empty() && !name.starts_with("amq.");
    });
  });
  return users <= 1 && vhosts <= 1 && !has_more;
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

const broker::NodeDefinition* MembershipView::most_current_node() const {
  const ClusterView view = controller_.view();
  const broker::NodeDefinition* best = nullptr;
  std::tuple<bool, raft::LogId, bool> best_rank;
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    const bool is_self = node.id == self_.self;
    const NodeStatus* status = view.peer_statuses.find(node.id);
    if (is_self ? !view.has_definitions() : status == nullptr || view.detector.is_unreachable(node.id)) return;
    const raft::LogId last = is_self ? view.raft.last : status->last_log;
    const bool is_disc = node.kind == broker::NodeKind::disc;
    if (!is_disc && (node.kind != broker::NodeKind::ram || last == raft::LogId{})) return;
    const std::tuple rank(is_disc, last, is_self);
    if (best == nullptr || rank > best_rank) {
      best = &node;
      best_rank = rank;
    }
  });
  return best;
}

// The running nodes would follow the new generation, and drop whatever they know beyond it. An operator who wants that,
// for example to return to a backup, stops them first.
std::string MembershipView::force_boot_refusal() const {
  // The logs that are compared below are those of the last heartbeats, and a cluster that works is further on.
  const broker::NodeDefinition* serving = find_running_peer();
  if (serving != nullptr && kind() == broker::NodeKind::disc && controller_.status().leader &&
      controller_.is_majority_reachable() && !controller_.status().has_diverged)
    return fmt::format(
        "node {} is serving clients with a majority of the cluster: run start_app, or stop the other nodes first",
        serving->name);
  const broker::NodeDefinition* best = most_current_node();
  if (best != nullptr && best->id == self_.self) return {};
  if (best != nullptr && kind() == broker::NodeKind::disc)
    return fmt::format(
        "node {} is running and has changes that this node lacks: run force_boot there, or stop that node first",
        best->name);
  if (best == nullptr && kind() == broker::NodeKind::witness)
    return "this node is a witness: run force_boot on a disc node";
  if (best == nullptr)
    return "this node is not a disc node and has not received the definitions since it started: run force_boot on a "
           "disc node";
  if (best->kind == broker::NodeKind::disc)
    return fmt::format("this node is not a disc node, and disc node {} is running: run force_boot on a disc node",
                       best->name);
  return fmt::format("node {} is the most up-to-date ram node: run force_boot there", best->name);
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
  return fmt::format("{} of its {} nodes can be reached; missing: {}{}", reachable, others.size() + 1, missing,
                     describe_resignations(controller_.view()));
}

std::string MembershipView::waits_for() const {
  if (is_app_running() || !controller_.serves()) return {};
  if (const std::string missing = no_majority(); !missing.empty()) return "a majority of its cluster: " + missing;
  if (controller_.status().has_diverged)
    return "an operator to intervene: the cluster has lost committed changes that this node still holds";
  if (controller_.start_check().is_outdated())
    return "the other nodes, which have changes that it lacks; if they wait too, run force_boot on one of them";
  if (controller_.start_check().holds_elections())
    return "its peers to confirm that they have not continued without it";
  if (controller_.is_paused()) return "all nodes to reach each other again (cluster_partition_handling)";
  if (!controller_.view().has_live_disc_member()) return "a disc node of its cluster";
  if (controller_.status().leader) return "its cluster to admit it";
  // This node may have stopped before the voters changed.
  std::string missing;
  for (const NodeId node : unreachable_peers())
    missing += (missing.empty() ? "" : ", ") + controller_.view().name_of(node);
  if (missing.empty()) return "its cluster to elect a leader";
  return fmt::format("its cluster to elect a leader; if this persists, {} must start first", missing);
}

}  // namespace warren::cluster
