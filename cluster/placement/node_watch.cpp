#include "cluster/placement/node_watch.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "broker/session/context.hpp"

namespace warren::cluster {

bool NodeWatch::observe(const ClusterView& view, const NodeStatus& own, Instant now) {
  bool has_changed =
      std::erase_if(nodes_, [&](const auto& one) { return view.catalog.node(one.first) == nullptr; }) != 0;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.kind == broker::NodeKind::witness) return;
    State state{.runs = node.running && view.reaches(node.id), .is_decommissioning = node.decommissioning};
    const NodeStatus* status = node.id == view.identity.self ? &own : view.peer_statuses.find(node.id);
    state.is_replaying = status != nullptr && status->is_replaying;
    // The time since a node is down must not begin again when this node learns something else about it.
    if (state.runs) {
      state.is_healthy = node.health == broker::NodeHealth::healthy;
      state.is_draining = node.draining;
      state.incarnation = node.incarnation;
      state.alarms = status == nullptr ? 0 : status->alarms & broker::session::kBlockingAlarms;
      if (status != nullptr) state.version = status->version;
    }
    const auto [watched, is_new] = nodes_.try_emplace(node.id);
    if (status != nullptr) watched->second.space = status->space;
    if (!is_new && watched->second.state == state) return;
    watched->second.state = std::move(state);
    watched->second.since = now;
    has_changed = true;
  });
  return has_changed;
}

void NodeWatch::avoid(NodeId node, Instant now) { nodes_.at(node).avoided_until = now + settings_.replace_after_ms; }

void NodeWatch::on_arrived(NodeId node, std::uint64_t bytes, Instant now) {
  // A node measures its disk every second.
  constexpr Instant kMeasuredAfter_ms = 2500;
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return;
  Watched& watched = found->second;
  watched.arrived_bytes = bytes + (now < watched.measured_at ? watched.arrived_bytes : 0);
  watched.measured_at = now + kMeasuredAfter_ms;
}

bool NodeWatch::has_disk_alarm(NodeId node) const {
  return (nodes_.at(node).state.alarms & broker::session::kDiskAlarm) != 0;
}

bool NodeWatch::is_lost(const Watched& node, Instant now) const {
  return !node.state.runs && now - node.since >= settings_.replace_after_ms;
}

bool NodeWatch::is_awaited(const Watched& node, Instant now) const {
  return !node.state.is_healthy && !node.state.is_decommissioning && now - node.since < settings_.replace_after_ms;
}

bool NodeWatch::is_strained() const {
  std::set<std::string_view> versions;
  for (const auto& [id, node] : nodes_) {
    if (node.state.alarms != 0) return true;
    if (!node.state.version.empty()) versions.insert(node.state.version);
  }
  return versions.size() > 1;
}

LayoutRequest NodeWatch::request(const broker::Catalog& catalog, Instant now) const {
  const broker::RebalanceDefinition& rebalance = catalog.rebalance();
  const bool is_asked = rebalance.is_running() || std::ranges::any_of(nodes_, [](const auto& one) {
                          return one.second.state.is_decommissioning;
                        });
  const bool is_automatic = settings_.is_automatic && !is_strained();
  LayoutRequest request{.target_group_size = settings_.target_group_size, .restores_members = is_automatic};
  bool is_any_away = false;
  bool must_rebalance_wait = false;
  for (const auto& [id, node] : nodes_) {
    const Instant unchanged_ms = now - node.since;
    if (!node.state.runs) request.unreachable.push_back(id);
    if (node.space.is_measured) {
      std::uint64_t& room_bytes = (request.space[id] = node.space).room_bytes;
      if (now < node.measured_at) room_bytes -= std::min(room_bytes, node.arrived_bytes);
    }
    if (node.state.alarms != 0 || now < node.avoided_until ||
        (!is_asked && unchanged_ms < settings_.trigger_interval_ms))
      request.without_new_replicas.push_back(id);
    if (node.state.alarms != 0 || (!rebalance.is_running() && unchanged_ms < settings_.owners_after_ms()))
      request.without_new_owners.push_back(id);
    if (is_automatic && settings_.replaces_members && is_lost(node, now)) request.lost.push_back(id);
    is_any_away |= is_awaited(node, now) || node.state.is_draining || node.state.is_decommissioning;
    must_rebalance_wait |= is_awaited(node, now) && contains(rebalance.nodes, id);
  }
  // Shares that are made even without a node become uneven when it returns.
  if (rebalance.is_running() && !must_rebalance_wait) {
    request.rebalance = rebalance.scope;
    request.large_queues = rebalance.large_queues;
  } else if (!rebalance.is_running() && is_automatic && !is_any_away) {
    request.evens_owners = true;
    if (settings_.rebalances) request.rebalance.emplace();
  }
  return request;
}

Instant NodeWatch::next_change(Instant now) const {
  Instant next = kNever;
  for (const auto& [id, node] : nodes_)
    for (const Instant time : {node.since + settings_.trigger_interval_ms, node.since + settings_.owners_after_ms(),
                               node.since + settings_.replace_after_ms, node.avoided_until})
      if (time > now) next = std::min(next, time);
  return next;
}

}  // namespace warren::cluster
