// Combines the results of browsing and of message jobs from the owners of a partitioned queue.
#pragma once

#include <cstddef>
#include <optional>

#include "manage/core/request_step.hpp"

namespace warren::manage {

// Returns the result of a browse or job query from the rows of the queue's owners: the only row, or the sum of one
// job's rows. Returns an error if no owner answered, or all answered with an error.
AdminResult owners_result(Rows rows);
// Merges adjacent job rows with the same sort key into one row of sums.
Rows merge_jobs(Rows rows);

// Removes the partition number from the argument "after" and returns it, or nullopt if there is none. A cursor in a
// partitioned queue has the form "number:cursor"; "number:" is the start of the partition.
std::optional<std::size_t> take_partition_cursor(JsonMap& arguments);
// Browses the partitions in query.only in order, starting at number `from`, until enough messages are found.
RequestStep browse_partitions(ShardQuery query, std::size_t from, const broker::Catalog& catalog);

}  // namespace warren::manage
