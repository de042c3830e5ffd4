// Carries out `cluster_partition_handling`: pauses this node, finds partitions with other generations, and heals them.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/controller/controller_inputs.hpp"
#include "cluster/partition/autoheal.hpp"
#include "cluster/partition/isolation.hpp"
#include "cluster/partition/pause_rule.hpp"

namespace warren::cluster {

// ---- inputs; the periodic ones in this order ----

struct CheckPause {
  const PartitionSurvey& survey;
};
// Follows another generation, or forces a recovery.
struct ChooseGeneration {
  const PartitionSurvey& survey;
};
// Follows the generation that autoheal has chosen, after this node's clients are disconnected.
struct FollowWinnerWhenDue {
  const PartitionSurvey& survey;
};
// Tells the other nodes about this one, and decides as autoheal's coordinator.
struct SharePartitionStatus {
  const PartitionSurvey& survey;
};

class PartitionHandler {
 public:
  PartitionHandler(const DetectorSettings& settings, Instant started)
      : pause_rule_(settings), tracker_(started, settings.down_after_ms), updated_at_(started) {}

  // `peers`: all other nodes of the cluster.
  PartitionSurvey survey(const std::vector<broker::NodeDefinition>& peers, const ClusterView& view) const;

  void step(const CheckPause& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ChooseGeneration& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const FollowWinnerWhenDue& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const SharePartitionStatus& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const ReachabilityChanged& input, const ClusterView& view, Instant now, StepEffects& effects);
  void step(Received<PartitionStatus> status, const ClusterView& view, Instant now, StepEffects& effects);
  void step(const Received<FollowWinner>& decision, const ClusterView& view, Instant now, StepEffects& effects);

  void set_client_count(std::uint64_t connections) { connections_ = connections; }

  bool is_paused() const { return is_paused_; }
  bool is_rejoining() const { return is_rejoining_; }
  // `pause_` deletes the exclusive queues of this node's clients. A client that connects before it is applied would
  // lose its new queue.
  bool refuses_clients(const LocalProposals& proposals) const {
    return is_paused_ || is_rejoining_ || winner_ != 0 || proposals.is_unapplied(pause_);
  }
  bool ignores(NodeId node) const { return isolation_.ignores(node); }
  // The nodes that `observer` reaches but that have another generation.
  std::vector<NodeId> partitioned_from(NodeId observer, const ClusterView& view) const;
  const GenerationTracker& tracker() const { return tracker_; }
  Instant updated_at() const { return updated_at_; }

 private:
  struct ReportedPartition {
    Instant since = kNever;
    bool is_reported = false;  // in the log
  };

  bool is_serving(const ClusterView& view) const { return has_served_ && view.is_serving && !is_paused_; }
  PartitionStatus local_status(const PartitionSurvey& survey, const ClusterView& view) const;
  LocalView local_view(const ClusterView& view) const;
  void report_partials(const PartitionSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);
  void update_pause(const PartitionSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);
  void run_autoheal(const PartitionSurvey& survey, const ClusterView& view, Instant now, StepEffects& effects);
  static void propose_down_nodes(const ClusterView& view, StepEffects& effects);

  PauseRule pause_rule_;
  GenerationTracker tracker_;
  Autoheal autoheal_;
  Isolation isolation_;
  Instant updated_at_;  // time of the last update

  bool is_paused_ = false;
  ProposalSeq pause_ = 0;      // the proposal that announces the pause
  bool has_served_ = false;    // this node has served clients with its current generation
  bool is_rejoining_ = false;  // it follows a winning partition and has not served clients there yet
  std::uint64_t winner_ = 0;   // generation to follow after its clients are disconnected; zero: none
  Instant winner_chosen_at_ = kNever;
  std::map<NodeId, ReportedPartition> partials_;  // nodes that are unreachable only from this one
  std::uint64_t connections_ = 0;                 // clients of this node
};

}  // namespace warren::cluster
