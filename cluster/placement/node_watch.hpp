// Remembers since when each node has been as it is. The catalog has no times, and the planner must not react to what
// lasts only a moment. Every node watches, so that a new leader knows as much as the former one.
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

  // Returns whether a node has changed since the last call. `own`: the status of this node.
  bool observe(const ClusterView& view, const NodeStatus& own, Instant now);
  // The node's disk has filled while it got copies. It gets none for a while, or it would fill again at once.
  void avoid(NodeId node, Instant now);

  // A copy of this size has arrived. It counts against the node's room until the node has surely measured that again.
  void on_arrived(NodeId node, std::uint64_t bytes, Instant now);

  // Returns what the planner shall do now, by the requests in the catalog and by the settings.
  LayoutRequest request(const broker::Catalog& catalog, Instant now) const;
  // The next time at which request() changes although no node does; kNever: none.
  Instant next_change(Instant now) const;

  // Whether the sizes of the queues that this node owns are known.
  bool reports_sizes(NodeId node) const { return nodes_.contains(node) && nodes_.at(node).space.is_measured; }
  // These two require that observe() has seen the node.
  bool has_disk_alarm(NodeId node) const;
  // Whether it has divergent messages that it has not republished yet.
  bool is_replaying(NodeId node) const { return nodes_.at(node).state.is_replaying; }

 private:
  struct State {
    bool runs = false;  // and is reachable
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
    std::uint64_t arrived_bytes = 0;  // see on_arrived(); they count until `measured_at`
    Instant measured_at = 0;
  };

  bool is_lost(const Watched& node, Instant now) const;
  // Whether the cluster is in the middle of an upgrade, or short of memory or disk space. Copying would add to that.
  bool is_strained() const;
  // Whether the node is away or sick, but is expected to take its share again.
  bool is_awaited(const Watched& node, Instant now) const;

  PlacementSettings settings_;
  std::map<NodeId, Watched> nodes_;  // without witnesses
};

}  // namespace warren::cluster
