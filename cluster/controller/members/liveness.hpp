// Tracks which nodes are running: feeds the failure detector, and turns its findings into proposals that mark nodes as
// down (docs/internals/failover.md, steps 1 and 2). Also stores the status that each node sends with its heartbeats.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/catalog/peer_state.hpp"
#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/controller/members/outages.hpp"
#include "cluster/controller/status/peer_statuses.hpp"

namespace warren::cluster {

// The connection to a peer's process was closed and its port refuses new connections, which suggests that the process
// has ended (see Outages).
struct ProcessRefuses {
  NodeId node;
  // The peer's process; zero if no process of that node has connected since this process started.
  std::uint64_t incarnation = 0;
};
// A peer's process has connected. If its incarnation differs from the one in the catalog, that proves that the listed
// process has ended. After a power failure there is no other proof, because no connection was closed.
struct ProcessConnected {
  NodeId node;
  std::uint64_t incarnation = 0;
};
// A message has arrived from another node.
struct SignOfLife {
  NodeId node;
};

// Tracks which peers are running. A failing peer passes three stages, each with stronger evidence and harsher effects:
// - unreachable: this node receives nothing from it (FailureDetector). The next message undoes that.
// - down: a majority agrees, and the leader has committed it. Its mirrored queues get other owners. The process may
//   still run, so its transient and exclusive queues are kept (`may_return`), and clients wait for its other queues.
// - ended: the process is known or assumed to be gone (Outages). A second NodeDown deletes those queues.
//
// Every node tracks these stages, so that a new leader can continue at once; only the leader proposes.
class Liveness {
 public:
  Liveness(NodeId self, const ControllerSettings& settings, Instant now)
      : self_(self),
        detector_(self, settings.detector, now),
        outages_(settings.ended_after_ms, settings.detector.failed_after_ms(), settings.wait_limit_ms),
        own_status_(settings.status) {}

  void step(const DetectorInput& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(Received<Heartbeat> heartbeat, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<KeepAlive>& input, const ClusterView&, Instant, StepEffects&) {
    peer_statuses_.on_disk_status(input.from, input.message.disk);
  }
  void step(const SignOfLife& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ProcessRefuses& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ProcessConnected& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Tells the other nodes at once that this node is shutting down, so that nodes that stop together do not rely on each
  // other.
  void step(const ProcessStops& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Re-evaluates whether a quorum is reachable. On the leader, also proposes NodeDown for processes that have ended.
  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const GroupChanged&, const ClusterView& view, Instant now, StepEffects& effects) {
    update_quorum(view, now, effects);
  }
  void step(const NodesChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced&, const ClusterView&, Instant, StepEffects&) { is_disc_alive_ = false; }
  Instant deadline() const { return deadline_; }

  // The setters below update this node's status, which the next heartbeat sends to the peers.
  void set_alarms(std::uint8_t alarms) { own_status_.alarms = alarms; }
  void set_replaying(bool on) { own_status_.is_replaying = on; }
  void set_space(SpaceStatus space) { own_status_.space = std::move(space); }
  void set_disk_status(DiskStatus disk) { own_status_.disk = disk; }
  void set_listeners(std::vector<ListenerInfo> listeners) {
    listeners.resize(std::min(listeners.size(), kListenersMax));  // peers cannot decode a longer list
    own_status_.listeners = std::move(listeners);
  }
  void set_connections(broker::session::ClientTotals counts) { own_status_.connections = std::move(counts); }

  const FailureDetector& detector() const { return detector_; }
  const NodeStatus& own_status() const { return own_status_; }
  const Outages& outages() const { return outages_; }
  const PeerStatuses& peer_statuses() const { return peer_statuses_; }
  bool is_disc_alive() const { return is_disc_alive_; }
  // Returns the time until which clients may have been unable to declare queues because no disc node was alive. It
  // includes time to reconnect. The result is kNever while no disc node is alive, and 0 if none was ever missed.
  Instant declarations_impossible_until() const {
    constexpr Instant kReconnect_ms = 5000;
    if (!disc_node_missed_at_) return 0;
    return is_disc_alive_ ? *disc_node_missed_at_ + kReconnect_ms : kNever;
  }
  // Returns the peers that this node cannot use at present. The node decides this locally, so that no client waits
  // forever for a commit that needs a majority. A restarted peer counts as absent until the catalog lists its new
  // process.
  broker::PeerStates peer_states(const broker::Catalog& catalog, Instant now) const;
  // The last status of a node; null if it is not running or not reachable.
  const NodeStatus* status_of(NodeId node, const broker::Catalog& catalog) const;
  // Union of the alarms of all other running nodes.
  std::uint8_t peer_alarms(const broker::Catalog& catalog) const;
  // The running nodes that have raised the disk failure alarm, including this node.
  std::vector<NodeId> failed_disks(const broker::Catalog& catalog) const;
  broker::session::ClientTotals peer_connections(const broker::Catalog& catalog) const;

 private:
  void report(const DetectorEffects& found, const ClusterView& view, Instant now, StepEffects& effects);
  void update_quorum(const ClusterView& view, Instant now, StepEffects& effects);
  void find_out_of_step(const ClusterView& view, Instant now);
  void find_lost_peers(const ClusterView& view, Instant now);
  void review_refusals(const ClusterView& view, Instant now);
  // Returns the peer's state as this node observes it. Requires: the node is running, or may return.
  broker::PeerState::Observed observe(const broker::NodeDefinition& node, Instant now) const;

  NodeId self_;
  FailureDetector detector_;
  Instant deadline_ = kNever;
  Outages outages_;
  PeerStatuses peer_statuses_;
  NodeStatus own_status_;
  std::map<NodeId, Instant> unreachable_since_;
  // The peers that cannot answer until the cluster commits again, even if they are reachable, and since when.
  std::map<NodeId, Instant> out_of_step_since_;
  // Since when each peer has been down, unreachable or in `out_of_step_since_`.
  std::map<NodeId, Instant> absent_since_;
  // For each node whose process seems to have ended: the time since which no majority has been in prospect that could
  // mark the node as down.
  std::map<NodeId, Instant> replaceable_since_;
  std::set<NodeId> excluded_;     // down nodes that a forced recovery has left out of the Raft group
  Instant nodes_changed_at_ = 0;  // when the catalog last changed a node's state, for example during a failover
  std::optional<Instant> disc_node_missed_at_;  // when this ram node or witness last found no disc node alive
  bool is_disc_alive_ = false;                  // whether a disc voter is alive, as last reported to Raft
  bool has_logged_disc_loss_ = false;
};

}  // namespace warren::cluster
