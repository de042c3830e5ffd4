// Runs the planner to its end without proposing anything, to show what the leader will do. Any node can do that,
// because the plan follows from the catalog.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/placement/planner.hpp"
#include "manage/core/request_step.hpp"

namespace warren::manage {

// Counts of the queues and partitions on one node, not including exclusive queues.
struct Share {
  std::size_t replicas = 0;  // the number of replicas on the node, including the queues that it owns
  std::size_t owned = 0;
  // The breakdown of `owned` by queue type.
  std::size_t quorum_queues = 0;
  std::size_t mirrored_queues = 0;
  std::size_t streams = 0;
};

struct PlanPreview {
  std::vector<QueueId> moving;  // the queues that were already moving before the plan
  std::vector<cluster::PlannedMove> moves;
  std::vector<cluster::LayoutNode> nodes;
  // Each node's queue counts before and after the plan, in the order of `nodes`. Moves in progress count as complete.
  std::vector<Share> shares_before;
  std::vector<Share> shares_after;
  // The queues that the plan cannot take away from a decommissioning node.
  std::vector<cluster::LayoutQueue> stuck;
};

using PreviewHandler = std::function<RequestStep(const PlanPreview& preview, const AdminContext& context)>;

// Returns a layout request that covers only decommissions, with the node states as this node sees them.
cluster::LayoutRequest layout_request(const AdminContext& context);
// Computes the planner's moves in steps, without proposing them, and passes the result to `then`.
RequestStep preview_plan(cluster::LayoutRequest request, const AdminContext& context, PreviewHandler then);

// Disk usage, which the catalog does not record. Queues and nodes that did not answer are missing.
struct DiskUse {
  std::map<QueueId, std::uint64_t> queue_bytes;  // the size of one replica; empty queues are omitted
  std::map<NodeId, std::uint64_t> room_bytes;    // space left before the node's disk alarm

  // Returns the largest queues, in ascending order, for a rebalance to move last (broker::RebalanceDefinition).
  std::vector<QueueId> large_queues() const;
  std::uint64_t bytes_of(QueueId queue) const;
  // Returns an error if a node lacks room for the replicas that it would receive. Replicas that it would lose are not
  // subtracted, because they may be removed last.
  std::optional<AdminError> check_room(const broker::Catalog& catalog, const PlanPreview& preview) const;
};

using DiskUseHandler = std::function<RequestStep(std::shared_ptr<const DiskUse> use, const AdminContext& context)>;

// Asks all running nodes for their disk usage, and passes the result to `then`.
RequestStep query_disk_use(DiskUseHandler then);

}  // namespace warren::manage
