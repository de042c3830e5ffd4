// The rows of partitions: one by one for list_partitions, and added up wherever queues are listed.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// The row of a partition always has this cell, with its queue's id. A query that names it keeps the rows apart.
inline constexpr std::string_view kPartitionedQueue = "partitioned_queue";
// It has its number too.
inline constexpr std::string_view kPartitionNumber = "partition";
// For queues: the identity of a partition's active consumer. For consumers: that of a consumer of a partitioned queue.
inline constexpr std::string_view kConsumerIdentity = "consumer_identity";
// For queues: what the owner of a partition waits for, as a list of texts.
inline constexpr std::string_view kPartitionWaits = "partition_waits";

JsonValue active_identity(const QueueListing& listing);
JsonValue partition_waits(const QueueListing& listing);

// "0-99,200", for the ranges that the predicate selects.
std::string slots_text(const broker::SlotMap& slots, const std::function<bool(const broker::SlotRange&)>& is_wanted);

// Replaces the rows of a queue's partitions by one with their sums, if they are the result of a query for queues. With
// `is_complete`, a queue of which a partition in use has no row gets the state "degraded".
void merge_partitions(const ShardQuery& query, const broker::Catalog& catalog, bool is_complete, Rows& rows);

}  // namespace warren::manage
