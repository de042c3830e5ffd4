// Tracks how long each node has been in its current state. The catalog stores no timestamps, and the planner must not
// react to short-lived changes. Every node tracks this, so that a new leader knows as much as the previous one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/placement/layout.hpp"
#include "cluster/placement/settings.hpp"

namespace warren::cluster {

class NodeWatch {
 public:
  explicit NodeWatch(const PlacementSettings& settings) : settings_(settings) {}

  // Records the current state of all nodes, and returns whether any has changed since the last call. `own`: the status
  // of this node.
  bool observe(const ClusterView& view, const NodeStatus& own, Instant now);
  // Keeps new replicas off the node for a while. Call it when incoming replicas have filled the node's disk, which
  // would otherwise fill up again at once.
  void avoid(NodeId node, Instant now);

  // Records that a replica of this size was copied to the node. The size is subtracted from the node's reported free
  // space until the node has had time to measure its disk again.
  void on_arrived(NodeId node, std::uint64_t bytes, Instant now);

  // Returns what the planner should do now, based on operators' requests in the catalog and on the settings.
  LayoutRequest request(const broker::Catalog& catalog, Instant now) const;
  // The next time at which the result of request() changes only because a waiting period ends; kNever if there is none.
  Instant next_change(Instant now) const;

  // Requires: observe() has seen the node.
  bool has_disk_alarm(NodeId node) const;
  // Whether the node has divergent messages (from a split brain) left to republish. Requires: observe() has seen it.
  bool is_replaying(NodeId node) const { return nodes_.at(node).state.is_replaying; }

 private:
  struct State {
    bool runs = false;  // the node is running and reachable
    bool is_healthy = false;
    bool is_draining = false;
    bool is_decommissioning = false;
    bool is_replaying = false;
    std::uint8_t alarms = 0;  // a set of broker::session::Alarm
    std::uint64_t incarnation = 0;
    std::string version = {};
    friend bool operator==(const State&, const State&) = default;
  };
  struct Watched {
    State state;
    Instant since = 0;
    Instant avoided_until = 0;
    SpaceStatus space = {};
    // The size of the replicas recently copied to the node. It is subtracted from the free space until `measured_at`.
    std::uint64_t arrived_bytes = 0;
    Instant measured_at = 0;
  };

  bool is_lost(const Watched& node, Instant now) const;
  // Whether the cluster is in the middle of an upgrade, or short of memory or disk space. Automatic moves are suspended
  // then, because copying queues would add load.
  bool is_strained() const;
  // Whether the node has been down or unhealthy only briefly, so that the planner still expects it to take its share of
  // queues again.
  bool is_awaited(const Watched& node, Instant now) const;

  PlacementSettings settings_;
  std::map<NodeId, Watched> nodes_;  // the state of every node except witnesses
};

}  // namespace warren::cluster
