// The planner's input: which nodes hold the replicas of each queue, as plain values.
//
// A Layout is a copy of parts of the catalog, so that planning can take several steps or run on another thread. The
// catalog may change meanwhile. That is safe, because the catalog validates each move again when the move begins.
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

// A node that can hold queues, that is, any node except a witness.
struct LayoutNode {
  NodeId id;
  NodeIndex zone = 0;  // identifies the node's zone by the index of the first node in that zone
  bool runs = false;   // the node is running and reachable
  // The node is running, healthy, and neither draining nor decommissioning. Load is balanced only among such nodes.
  bool takes_part = false;
  bool takes_replicas = false;  // may receive new replicas; implies `takes_part`
  bool takes_owners = false;    // may become the owner of queues that it already replicates; implies `takes_part`
  bool is_decommissioning = false;
  bool is_lost = false;    // down for so long that its queue replicas are replaced on other nodes
  bool is_needed = false;  // the node is decommissioning, but some queue still needs it (broker::needs_node)
  // Disk space available for new replicas, after subtracting the replicas that are being copied to the node.
  std::uint64_t room_bytes = std::numeric_limits<std::uint64_t>::max();
};

// Replicas of different kinds of queues cause different amounts of work, so the planner balances each kind separately.
enum class QueueKind : std::uint8_t { with_members, mirrored, single };
inline constexpr std::size_t kQueueKinds = 3;

// A queue or partition as it will be when its changes in progress are complete.
struct LayoutQueue {
  QueueId id;
  std::uint64_t mirrors_version = 0;
  broker::QueueType type = broker::QueueType::classic;
  QueueKind kind = QueueKind::single;
  NodeIndex owner = 0;
  NodeSet replicas = {};            // the nodes that hold a replica, including the owner
  std::size_t wanted_replicas = 0;  // the planner adds replicas until there are this many
  // The partitioned queue to which this partition belongs; unset for other queues and retired partitions.
  QueueId partition_of = {};
  bool has_fixed_nodes = false;  // a policy dictates the replica nodes (broker::has_fixed_nodes)
  bool is_temporary = false;     // transient and without mirrors: it moves only if its node must be emptied
  bool is_available = false;     // the owner is running and, for a queue with members, so is a majority
  bool is_moving = false;        // a change of the queue's replicas or owner is in progress, so the next move must wait
  bool is_blocked = false;       // a change of the queue's members is waiting for a node that is down
  bool is_selected = false;      // the queue counts toward the balance, and may be moved to improve it
  std::uint64_t bytes = 0;       // estimated size of one replica
};

struct Layout {
  std::vector<LayoutNode> nodes;
  // All queues except exclusive ones, in the order in which the planner considers them: by kind, and large queues last.
  std::vector<LayoutQueue> queues;
  bool keeps_replicas = true;  // the planner may balance only by changing owners, not by moving replicas
};

// What the planner is asked to do, and the facts that it needs beyond the catalog.
struct LayoutRequest {
  std::vector<NodeId> unreachable = {};
  std::vector<NodeId> without_new_replicas = {};  // nodes that must get no new replicas, for example due to an alarm
  std::vector<NodeId> without_new_owners = {};
  std::vector<NodeId> lost = {};
  NodeId decommissioned = {};         // treat this node as decommissioning, for a dry run
  std::size_t target_group_size = 0;  // the minimum number of members that every quorum queue should have

  // Whether the planner adds missing members to all queues. Even if this is false, a rebalance that moves replicas adds
  // them to the queues in its scope.
  bool restores_members = false;
  bool evens_owners = false;  // balance the owners of queues with members; ignored if `rebalance` is set
  std::optional<broker::RebalanceScope> rebalance = {};
  // Queues so large that they are moved only as a last resort (broker::RebalanceDefinition).
  std::vector<QueueId> large_queues = {};
  // The disk space of each node. An unlisted node counts as having unlimited room and only empty queues.
  std::map<NodeId, SpaceStatus> space = {};
};

// Whether a change of the queue's replicas or owner is in progress, and is not blocked by a node that is down.
bool is_moving(const broker::Catalog& catalog, const broker::QueueDefinition& queue);

// The node to which the queue's messages are being copied for a change in progress; none if there is no such node.
NodeId receiving_node(const broker::QueueDefinition& queue);

// The number of members that the planner gives a queue, if there are enough nodes. The policy key `target-group-size`
// and the setting of that name can raise it for a quorum queue. Requires: QueueDefinition::has_members().
std::size_t target_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                           std::size_t target_group_size);

// Builds a Layout from the catalog incrementally. Queues that are declared meanwhile are left out.
class LayoutReader {
 public:
  LayoutReader(const broker::Catalog& catalog, LayoutRequest request);

  // Reads queues until the work budget is spent. Returns whether the layout is complete.
  bool read_some(const broker::Catalog& catalog, WorkBudget& work);
  // Returns the layout. Requires: read_some() has returned true.
  Layout take();

 private:
  void read_node(const broker::Catalog& catalog, const broker::NodeDefinition& node);
  void read_queue(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
  // Sets `read.replicas` and `read.owner`. Returns false if the owner is not in the layout, or no replica would remain.
  bool read_places(const broker::QueueDefinition& queue, LayoutQueue& read) const;
  bool is_selected(const broker::Catalog& catalog, const broker::QueueDefinition& queue) const;
  NodeIndex index_of(NodeId node) const;

  LayoutRequest request_;
  std::optional<Regex> vhost_pattern_;  // selects the vhosts to rebalance; if unset, every vhost matches
  std::optional<Regex> queue_pattern_;
  std::vector<QueueId> unread_;  // queues still to be read, in reverse order
  Layout layout_;
  std::array<std::vector<LayoutQueue>, kQueueKinds> by_kind_;
};

}  // namespace warren::cluster
