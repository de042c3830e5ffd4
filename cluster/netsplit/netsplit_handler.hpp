// Carries out `cluster_partition_handling`: reports partial netsplits, and pauses this node (decision 19).
#pragma once

#include <map>
#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/netsplit/pause_rule.hpp"

namespace warren::cluster {

// Periodic: compares the nodes that this one reaches with those that its peers reach.
struct CheckNetsplits {
  const std::vector<broker::NodeDefinition>& peers;  // all other nodes of the cluster
};

// A paused node closes its client connections and proposes that it is down, so that its mirrored queues get other
// owners. It stays a voter. PauseRule says when; this class makes the changes, and writes the log lines and events.
class NetsplitHandler {
 public:
  explicit NetsplitHandler(const DetectorSettings& settings) : pause_rule_(settings) {}

  void step(const CheckNetsplits& input, const ClusterView& view, Instant now, StepEffects& effects);

  bool is_paused() const { return is_paused_; }
  // The proposal `pause_` deletes the exclusive queues of this node's clients. A client that connected before it is
  // applied would lose its new queue, so clients are refused until then.
  bool refuses_clients(const LocalProposals& proposals) const { return is_paused_ || proposals.is_unapplied(pause_); }

 private:
  struct ReportedNetsplit {
    Instant since = kNever;
    bool is_reported = false;  // in the log
  };

  void report_partials(const NetsplitSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);
  void update_pause(const NetsplitSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);

  PauseRule pause_rule_;
  bool is_paused_ = false;
  ProposalSeq pause_ = 0;                        // the proposal that announces the pause
  std::map<NodeId, ReportedNetsplit> partials_;  // nodes that are unreachable only from this one
};

}  // namespace warren::cluster
