// The table of the columns of queues. A row defines its column for list_queues, for the HTTP API, for the references,
// for partitioned queues, and for Prometheus. To add a column, add a row in queue_columns.cpp.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string_view>

#include "manage/core/columns.hpp"
#include "manage/core/metric_table.hpp"
#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// The data from which a cell is computed.
enum class CellSource : std::uint8_t {
  catalog,    // known on every node, so the HTTP API need not query the owner
  owner,      // known only to the owner; QueueListing's pointers are null if the owner does not answer
  breakdown,  // like `owner`, but also needs QueueListing::breakdown, which visits all unacked messages
};

// How the cells of the partitions become the cell of their queue.
enum class PartitionMerge : std::uint8_t {
  first,       // the cell of the partition with the lowest number
  sum,         // the sum, including samples and the counters inside an object
  minimum,     // the minimum of the non-null cells
  maximum,     // the maximum of numeric cells
  slowest,     // the maximum; null if any cell is
  idle_since,  // the latest time; null if any partition is in use
  state,       // "degraded" if only some partitions are in a minority
};

// The metric that exports a column's cell, with a series for each queue or partition; null counts as 0. Requires: the
// cell is a number, and needs neither QueueListing::queue nor the breakdown, which a scrape does not provide.
struct ColumnMetric {
  std::string_view family = {};  // see Metric::family
  std::string_view name = {};    // empty if the column has no metric
  std::string_view help = {};
  MetricType type = MetricType::gauge;
  MetricLabels labels = MetricLabels::object;  // with any other value, a queue whose cell is null has no sample
  MetricValue<NodeStats> total = nullptr;      // see Metric::total; required for a counter
  std::string_view second_family = {};         // empty if the metric belongs to one family only
  // A scrape orders metrics by ascending rank, and then by row order.
  int rank = std::numeric_limits<int>::max();
};

struct QueueColumn {
  using Object = QueueListing;

  ColumnSpec spec;  // the name, and whether and how the command and the HTTP API show the column
  CellValue<QueueListing> value;
  CellSource source = CellSource::owner;
  PartitionMerge merge = PartitionMerge::first;
  bool is_detail = false;  // HTTP lists include the field only on request, or under /api/queues/detailed
  ColumnMetric metric = {};
};

// The rows, in the order of the help and of the fields in the HTTP API.
std::span<const QueueColumn> queue_columns();
// The names and API fields of the queue columns.
ColumnSpecs queue_column_specs();

}  // namespace warren::manage
