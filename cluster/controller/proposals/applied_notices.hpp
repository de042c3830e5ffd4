// Tracks how far the other nodes have applied the log, and notifies the proposers of applied commands.
#pragma once

#include <map>
#include <vector>

#include "cluster/controller/controller_effects.hpp"

namespace warren::cluster {

class AppliedNotices {
 public:
  // This node has applied a command of that node.
  void on_applied(NodeId proposer);
  // This node has applied the log up to `index`: notifies the nodes whose commands were in the last batch.
  void on_batch_applied(raft::Index index, StepEffects& effects);
  void on_notice(NodeId from, const AppliedNotice& notice);
  bool has_applied(NodeId node, raft::Index index) const;
  // Another log replaces this node's log.
  void on_log_replaced() { peers_.clear(); }

 private:
  std::map<NodeId, raft::Index> peers_;  // last applied index of each peer
  std::vector<NodeId> proposers_;        // of the commands applied since the last notice
};

}  // namespace warren::cluster
