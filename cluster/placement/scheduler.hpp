// Runs the planner on the leader, and proposes its moves a few at a time (docs/internals/placement.md).
//
// A *round* reads the layout and plans one wave (batch) of moves. Each move begins when its destination has capacity
// for it. When all have begun, the next round follows. A round that finds nothing to do ends a rebalance, or removes a
// decommissioned node.
//
// The scheduler proposes only commands that an operator could issue too, and the catalog validates each one when it is
// applied. All state that must survive a crash is in the catalog, so a new leader simply starts a new round.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/placement/node_watch.hpp"
#include "cluster/placement/planner.hpp"

namespace warren::cluster {

// A periodic input that lets MoveScheduler plan and begin moves of queue replicas.
struct PlaceReplicas {
  const NodeStatus& own_status;
};

class MoveScheduler {
 public:
  explicit MoveScheduler(const PlacementSettings& settings) : settings_(settings), watch_(settings) {}

  void step(const PlaceReplicas& input, const ClusterView& view, Instant now, StepEffects& effects);
  // Schedules a planning round, because a changed policy may require more members for some queues.
  void on_policies_changed(Instant now) { plan_by(now + settings_.trigger_interval_ms); }

  // Whether moves are in progress or waiting. If so, a catalog change may allow further moves to begin.
  bool has_moves() const { return !moving_.empty() || !waiting_.empty(); }
  const PlacementSettings& settings() const { return settings_; }

 private:
  // A planning round in progress. Reading the layout and planning take several steps if there are many queues. Exactly
  // one of `reader` and `planner` is set.
  struct Round {
    std::optional<LayoutReader> reader = {};
    std::optional<Planner> planner = {};
    Revision rebalance = {};  // RebalanceDefinition::begun_at of the rebalance that this round plans, if any
  };

  struct Moving {
    ProposalSeq proposal = 0;  // the proposal that began or canceled the move; 0 if this leader did not propose it
    // The node that receives a new replica; unset if no replica is added or this leader did not begin the move.
    NodeId copy_to = {};
    std::uint64_t bytes = 0;  // estimated size of the new replica
  };

  void plan_by(Instant time) { next_round_at_ = std::min(next_round_at_, time); }
  // Discards an outdated plan. Moves that have already begun continue.
  void drop_plan();
  void continue_round(const ClusterView& view, Instant now, StepEffects& effects);
  void end_round(const ClusterView& view, Instant now, StepEffects& effects);
  void report_lack_of_room(const Planner& planner, const ClusterView& view, StepEffects& effects);
  void review_moves(const ClusterView& view, Instant now, StepEffects& effects);
  void begin_moves(const ClusterView& view, StepEffects& effects);
  // Drains and then removes a node that no queue needs any more.
  void finish_decommission(const broker::NodeDefinition& node, const ClusterView& view, Instant now,
                           StepEffects& effects);

  PlacementSettings settings_;
  NodeWatch watch_;
  Instant next_round_at_ = kNever;
  // Identifies the rebalance that was running in the last step, if any (RebalanceDefinition::begun_at).
  Revision rebalance_;
  bool leads_ = false;  // this node was the leader and able to plan in the last step

  // The remaining fields are used only while this node is the leader.
  std::optional<Round> round_;
  std::deque<PlannedMove> waiting_;   // the moves of the last wave that have not been proposed yet
  std::map<QueueId, Moving> moving_;  // the queues that are moving or about to move
  std::set<NodeId> without_room_;     // nodes that lacked disk space for a replica in the last round
  ProposalSeq last_proposal_ = 0;
  std::map<NodeId, Instant> removable_at_;  // when each drained, decommissioned node may be removed
};

}  // namespace warren::cluster
