// The input of the planner: where the copies of all queues are, as plain values.
//
// It is a copy of parts of the catalog, so that planning can take several steps, or run on another thread. The catalog
// may change meanwhile. That is safe, because it checks each move again when that begins.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include "base/limits.hpp"
#include "base/regex.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "cluster/controller/status/space_status.hpp"

namespace warren::cluster {

// A position in Layout::nodes.
using NodeIndex = std::size_t;
inline constexpr NodeIndex kNoNode = std::numeric_limits<NodeIndex>::max();
using NodeSet = std::bitset<limits::kNodesMax>;

// A node that is no witness.
struct LayoutNode {
  NodeId id;
  NodeIndex zone = 0;  // the first node of its zone
  bool runs = false;   // and is reachable
  // It runs, is healthy, and is neither draining nor decommissioning. Only the shares of such nodes are compared.
  bool takes_part = false;
  bool takes_copies = false;  // implies `takes_part`
  bool takes_owners = false;  // of copies that it has; implies `takes_part`
  bool is_decommissioning = false;
  bool is_lost = false;    // it has been down for so long that its members are replaced
  bool is_needed = false;  // by a queue, as the catalog is now (broker::needs_node); only if `is_decommissioning`
  // For further copies on its disk, beside those that are arriving.
  std::uint64_t room_bytes = std::numeric_limits<std::uint64_t>::max();
};

// Copies of different kinds cost different work, so each kind is spread by itself.
enum class QueueKind : std::uint8_t { with_members, mirrored, single };
inline constexpr std::size_t kQueueKinds = 3;

// A queue or partition as it will be when its changes in progress are complete.
struct LayoutQueue {
  QueueId id;
  std::uint64_t mirrors_version = 0;
  broker::QueueType type = broker::QueueType::classic;
  QueueKind kind = QueueKind::single;
  NodeIndex owner = 0;
  NodeSet copies = {};            // with that of the owner
  std::size_t wanted_copies = 0;  // it gets more if it has fewer
  QueueId partition_of = {};      // none: it is no partition, or a retired one
  bool has_fixed_nodes = false;   // see broker::has_fixed_nodes
  bool is_temporary = false;      // transient and without mirrors: it moves only if its node must be emptied
  bool is_available = false;      // its owner runs, and a majority of its members
  bool is_moving = false;         // see is_moving(); the next move must wait
  bool is_blocked = false;        // a change of its members waits for a node that is down
  bool is_selected = false;       // it counts for the shares that are made even, and may move for them
  std::uint64_t bytes = 0;        // of one copy, about
};

struct Layout {
  std::vector<LayoutNode> nodes;
  // Without exclusive queues. In the order in which they are chosen: by kind, and large ones last.
  std::vector<LayoutQueue> queues;
  bool keeps_copies = true;  // only owners change to make the shares even
};

// The facts that the catalog does not have, and what the planner shall do.
struct LayoutRequest {
  std::vector<NodeId> unreachable = {};
  std::vector<NodeId> without_new_copies = {};  // for example, because they have an alarm
  std::vector<NodeId> without_new_owners = {};
  std::vector<NodeId> lost = {};
  NodeId decommissioned = {};         // counts as decommissioning, to see what that would do
  std::size_t target_group_size = 0;  // see PlacementSettings

  bool restores_members = false;  // of all queues; a rebalance that moves copies restores those of its own
  bool evens_owners = false;      // of queues with members; ignored with `rebalance`
  std::optional<broker::RebalanceScope> rebalance = {};
  std::vector<QueueId> large_queues = {};    // see broker::RebalanceDefinition
  std::map<NodeId, SpaceStatus> space = {};  // a node that is missing has unlimited room and empty queues
};

// Whether copies or the owner of the queue are changing, and no node that this needs is down.
bool is_moving(const broker::Catalog& catalog, const broker::QueueDefinition& queue);

// The node that gets messages because of a change in progress; none: no node does.
NodeId receiving_node(const broker::QueueDefinition& queue);

// The number of members that the planner gives a queue, if there are enough nodes. The policy key `target-group-size`
// and the setting of that name can raise it for a quorum queue. Requires: QueueDefinition::has_members().
std::size_t target_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                           std::size_t target_group_size);

// Reads a Layout in steps. Queues that are declared meanwhile are left out.
class LayoutReader {
 public:
  LayoutReader(const broker::Catalog& catalog, LayoutRequest request);

  // Returns whether it has read everything.
  bool read_some(const broker::Catalog& catalog, WorkBudget& work);
  // Requires: it has read everything.
  Layout take();

 private:
  void read_node(const broker::Catalog& catalog, const broker::NodeDefinition& node);
  void read_queue(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
  // Sets the copies and the owner. Returns false if the owner is no node of the layout.
  bool read_places(const broker::QueueDefinition& queue, LayoutQueue& read) const;
  bool is_selected(const broker::Catalog& catalog, const broker::QueueDefinition& queue) const;
  NodeIndex index_of(NodeId node) const;

  LayoutRequest request_;
  std::optional<Regex> vhost_pattern_;  // none: every name matches
  std::optional<Regex> queue_pattern_;
  std::vector<QueueId> unread_;  // the next one is the last
  Layout layout_;
  std::array<std::vector<LayoutQueue>, kQueueKinds> by_kind_;
};

}  // namespace warren::cluster
