// The progress of copying queues that are moving. The catalog records only that a queue is moving; its owner knows
// more.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "manage/core/request_step.hpp"
#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// A queue column that lists the progress of the owner's transfers to new or lagging replicas. query_move_progress()
// reads it.
inline constexpr std::string_view kCatchUps = "catch_ups";
JsonValue catch_ups_cell(const QueueListing& listing);

// The progress of one move. Byte counts cover message bodies, and are estimated from the queue's average message size.
struct MoveProgress {
  std::int64_t bytes_copied = 0;
  std::int64_t bytes_left = 0;
  // The estimated time left at the throughput so far; nullopt until it can be estimated.
  std::optional<std::int64_t> time_left_s = {};
};

// The progress of each move, keyed by the queue and the node that receives a replica. A move that is not copying at
// present has no entry.
using ProgressOfMoves = std::map<std::pair<QueueId, NodeId>, MoveProgress>;
using MoveProgressHandler = std::function<RequestStep(const ProgressOfMoves& progress, const AdminContext& context)>;

// Asks the owners of these queues for their progress, skipping owners that cannot answer, and continues with `then`.
RequestStep query_move_progress(const std::vector<QueueId>& moving, const AdminContext& context,
                                MoveProgressHandler then);

}  // namespace warren::manage
