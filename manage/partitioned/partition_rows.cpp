#include "manage/partitioned/partition_rows.hpp"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "broker/queue/partitioned/partition.hpp"
#include "manage/queues/queue_columns.hpp"

namespace warren::manage {
namespace {

std::string time_text(WallSeconds time_s) { return fmt::format("{:%FT%T}Z", fmt::gmtime(time_s)); }

std::string_view wait_text(broker::HandOvers::Wait wait) {
  using enum broker::HandOvers::Wait;
  switch (wait) {
    case publishers: return "in-flight publishes";
    case backlog: return "the delivery of older messages";
    case acks: return "acks of older messages";
    case commit: break;
  }
  return "the controller";
}

// A partition that has had no message has a zero in place of samples.
void add_counts(JsonValue& sum, const JsonValue& more) {
  if (const JsonMap* map = more.if_object(); map != nullptr && sum.is_object()) {
    for (const auto& [name, value] : *map) add_counts(sum.get_object()[name], value);
  } else if (more.is_array() || !sum.is_array()) {
    add_cells(sum, more);
  }
}

// Merges the cell of one more partition into `cell`.
void merge_cell(PartitionMerge merge, JsonValue& cell, const JsonValue& more) {
  switch (merge) {
    case PartitionMerge::first: break;
    case PartitionMerge::sum: add_counts(cell, more); break;
    case PartitionMerge::minimum:
      if (!more.is_null() && (cell.is_null() || more.to_number<double>() < cell.to_number<double>())) cell = more;
      break;
    case PartitionMerge::maximum:
      if (more.is_number() && cell.is_number() && more.to_number<double>() > cell.to_number<double>()) cell = more;
      break;
    case PartitionMerge::slowest:
      if (cell.is_number() && (!more.is_number() || more.to_number<double>() > cell.to_number<double>())) cell = more;
      break;
    case PartitionMerge::idle_since:
      if (!cell.is_null() && (more.is_null() || more.get_string() > cell.get_string())) cell = more;
      break;
    case PartitionMerge::state:
      if ((more == JsonValue("minority")) != (cell == JsonValue("minority"))) cell = "degraded";
      break;
  }
}

void add_partition(JsonMap& sum, const JsonMap& partition) {
  for (const auto& [name, value] : partition)
    if (const QueueColumn* column = find_column(queue_columns(), name)) merge_cell(column->merge, sum[name], value);
}

std::int64_t partition_of(const Row& row) { return integer_of(row.cells, kPartitionNumber).value_or(0); }

}  // namespace

JsonValue active_identity(const QueueListing& listing) {
  const broker::QueueConsumer* active = listing.queue == nullptr ? nullptr : listing.queue->describe().active_consumer;
  return active == nullptr ? JsonValue() : JsonValue(std::to_string(active->identity));
}

JsonValue partition_waits(const QueueListing& listing) {
  const broker::Partition* partition = listing.queue == nullptr ? nullptr : listing.queue->describe().partition;
  JsonList waits;
  if (partition == nullptr) return waits;
  const broker::PartitionRole& role = partition->role();
  for (const broker::HandOvers::HandOver& one : partition->hand_overs().open()) {
    const auto is_leaving = [&](const broker::SlotRange& range) {
      return range.is_leaving(role.number) && range.hand_over == one.id;
    };
    waits.emplace_back(fmt::format("{}, to hand over slots {}, since {}", wait_text(one.wait),
                                   slots_text(*role.slots, is_leaving), time_text(one.since_s)));
  }
  const broker::QueueConsumer* active = listing.queue->describe().active_consumer;
  if (active != nullptr && !partition->may_serve(active))
    waits.emplace_back("acks of a former consumer, since " + time_text(partition->active_since_s()));
  return waits;
}

std::string slots_text(const broker::SlotMap& slots, const std::function<bool(const broker::SlotRange&)>& is_wanted) {
  std::vector<std::pair<broker::Slot, broker::Slot>> runs;
  for (const broker::SlotRange& range : slots.ranges) {
    if (!is_wanted(range)) continue;
    if (runs.empty() || runs.back().second + 1 != range.first) runs.emplace_back(range.first, 0);
    runs.back().second = range.last;
  }
  std::string text;
  for (const auto& [first, last] : runs) {
    text += fmt::format("{}{}", text.empty() ? "" : ",", first);
    if (last != first) text += fmt::format("-{}", last);
  }
  return text;
}

void merge_partitions(const ShardQuery& query, const broker::Catalog& catalog, bool is_complete, Rows& rows) {
  if (query.kind != QueryKind::queues || catalog.partitioned_queues().empty()) return;
  if (std::ranges::count(query.columns, kPartitionedQueue) != 0) return;
  std::map<QueueId, Rows> by_queue;
  const auto others =
      std::ranges::partition(rows, [](const Row& row) { return !row.cells.contains(kPartitionedQueue); });
  for (Row& row : others)
    by_queue[QueueId(static_cast<std::uint64_t>(*integer_of(row.cells, kPartitionedQueue)))].push_back(std::move(row));
  rows.erase(others.begin(), others.end());
  for (auto& [id, partitions] : by_queue) {
    std::ranges::sort(partitions, {}, partition_of);
    const broker::QueueDefinition* first = catalog.queue(id);
    const std::int64_t count = first == nullptr ? 0 : first->partitioning->count;
    const auto in_use =
        std::ranges::count_if(partitions, [count](const Row& row) { return partition_of(row) < count; });
    JsonMap& sum = rows.emplace_back(std::move(partitions.front())).cells;
    for (std::size_t i = 1; i < partitions.size(); ++i) add_partition(sum, partitions[i].cells);
    if (JsonValue* state = sum.if_contains("state"); state != nullptr && is_complete && in_use < count)
      *state = "degraded";
    const JsonMap all = std::exchange(sum, {});
    for (const std::string& column : query.columns)
      if (const JsonValue* cell = all.if_contains(column)) sum[column] = *cell;
  }
}

}  // namespace warren::manage
