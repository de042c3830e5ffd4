// Runs the planner on the leader, and proposes its moves a few at a time (docs/internals/placement.md).
//
// A *round* reads the layout and plans one wave. The moves of the wave then begin as their destinations have room. When
// all have begun, the next round follows. A round that finds nothing to do ends a rebalance, or removes a
// decommissioned node.
//
// It proposes only what an operator may, and the catalog checks each proposal when it is applied. All that must outlast
// a crash is in the catalog, so a new leader just begins with a round.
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

// Periodic.
struct PlaceCopies {
  const NodeStatus& own_status;
};

class MoveScheduler {
 public:
  explicit MoveScheduler(const PlacementSettings& settings) : settings_(settings), watch_(settings) {}

  void step(const PlaceCopies& input, const ClusterView& view, Instant now, StepEffects& effects);
  // A policy may want more members now.
  void on_policies_changed(Instant now) { plan_by(now + settings_.trigger_interval_ms); }

  // Whether a change of the catalog may let further moves begin.
  bool has_moves() const { return !moving_.empty() || !waiting_.empty(); }
  const PlacementSettings& settings() const { return settings_; }

 private:
  // Reading and planning take several steps if there are many queues. Exactly one of the two is set.
  struct Round {
    std::optional<LayoutReader> reader = {};
    std::optional<Planner> planner = {};
    Revision rebalance = {};  // RebalanceDefinition::begun_at, if this round plans for it
  };

  struct Moving {
    ProposalSeq proposal = 0;  // that has begun or cancelled the move; zero: not one of this leader
    NodeId copy_to = {};       // none: it adds no copy, or this leader has not begun it
    std::uint64_t bytes = 0;   // of that copy
  };

  void plan_by(Instant time) { next_round_at_ = std::min(next_round_at_, time); }
  // Drops the plan, which is outdated. Moves that have begun continue.
  void drop_plan();
  void continue_round(const ClusterView& view, Instant now, StepEffects& effects);
  void end_round(const ClusterView& view, Instant now, StepEffects& effects);
  void report_lack_of_room(const Planner& planner, const ClusterView& view, StepEffects& effects);
  void review_moves(const ClusterView& view, Instant now, StepEffects& effects);
  // The part of a copy of this size that counts against the limit of its destination.
  std::uint64_t arrival_bytes(const broker::QueueDefinition& queue, std::uint64_t bytes) const;
  void begin_moves(const ClusterView& view, StepEffects& effects);
  // Drains and then removes a node that no queue needs any more.
  void finish_decommission(const broker::NodeDefinition& node, const ClusterView& view, Instant now,
                           StepEffects& effects);

  PlacementSettings settings_;
  NodeWatch watch_;
  Instant next_round_at_ = kNever;
  Revision rebalance_;  // RebalanceDefinition::begun_at of the one that ran in the last step; none: none did
  bool leads_ = false;  // in the last step

  // The rest is empty unless this node leads.
  std::optional<Round> round_;
  std::deque<PlannedMove> waiting_;   // the moves of the last wave that have not been proposed yet
  std::map<QueueId, Moving> moving_;  // the queues that are moving or about to
  std::set<NodeId> without_room_;     // in the last round
  ProposalSeq last_proposal_ = 0;
  std::map<NodeId, Instant> removable_at_;  // decommissioned nodes whose clients are leaving
};

}  // namespace warren::cluster
