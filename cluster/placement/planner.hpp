// Chooses the moves that give every queue its replicas, and every node an even share (docs/internals/placement.md). The
// plan is a pure function of a Layout, and is computed in steps of bounded work.
//
// The planner has *aims*, in a fixed order of priority. A move must bring one aim closer, and may set back only aims of
// lower priority. The distance from an aim is a sum of squared counts, which cannot decrease forever. So planning
// terminates, and planning again on the result moves nothing.
//
// Example: A, B and C own 4, 4 and 1 queues without mirrors. The sum of squares is 33. Moving one from A to C makes it
// 29, and one from B to C then 27. A move between counts that differ by one changes nothing, so that is the end.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/work_budget.hpp"
#include "cluster/placement/layout.hpp"

namespace warren::cluster {

// The planner's goals, in descending order of priority.
enum class Aim : std::uint8_t {
  decommission,      // a node that is being decommissioned holds no replicas
  lost_member,       // no queue member is on a node that has been down for a long time
  missing_member,    // a queue has its wanted number of members
  zones,             // the replicas of a queue are in different zones
  partitions,        // nodes own equally many partitions of each queue
  replicas_of_kind,  // nodes hold equally many replicas of each QueueKind
  replicas,          // nodes hold equally many replicas in total
  owners_of_kind,    // nodes own equally many queues of each QueueKind
  owners,            // nodes own equally many queues in total
};

// Returns a short phrase that tells operators why a queue moves.
std::string_view describe(Aim aim);

struct PlannedMove {
  QueueId queue;
  std::uint64_t mirrors_version = 0;  // the queue's version when the layout was read, to detect a stale plan
  broker::QueueMove move;
  bool adds_replica = false;  // `move.to` holds no replica yet, and must catch up first
  Aim aim = Aim::decommission;
  std::uint64_t bytes = 0;  // estimated size of one replica of the queue
};

// Plans one *wave*: a set of moves, at most one per queue, for the highest-priority aim that can be improved. The next
// wave is planned from the resulting layout.
class Planner {
 public:
  explicit Planner(Layout layout);

  // Plans until the work budget is spent. Returns whether the wave is complete.
  bool plan_some(WorkBudget& work);
  // The planned moves; empty if no aim can be improved now. wave() and layout() require that plan_some() has returned
  // true.
  const std::vector<PlannedMove>& wave() const { return wave_; }
  const Layout& layout() const { return layout_; }  // returns the layout as it will be after the planned moves
  // The nodes that would have received a replica if their disks had room for it.
  const NodeSet& nodes_without_room() const { return without_room_; }

 private:
  // One counter per node, indexed by NodeIndex.
  using Counts = std::array<std::int32_t, limits::kNodesMax>;

  // A possible move, with nodes as layout indexes. The fields mean the same as in broker::QueueMove.
  struct Candidate {
    NodeIndex to = kNoNode;
    NodeIndex from = kNoNode;
    bool takes_over = false;
  };
  // How much a move improves each aim from Aim::zones on: half the decrease in that aim's sum of squares.
  using Gains = std::array<std::int32_t, 6>;

  // One scan over all queues, looking for moves that improve one aim.
  struct Pass {
    Aim aim;
    // Allow only moves from nodes above the mean to nodes below it. Otherwise a node could give away queues that it
    // must get back later. Zones or policies may rule out all such moves, so a pass without this restriction follows.
    bool is_direct = false;
  };
  static const Pass kPasses[];

  void count(const LayoutQueue& queue, std::int32_t amount);
  // Whether the node may receive a new replica of the queue. All aims use this one check.
  bool may_get_replica(const LayoutQueue& queue, NodeIndex node);
  void carry_out(LayoutQueue& queue, Candidate candidate, Aim aim);

  // ---- repairs: decommission, lost members and missing members ----

  void repair(LayoutQueue& queue);
  std::optional<Candidate> evacuation(const LayoutQueue& queue, NodeIndex from);
  // The best node for a new replica, or kNoNode. The new replica replaces the one on `from`, unless that is kNoNode.
  NodeIndex best_destination(const LayoutQueue& queue, NodeIndex from);
  NodeIndex best_successor(const LayoutQueue& queue) const;

  // ---- balancing: the remaining aims ----

  void improve(LayoutQueue& queue, Pass pass);
  Gains gains_of(const LayoutQueue& queue, Candidate candidate) const;
  bool is_direct(const LayoutQueue& queue, Candidate candidate, Aim aim) const;

  // The number of the queue's replicas in the zone of `node`, not counting the replica on `except`.
  std::int32_t replicas_in_zone(const LayoutQueue& queue, NodeIndex node, NodeIndex except) const;
  // How many partitions of the partitioned queue that `queue` belongs to are owned by `node`.
  std::int32_t partitions_on(const LayoutQueue& queue, NodeIndex node) const;

  Layout layout_;
  std::vector<PlannedMove> wave_;
  NodeSet without_room_;
  std::size_t counted_ = 0;  // the number of queues already added to the per-node counts
  std::size_t pass_ = 0;     // index of the current pass in kPasses
  std::size_t visited_ = 0;  // the number of queues visited in the current pass

  // Replicas, owned queues and owned partitions per node, counting all queues.
  Counts every_replica_ = {};
  Counts every_owner_ = {};
  std::map<QueueId, Counts> partitions_;
  // Replicas and owned queues per node, counting only queues with LayoutQueue::is_selected.
  std::array<Counts, kQueueKinds> replicas_of_kind_ = {};
  Counts replicas_ = {};
  std::array<Counts, kQueueKinds> owners_of_kind_ = {};
  Counts owners_ = {};
};

// Plans wave after wave until one is empty. Returns all moves, and updates `layout` to the final result. The call is
// not incremental, so a large layout needs a thread of its own.
std::vector<PlannedMove> plan_to_the_end(Layout& layout);

}  // namespace warren::cluster
