#include "tests/sim/cluster/overload/operator_queries.hpp"

#include <iterator>
#include <limits>
#include <string>
#include <vector>

#include "manage/clients/session_rows.hpp"
#include "manage/queues/queue_columns.hpp"

namespace warren::sim::multi_node {
namespace {

template <class Columns>
std::vector<std::string> names_of(const Columns& columns) {
  std::vector<std::string> names;
  for (const manage::ColumnSpec& column : columns) names.emplace_back(column.name);
  return names;
}

std::vector<std::string> columns_of(manage::QueryKind kind) {
  switch (kind) {
    case manage::QueryKind::queues: return names_of(manage::queue_column_specs());
    case manage::QueryKind::connections: return names_of(manage::connection_column_specs());
    case manage::QueryKind::channels: return names_of(manage::channel_column_specs());
    case manage::QueryKind::consumers: return names_of(manage::consumer_column_specs());
    case manage::QueryKind::unacked: return names_of(manage::unacked_column_specs());
    default: return {};
  }
}

}  // namespace

manage::ShardQuery random_query(const broker::Catalog& catalog, Rng& rng) {
  using enum manage::QueryKind;
  constexpr manage::QueryKind kKinds[] = {queues,          connections, channels, consumers, totals,   vhost_counts,
                                          exchange_counts, browsing,    jobs,     problems,  timeline, unacked};
  manage::ShardQuery query;
  query.kind = kKinds[rng.below(std::size(kKinds))];
  query.columns = columns_of(query.kind);
  if (query.kind == totals && rng.one_in(2)) query.user = "guest";
  if (query.kind != browsing && query.kind != unacked) return query;

  std::vector<QueueId> ids;
  catalog.for_each_queue(catalog.find_vhost("/")->id,
                         [&](const broker::QueueDefinition& queue) { ids.push_back(queue.ref.id); });
  if (!ids.empty()) query.queue = ids[rng.below(ids.size())];
  query.timeout_ms = 1000;
  query.messages.count = 1 + rng.below(50);
  query.messages.payload_bytes = 100;
  return query;
}

void OperatorQueries::on_result(std::uint64_t id) {
  const auto query = open_.find(id);
  if (query != open_.end() && --query->second.missing_results == 0) open_.erase(query);
}

Micros OperatorQueries::oldest_open() const {
  return open_.empty() ? std::numeric_limits<Micros>::max() : open_.begin()->second.sent_at;
}

}  // namespace warren::sim::multi_node
