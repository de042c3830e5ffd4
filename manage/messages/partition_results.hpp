// Combines the answers of owners to browsing and to jobs on messages. A partitioned queue has several owners.
#pragma once

#include <cstddef>
#include <optional>

#include "manage/core/request_step.hpp"

namespace warren::manage {

// The cells of the only row, or the sum of the rows of one job. An error if no row has any.
AdminResult owners_result(Rows rows);
// Adds up neighbouring rows of jobs with the same sort key.
Rows merge_jobs(Rows rows);

// The cursor of a message in a partition is "number:cursor", and "number:" is the start of the partition. Removes the
// number from the argument "after", and returns it. None: it has none.
std::optional<std::size_t> take_partition_cursor(JsonMap& arguments);
// Browses the partitions in query.only one after the other, from number `from` on, until enough messages are found.
RequestStep browse_partitions(ShardQuery query, std::size_t from, const broker::Catalog& catalog);

}  // namespace warren::manage
