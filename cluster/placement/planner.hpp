// Chooses the moves that give every queue its copies, and every node its share (docs/internals/placement.md). It is a
// pure function of a Layout, which is computed in counted steps.
//
// The planner has *aims*, in a fixed order. A move must bring one aim closer, and may set back only later ones. The
// distance from an aim is a sum of squares of counts, which cannot fall for ever. So planning ends, and a layout
// for which it has ended stays as it is.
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

// The most important one comes first.
enum class Aim : std::uint8_t {
  decommission,    // a node that is being decommissioned has no copies
  lost_member,     // no member is on a node that has been down for long
  missing_member,  // a queue has its wanted number of members
  zones,           // the copies of a queue are in different zones
  partitions,      // nodes own equally many partitions of each queue
  copies_of_kind,  // nodes have equally many copies of each QueueKind
  copies,          // and of all kinds together
  owners_of_kind,  // nodes own equally many queues of each QueueKind
  owners,          // and of all kinds together
};

// A few words for operators: why a queue moves.
std::string_view describe(Aim aim);

struct PlannedMove {
  QueueId queue;
  std::uint64_t mirrors_version = 0;  // of the layout as it was read
  broker::QueueMove move;
  bool adds_copy = false;  // `move.to` must catch up first
  Aim aim = Aim::decommission;
  std::uint64_t bytes = 0;  // of that copy, about
};

// Plans one *wave*: moves for the most important aim that needs any, at most one per queue. The next wave is planned
// from the result.
class Planner {
 public:
  explicit Planner(Layout layout);

  // Returns whether the wave is complete.
  bool plan_some(WorkBudget& work);
  // These two require that. The wave is empty if no aim can be brought closer now.
  const std::vector<PlannedMove>& wave() const { return wave_; }
  const Layout& layout() const { return layout_; }  // after the wave
  // The nodes that would have got a copy of some queue if their disks had room for it.
  const NodeSet& nodes_without_room() const { return without_room_; }

 private:
  // A number for each node.
  using Counts = std::array<std::int32_t, limits::kNodesMax>;

  // A move within the layout; the fields are those of broker::QueueMove.
  struct Candidate {
    NodeIndex to = kNoNode;
    NodeIndex from = kNoNode;
    bool takes_over = false;
  };
  // For each aim from Aim::zones on: half of the amount by which a move lowers its sum of squares.
  using Gains = std::array<std::int32_t, 6>;

  // One visit of all queues.
  struct Pass {
    Aim aim;
    // Moves only from nodes above the mean to nodes below it. Without that, a node would give queues away that it
    // must get back later. Zones or policies may allow no such move, so a pass without the condition follows.
    bool is_direct = false;
  };
  static const Pass kPasses[];

  void count(const LayoutQueue& queue, std::int32_t amount);
  // The only rule for the destination of a new copy, whatever the aim is.
  bool may_get_copy(const LayoutQueue& queue, NodeIndex node);
  void carry_out(LayoutQueue& queue, Candidate candidate, Aim aim);

  // ---- the first three aims ----

  void repair(LayoutQueue& queue);
  std::optional<Candidate> evacuation(const LayoutQueue& queue, NodeIndex from);
  // The node for a new copy, which replaces that on `from` if that is a node.
  NodeIndex best_destination(const LayoutQueue& queue, NodeIndex from);
  NodeIndex best_successor(const LayoutQueue& queue) const;

  // ---- the other aims ----

  void improve(LayoutQueue& queue, Pass pass);
  Gains gains_of(const LayoutQueue& queue, Candidate candidate) const;
  bool is_direct(const LayoutQueue& queue, Candidate candidate, Aim aim) const;

  // The copies of the queue in the zone of the node, without that on `except`.
  std::int32_t copies_in_zone(const LayoutQueue& queue, NodeIndex node, NodeIndex except) const;
  // The partitions of the same queue that the node owns.
  std::int32_t partitions_on(const LayoutQueue& queue, NodeIndex node) const;

  Layout layout_;
  std::vector<PlannedMove> wave_;
  NodeSet without_room_;
  std::size_t counted_ = 0;  // queues that the counts below include
  std::size_t pass_ = 0;     // in kPasses
  std::size_t visited_ = 0;  // queues in that pass

  // These count all queues.
  Counts every_copy_ = {};
  Counts every_owner_ = {};
  std::map<QueueId, Counts> partitions_;
  // These count only selected queues.
  std::array<Counts, kQueueKinds> copies_of_kind_ = {};
  Counts copies_ = {};
  std::array<Counts, kQueueKinds> owners_of_kind_ = {};
  Counts owners_ = {};
};

// Plans wave after wave until one is empty, and leaves the layout as it would be then. It is not done in steps, so a
// large layout needs a thread of its own.
std::vector<PlannedMove> plan_to_the_end(Layout& layout);

}  // namespace warren::cluster
