// Decides whether the process of an unreachable node has ended, and tracks how long the quorum has been lost.
//
// An ended process must be told apart from one that is only cut off. The latter keeps its clients, which rely on their
// exclusive and transient queues and would not learn that these were deleted.
//
// A process has ended if it announced its shutdown, if a new process of the same node has connected, or after
// net_ticktime. A port that refuses connections suggests it, but a firewall or a restarting proxy looks the same. So a
// refusal permits only steps that lose nothing, and any sign of life cancels it (decision 33).
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::cluster {

class Outages {
 public:
  // The longest time that the cluster needs to decide how to continue after a failure. After a loss of quorum, every
  // definition change waits this long before it fails, even if the missing processes are known to have ended.
  static constexpr Instant kQuorumGrace_ms = 2000;

  // A process counts as ended when it has been down for `ended_after_ms` (net_ticktime). A port that has refused
  // connections for `refused_for_ms` counts as refusing persistently. `wait_limit_ms` is how long clients wait for a
  // process that is merely unresponsive.
  Outages(Instant ended_after_ms, Instant refused_for_ms, Instant wait_limit_ms)
      : ended_after_ms_(ended_after_ms), refused_for_ms_(refused_for_ms), wait_limit_ms_(wait_limit_ms) {}

  Instant ended_after_ms() const { return ended_after_ms_; }
  Instant wait_limit_ms() const { return wait_limit_ms_; }

  // Records that the connection to the given process was closed, and that its port refused the attempt to reconnect.
  void on_port_refused(NodeId node, std::uint64_t incarnation, Instant now);
  // Records that some process of the node is running, which cancels an earlier connection refusal.
  void on_sign_of_life(NodeId node) { refusals_.erase(node); }
  // Records that the node's process `incarnation` has connected. `listed`: the node's incarnation in the catalog, or
  // zero.
  void on_connected(NodeId node, std::uint64_t incarnation, std::uint64_t listed, Instant now);
  // When the node's port began to refuse connections; kNever if no refusal is known.
  Instant refused_since(NodeId node) const;
  // Whether the process that the catalog lists for the node was replaced, or its port refuses connections. Use it only
  // for decisions that are harmless if the process is still running.
  bool seems_ended(const broker::NodeDefinition& node) const;
  // is_ending(): whether the node's process seems to have ended, so that its transient queues will probably be deleted.
  // seems_gone(): whether the node is down, and its port has refused connections for a while.
  bool is_ending(const broker::NodeDefinition& node, Instant now) const;
  bool seems_gone(const broker::NodeDefinition& node) const;
  // Whether the node runs no process at all, judging by its port having refused connections for long enough.
  bool is_stopped(NodeId node) const;
  // Returns the command that marks the node as down. An unreachable process may still run, so its exclusive and
  // transient queues stay until it is known to have ended.
  broker::NodeDown down_command(const broker::NodeDefinition& node) const {
    return {node.id, node.incarnation, false, !is_replaced(node)};
  }
  // Whether a new process of the node connected at least kQuorumGrace_ms ago, so that the catalog should list it by
  // now.
  bool was_replaced_long_ago(const broker::NodeDefinition& node, Instant now) const;
  // Returns the down nodes that the catalog still marks as `may_return`, but whose processes now count as ended. Call
  // it periodically, because it also updates which connection refusals have lasted long enough. `partner` is the other
  // node of a two-node cluster, or none.
  std::vector<broker::NodeDefinition> ended_nodes(const broker::Catalog& catalog, NodeId partner, Instant now);

  // Records whether a majority of the voters and a disc member are reachable.
  void set_quorum(bool there, Instant now);
  // Whether the quorum was lost so recently that it may still return.
  bool is_loss_recent(Instant now) const { return now < quorum_lost_at_ + kQuorumGrace_ms; }

 private:
  // Records that a different process of the node has connected than the one that the catalog lists.
  struct Replacement {
    std::uint64_t incarnation = 0;  // the incarnation of the replaced process
    Instant since = 0;
  };
  struct Refusal {
    std::uint64_t incarnation = 0;
    Instant since = 0;
    bool has_lasted = false;  // the refusal has persisted for `refused_for_ms_`
  };

  bool is_replaced(const broker::NodeDefinition& node) const;
  // Returns the node's connection refusal if it concerns the process that the catalog lists; otherwise null.
  const Refusal* refusal_of(const broker::NodeDefinition& node) const;

  Instant ended_after_ms_;
  Instant refused_for_ms_;
  Instant wait_limit_ms_;
  // The nodes whose process was replaced; an entry is erased if the listed process reconnects.
  std::map<NodeId, Replacement> replacements_;
  // The nodes whose port refuses connections; an entry is erased at any sign of life.
  std::map<NodeId, Refusal> refusals_;
  std::map<NodeId, Instant> down_since_;       // when this node first saw each `may_return` node as down
  Instant quorum_lost_at_ = -kQuorumGrace_ms;  // when the quorum was last lost
  bool has_quorum_ = true;
};

}  // namespace warren::cluster
