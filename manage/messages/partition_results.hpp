// Combines the results of browsing and of message jobs from the owners of a partitioned queue.
#pragma once

#include <cstddef>
#include <optional>

#include "manage/core/request_step.hpp"

namespace warren::manage {

// Returns the cells of the only row, or the sum of the rows of one job. Returns an error if no row contains cells.
AdminResult owners_result(Rows rows);
// Adds up neighbouring rows of jobs with the same sort key.
Rows merge_jobs(Rows rows);

// Removes the partition number from the argument "after" and returns it, or nullopt if there is none. A cursor in a
// partitioned queue has the form "number:cursor"; "number:" is the start of the partition.
std::optional<std::size_t> take_partition_cursor(JsonMap& arguments);
// Browses the partitions in query.only in order, starting at number `from`, until enough messages are found.
RequestStep browse_partitions(ShardQuery query, std::size_t from, const broker::Catalog& catalog);

}  // namespace warren::manage
