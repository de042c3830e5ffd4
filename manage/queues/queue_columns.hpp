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
  slowest,     // the maximum, or null if any partition's cell is null
  idle_since,  // the latest time; null if any partition is in use
  state,       // the queue's state, which is "degraded" if some partitions, but not all, are in a minority
};

// The metric that exports a column's cell, with a series for each queue or partition; null counts as 0. Requires: the
// cell is a number, and needs neither QueueListing::queue nor the breakdown, which a scrape does not provide.
struct ColumnMetric {
  // The family to request from /metrics/detailed; empty if that endpoint omits the metric.
  std::string_view family = {};
  std::string_view name = {};  // the metric's name; empty if the column has no metric
  std::string_view help = {};
  MetricType type = MetricType::gauge;
  // How the metric is labeled and aggregated. Unless this is `object`, a queue whose cell is null has no sample.
  MetricLabels labels = MetricLabels::object;
  // Computes the node-wide value for the aggregated registry (Metric::total); required for a counter.
  MetricValue<NodeStats> total = nullptr;
  std::string_view second_family = {};  // a second family that also includes the metric; empty if there is none
  // The metric's position in a scrape: metrics are ordered by ascending rank, and then by their order in the table.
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

// Returns the queue columns, in the order in which the help and the HTTP API list them.
std::span<const QueueColumn> queue_columns();
// The names and API fields of the queue columns.
ColumnSpecs queue_column_specs();

}  // namespace warren::manage
