// Reports for operators on how queues are distributed and which ones are moving.
#pragma once

#include <string>
#include <vector>

#include "manage/placement/move_progress.hpp"
#include "manage/placement/preview.hpp"

namespace warren::manage {

// Lists of moves have at most this many rows.
inline constexpr std::size_t kListedMovesMax = 1000;

// Returns a row for each node: "node", "zone", "state", "copies", "owned", "quorum_queues", "mirrored_queues" and
// "streams". `shares`: the nodes' queue counts, either preview.shares_before or preview.shares_after.
JsonList share_rows(const broker::Catalog& catalog, const PlanPreview& preview, const std::vector<Share>& shares);

// A row for each move of the plan: "vhost", "name", "from", "to", "new_owner", "bytes" to copy, and "reason".
JsonList planned_rows(const broker::Catalog& catalog, const PlanPreview& preview, const DiskUse& use);

// Returns the queue's move in progress: "vhost", "name", "owner", "from", "to" and "state", which is empty if there is
// no move. "bytes_copied", "bytes_left" and "time_left_s" are null unless the queue is being copied.
JsonMap move_row(const broker::Catalog& catalog, const broker::QueueDefinition& queue, const ProgressOfMoves& progress);

// Returns a sentence for each of the first few queues that cannot leave a decommissioning node, with the reason.
std::vector<std::string> stuck_texts(const broker::Catalog& catalog, const PlanPreview& preview);

// The result of placement_status.
JsonMap placement_report(const PlanPreview& preview, const ProgressOfMoves& progress, const AdminContext& context);

}  // namespace warren::manage
