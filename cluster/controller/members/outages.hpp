// Decides whether the process of an unreachable node has ended, and tracks how long the quorum has been lost.
//
// The difference matters: a process that is only cut off keeps its clients, which rely on their exclusive and transient
// queues, and would not learn of their deletion.
//
// Only another process of the same node proves that a process has ended. A port that refuses connections suggests it,
// but a firewall or a restarting proxy looks the same. So a refusal is a guess: any sign of life ends it, and the
// process counts as ended only when the guess has stood for a while (decision 33).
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
  // The cluster needs at most this long to decide how it continues after a failure. Every change of definitions waits
  // that long for a lost quorum, also if the missing processes have ended.
  static constexpr Instant kQuorumGrace_ms = 2000;

  // A process counts as ended when it has been down for `ended_after_ms` (net_ticktime), or when its port has refused
  // connections for `refused_for_ms`. `wait_limit_ms`: how long clients wait for a process that is only silent.
  Outages(Instant ended_after_ms, Instant refused_for_ms, Instant wait_limit_ms)
      : ended_after_ms_(ended_after_ms), refused_for_ms_(refused_for_ms), wait_limit_ms_(wait_limit_ms) {}

  Instant wait_limit_ms() const { return wait_limit_ms_; }

  // The connection to this process was closed, and its port has refused the next one.
  void on_port_refused(NodeId node, std::uint64_t incarnation, Instant now);
  // Some process of the node runs.
  void on_sign_of_life(NodeId node) { refusals_.erase(node); }
  // This process has connected. `listed`: the process that the catalog knows; zero: none.
  void on_connected(NodeId node, std::uint64_t incarnation, std::uint64_t listed, Instant now);
  // Since when the port of the node refuses connections; kNever: it is not known to.
  Instant refused_since(NodeId node) const;
  // Whether the process that the catalog knows counts as ended. The node may run a later one.
  bool has_ended(const broker::NodeDefinition& node) const;
  // Likewise, but a recent refusal is enough. For decisions that are harmless if the process still runs.
  bool seems_ended(const broker::NodeDefinition& node) const;
  // Whether it seems to have ended so recently that the cluster may still be about to commit that.
  bool is_ending(const broker::NodeDefinition& node, Instant now) const;
  // Whether the last process that had connected counts as ended, so that the node runs none.
  bool is_stopped(NodeId node) const;
  // Returns the command that marks the node as down. An unreachable process may still run, so its exclusive queues and
  // the like stay until it is known to have ended.
  broker::NodeDown down_command(const broker::NodeDefinition& node) const {
    return {node.id, node.incarnation, false, !has_ended(node)};
  }
  // Whether another process connected at least kQuorumGrace_ms ago: by then the catalog should list that one.
  bool was_replaced_long_ago(const broker::NodeDefinition& node, Instant now) const;
  // The nodes that may return according to the catalog, and whose processes count as ended by now. Must be called
  // periodically: it also notes which refusals have lasted.
  std::vector<broker::NodeDefinition> ended_nodes(const broker::Catalog& catalog, Instant now);

  // Whether a majority and a disc member are reachable.
  void set_quorum(bool there, Instant now);
  // The quorum was lost so recently that it may still return.
  bool is_loss_recent(Instant now) const { return now < quorum_lost_at_ + kQuorumGrace_ms; }

 private:
  // Another process of the node has connected than the one that the catalog lists.
  struct Replacement {
    std::uint64_t incarnation = 0;  // of the former process
    Instant since = 0;
  };
  struct Refusal {
    std::uint64_t incarnation = 0;
    Instant since = 0;
    bool has_lasted = false;  // for refused_for_ms_
  };

  bool is_replaced(const broker::NodeDefinition& node) const;
  // Null unless the refusal is about the process that the catalog knows.
  const Refusal* refusal_of(const broker::NodeDefinition& node) const;

  Instant ended_after_ms_;
  Instant refused_for_ms_;
  Instant wait_limit_ms_;
  std::map<NodeId, Replacement> replacements_;  // the process has not connected since
  std::map<NodeId, Refusal> refusals_;          // the node has given no sign of life since
  std::map<NodeId, Instant> down_since_;        // nodes that may return, as seen by this node
  Instant quorum_lost_at_ = -kQuorumGrace_ms;   // last loss of the quorum
  bool has_quorum_ = true;
};

}  // namespace warren::cluster
