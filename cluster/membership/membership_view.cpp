#include "cluster/membership/membership_view.hpp"

#include <fmt/core.h>

namespace warren::cluster {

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

std::vector<QueueName> MembershipView::durable_queues_of(NodeId node) const {
  std::vector<QueueName> queues;
  catalog_.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog_.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (queue.owner == node && queue.survives_restart()) queues.push_back({vhost.name, queue.name});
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

}  // namespace warren::cluster
