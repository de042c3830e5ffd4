// Carries out `cluster_partition_handling`: reports partial netsplits, and pauses this node
// (docs/internals/two-node-split.md).
#pragma once

#include <map>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/netsplit/pause_rule.hpp"

namespace warren::cluster {

// A periodic input: compare the nodes that this node can reach with the nodes that its peers can reach.
struct CheckNetsplits {
  const std::vector<broker::NodeDefinition>& peers;  // all other nodes of the cluster
};

// Pauses and resumes this node as PauseRule decides, and writes the log lines and events about netsplits. A paused node
// closes its client connections and proposes to be marked as down, so that its mirrored queues fail over. It remains a
// Raft voter.
class NetsplitHandler {
 public:
  explicit NetsplitHandler(const DetectorSettings& settings) : pause_rule_(settings) {}

  void step(const CheckNetsplits& input, const ClusterView& view, Instant now, StepEffects& effects);

  bool is_paused() const { return is_paused_; }
  // Whether new clients are refused: while this node is paused, and until the proposal that announces the pause is
  // applied. That proposal deletes the node's exclusive queues, so a client that connected earlier would lose its
  // queue.
  bool refuses_clients(const LocalProposals& proposals) const { return is_paused_ || proposals.is_unapplied(pause_); }

 private:
  struct ReportedNetsplit {
    Instant since = kNever;
    bool is_reported = false;  // the netsplit has been logged
  };

  void report_partials(const NetsplitSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);
  void update_pause(const NetsplitSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);

  PauseRule pause_rule_;
  bool is_paused_ = false;
  ProposalSeq pause_ = 0;                        // the proposal that announces the pause
  std::map<NodeId, ReportedNetsplit> partials_;  // nodes that this node cannot reach although a third node can
};

}  // namespace warren::cluster
