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
  catalog,    // every node has it, so the HTTP API need not query the owner
  owner,      // only the owner has it; the pointers of QueueListing are null while the owner does not answer
  breakdown,  // also QueueListing::breakdown, for which the owner visits all unacked messages
};

// How the cells of the partitions become the cell of their queue.
enum class PartitionMerge : std::uint8_t {
  first,       // the cell of the partition with the lowest number
  sum,         // also of samples, and of the counters in an object
  minimum,     // of the cells that are not null
  maximum,     // of numbers
  slowest,     // the maximum; null if any cell is
  idle_since,  // the latest time; null if any partition is in use
  state,       // "degraded" if only some partitions are in a minority
};

// The metric that has the cell as its value, with a series for each queue or partition; null counts as 0. Requires: the
// cell is a number, and needs neither QueueListing::queue nor the breakdown, which a scrape does not provide.
struct ColumnMetric {
  std::string_view family = {};  // as in Metric
  std::string_view name = {};    // empty: the column has no metric
  std::string_view help = {};
  MetricType type = MetricType::gauge;
  MetricLabels labels = MetricLabels::object;  // with another value, a queue whose cell is null has no sample
  MetricValue<NodeStats> total = nullptr;      // as in Metric; a counter needs it
  std::string_view second_family = {};         // empty: the metric is in one family only
  // A scrape has the metrics by ascending rank, and those of equal rank in the order of their rows.
  int rank = std::numeric_limits<int>::max();
};

struct QueueColumn {
  using Object = QueueListing;

  ColumnSpec spec;  // the name, and whether and how the command and the HTTP API show the column
  CellValue<QueueListing> value;
  CellSource source = CellSource::owner;
  PartitionMerge merge = PartitionMerge::first;
  bool is_detail = false;  // a list of the HTTP API has the field only on request, or as /api/queues/detailed
  ColumnMetric metric = {};
};

// The rows, in the order of the help and of the fields in the HTTP API.
std::span<const QueueColumn> queue_columns();
// Their names and fields.
ColumnSpecs queue_column_specs();

}  // namespace warren::manage
