// The rows of partitions: one by one for list_partitions, and added up wherever queues are listed.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// A cell in every partition's row: the id of the partitioned queue. If a query names this column, the partitions' rows
// are not merged into one.
inline constexpr std::string_view kPartitionedQueue = "partitioned_queue";
// A cell in every partition's row: the partition number.
inline constexpr std::string_view kPartitionNumber = "partition";
// A cell that identifies a consumer: in a queue row, the partition's active consumer; in a consumer row, that consumer
// of a partitioned queue.
inline constexpr std::string_view kConsumerIdentity = "consumer_identity";
// A cell in a queue row that lists, as strings, what the partition's owner is waiting for.
inline constexpr std::string_view kPartitionWaits = "partition_waits";

JsonValue active_identity(const QueueListing& listing);
JsonValue partition_waits(const QueueListing& listing);

// Formats the slot ranges that the predicate selects, as in "0-99,200".
std::string slots_text(const broker::SlotMap& slots, const std::function<bool(const broker::SlotRange&)>& is_wanted);

// In the result of a query for queues, replaces the rows of each queue's partitions with one row of sums. With
// `is_complete`, a queue gets the state "degraded" if the row of a partition in use is missing.
void merge_partitions(const ShardQuery& query, const broker::Catalog& catalog, bool is_complete, Rows& rows);

}  // namespace warren::manage
