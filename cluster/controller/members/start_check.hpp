// Lets the node that was the last to stop ask its peers before it serves alone (decision 54).
//
// That node is the only voter, so it would elect itself at once. But its disk may be an old snapshot, from a time when
// it was the only voter, and the cluster may have continued since. It would then serve old messages, reuse log indexes,
// and disturb the leader of the other nodes.
#pragma once

#include <set>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/controller_inputs.hpp"
#include "cluster/controller/status/node_status.hpp"

namespace warren::cluster {

// The status that a peer has reported in a heartbeat.
struct StatusReceived {
  NodeId from;
  const NodeStatus& status;
};

// Checks whether this node's log is outdated before the node serves alone. The check runs from the start of the process
// for as long as this node is the only voter. It compares the first status of each peer with this node's log:
//
//   no peer is ahead, or none has answered in time    the node elects itself
//   a peer is ahead, and the node has not led yet     it follows the other nodes, like any node that was away
//   a peer is ahead, but the node has already led     its log has diverged, and the process exits with advice
class StartCheck {
 public:
  // How long the node waits for a peer that neither answers nor refuses connections, unless the wait limit is shorter.
  static constexpr Instant kAnswerWithin_ms = 10'000;

  // Starts the check. Must be the first input, before Raft's first tick.
  void step(const ProcessStarts& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const StatusReceived& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Update& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const LogReplaced&, const ClusterView&, Instant, StepEffects& effects) { end(effects); }

  // Whether the peer's log has not been compared yet. Raft must send the peer nothing, because the peer would follow
  // even an outdated leader.
  bool is_unchecked(NodeId peer) const { return unchecked_.contains(peer); }
  // holds_elections(): whether this node must not start an election. is_outdated(): whether the reason is that a peer's
  // log is ahead of this node's log.
  bool holds_elections() const { return holds_elections_; }
  bool is_outdated() const { return is_outdated_; }

 private:
  bool is_ahead(const NodeStatus& peer, const ClusterView& view) const;
  void release_elections(StepEffects& effects);
  void end(StepEffects& effects);

  std::set<NodeId> unchecked_;
  raft::LogId last_at_start_;
  raft::Term first_own_term_ = 0;  // the first term in which this process has led; zero: none
  Instant waits_until_ = 0;
  bool is_running_ = false;
  bool holds_elections_ = false;
  bool is_outdated_ = false;
};

}  // namespace warren::cluster
