// Tracks down nodes and their ended processes, and how long the quorum has been lost.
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
  // Changes of definitions wait this long for a lost quorum before they are rejected. Requests to the queues of an
  // unreachable node fail after the same time, even if the catalog still lists the node as running.
  static constexpr Instant kQuorumGrace_ms = 2000;

  // After `ended_after_ms` of being down a process counts as ended (net_ticktime).
  explicit Outages(Instant ended_after_ms) : ended_after_ms_(ended_after_ms) {}

  // Its port is closed.
  void on_process_ended(NodeId node, std::uint64_t incarnation, Instant now) {
    ended_processes_[node] = {incarnation, now};
  }
  // A connection of a process begins, or that process ends.
  void on_connected(NodeId node, std::uint64_t incarnation) { connected_[node] = incarnation; }
  void on_gone(NodeId node, std::uint64_t incarnation);
  // Whether the process that the catalog knows has ended. The node may run a later one.
  bool has_ended(const broker::NodeDefinition& node) const;
  // Whether no later process is known to run either.
  bool is_stopped(const broker::NodeDefinition& node) const { return has_ended(node) && !connected_.contains(node.id); }
  // Marks the node as down. An unreachable process may still run, so its exclusive queues and the like stay until it is
  // known to have ended. `may_continue`: a partition without a majority keeps running.
  broker::NodeDown down_command(const broker::NodeDefinition& node, bool may_continue) const {
    return {node.id, node.incarnation, false, !has_ended(node), may_continue};
  }
  // Whether it ended at least kQuorumGrace_ms ago: by then the catalog should list it as down.
  bool ended_long_ago(const broker::NodeDefinition& node, Instant now) const;
  // The nodes that may return according to the catalog, and whose processes have ended or count as ended by now.
  std::vector<broker::NodeDefinition> ended_nodes(const broker::Catalog& catalog, Instant now);

  // Whether a majority and a disc member are reachable.
  void set_quorum(bool there, Instant now);
  // The quorum was lost so recently that it may still return.
  bool is_loss_recent(Instant now) const { return now < quorum_lost_at_ + kQuorumGrace_ms; }

 private:
  struct EndedProcess {
    std::uint64_t incarnation = 0;
    Instant since = 0;
  };

  Instant ended_after_ms_;
  std::map<NodeId, EndedProcess> ended_processes_;  // last ended process of each node
  std::map<NodeId, std::uint64_t> connected_;       // last connected process of each node, unless it has ended
  std::map<NodeId, Instant> down_since_;            // nodes that may return, as seen by this node
  Instant quorum_lost_at_ = -kQuorumGrace_ms;       // last loss of the quorum
  bool has_quorum_ = true;
};

}  // namespace warren::cluster
