// The rows of list_queues. Their columns are defined in queue_columns.cpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/counts/queue_traffic.hpp"
#include "broker/queue/phase.hpp"
#include "broker/queue/queue.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/count_cells.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/queues/backlog.hpp"

namespace warren::manage {

// How far a replica has received and written the owner's batches of the current epoch.
struct ReplicaProgress {
  NodeId node;
  std::uint64_t received = 0;
  std::uint64_t durable = 0;
};

// A node that is being sent the older messages of a queue.
struct CatchUpProgress {
  NodeId node;
  std::uint64_t sent = 0;  // the number of messages sent so far
  std::uint64_t left = 0;
  Instant elapsed_ms = 0;  // time since the first message was sent
};

struct QueueListing {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& definition;
  const broker::QueueStats* stats;  // the statistics from the queue's owner; null if that node is down
  // The number of messages sent to mirrors in catch-up; nullopt if no mirror is catching up.
  std::optional<std::uint64_t> synced_messages = std::nullopt;
  // The queue's node may be running, but is unreachable. `stats` is then null.
  bool unreachable = false;
  const broker::QueueTraffic* traffic = nullptr;  // the queue's counters; null if it has seen no messages
  SampleRanges samples = {};
  const broker::Queue* queue = nullptr;  // the queue itself; null if it is not on this shard
  // Details that require a visit of all unacked messages; filled only if needs_breakdown().
  broker::MessageBreakdown breakdown = {};
  LastUse use = {};
  // Each replica's progress, beginning with the owner's, for the column kMemberProgress.
  std::vector<ReplicaProgress> replicas = {};
  // The queue's phase on its owner; valid only if `stats` is set.
  broker::QueuePhase phase = broker::QueuePhase::serving;
  Backlog backlog = {};  // whether the consumers keep up; valid only if `stats` is set
  // The progress of replicas that are catching up, for the column kCatchUps.
  std::vector<CatchUpProgress> catch_ups = {};
};

// Return the deduplication counters that both listings and metrics show.
inline std::uint64_t duplicates_of(const broker::DeduplicationStats& stats) { return stats.duplicates; }
inline std::uint64_t keys_of(const broker::DeduplicationStats& stats) { return stats.keys; }
inline std::uint64_t evicted_keys_of(const broker::DeduplicationStats& stats) { return stats.evictions.keys; }

// The cell that describes an exclusive queue's connection, when the HTTP API shows a single queue.
inline constexpr std::string_view kOwnerDetails = "owner_pid_details";

// Whether only the queue's owner knows the column. The other columns come from the catalog.
bool needs_stats(std::string_view name);

// Whether one of the columns needs a visit of all unacked messages.
bool needs_breakdown(const ColumnNames& names);

// Whether the query includes this queue.
bool matches_query(const ShardQuery& query, const QueueListing& listing);
Row queue_row(const ShardQuery& query, const QueueListing& listing);

}  // namespace warren::manage
