// The rows of partitions: one by one for list_partitions, and added up wherever queues are listed.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// A cell in every partition's row: the id of its queue. If a query names this column, the rows are not merged.
inline constexpr std::string_view kPartitionedQueue = "partitioned_queue";
// A cell in every partition's row: the partition number.
inline constexpr std::string_view kPartitionNumber = "partition";
// In a queue row, identifies a partition's active consumer. In a consumer row, identifies a partitioned queue's
// consumer.
inline constexpr std::string_view kConsumerIdentity = "consumer_identity";
// In a queue row: what the partition's owner is waiting for, as a list of strings.
inline constexpr std::string_view kPartitionWaits = "partition_waits";

JsonValue active_identity(const QueueListing& listing);
JsonValue partition_waits(const QueueListing& listing);

// Formats the slot ranges that the predicate selects, as in "0-99,200".
std::string slots_text(const broker::SlotMap& slots, const std::function<bool(const broker::SlotRange&)>& is_wanted);

// In the result of a query for queues, replaces the rows of each queue's partitions with one row of sums. With
// `is_complete`, a queue gets the state "degraded" if the row of a partition in use is missing.
void merge_partitions(const ShardQuery& query, const broker::Catalog& catalog, bool is_complete, Rows& rows);

}  // namespace warren::manage
