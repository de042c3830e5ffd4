#include "manage/queues/queue_rows.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "manage/partitioned/partition_rows.hpp"
#include "manage/queues/queue_columns.hpp"

namespace warren::manage {

bool needs_stats(std::string_view name) {
  const QueueColumn* column = find_column(queue_columns(), name);
  return column == nullptr || column->source != CellSource::catalog;
}

bool needs_breakdown(const ColumnNames& names) {
  return std::ranges::any_of(queue_columns(), [&names](const QueueColumn& column) {
    return column.source == CellSource::breakdown && std::ranges::find(names, column.spec.name) != names.end();
  });
}

bool matches_query(const ShardQuery& query, const QueueListing& listing) {
  return (query.name.empty() || listing.definition.name == query.name) &&
         (query.vhost.empty() || vhost_name(listing.catalog, listing.definition.vhost) == query.vhost);
}

Row queue_row(const ShardQuery& query, const QueueListing& listing) {
  const broker::QueueDefinition& queue = listing.definition;
  Row row{query.only.empty() ? fmt::format("{} {}", vhost_name(listing.catalog, queue.vhost), queue.name)
                             : std::to_string(queue.whole_id().value),
          select_columns(queue_columns(), query.columns, listing)};
  if (listing.stats == nullptr || !queue.is_partition()) return row;
  row.cells[kPartitionedQueue] = queue.whole_id().value;
  row.cells[kPartitionNumber] = queue.partitioning->number;
  return row;
}

}  // namespace warren::manage
