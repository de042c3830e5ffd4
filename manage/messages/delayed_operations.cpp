// The listing of delayed exchanges. Their messages are browsed and purged like those of queues
// (inspection_operations.cpp).
#include <map>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

// `counts`: what the owner has reported; empty if it is down.
JsonMap delayed_exchange_row(const broker::Catalog& catalog, const broker::Exchange& exchange, JsonMap counts) {
  const broker::QueueDefinition& queue = exchange.delayed_queue->definition;
  const std::optional<std::int64_t> limit = broker::delayed_limit(catalog, queue);
  JsonList members;
  for (const NodeId node : broker::members_of(queue)) members.emplace_back(node_name(catalog, node));
  return {{"name", queue.name},
          {"type", exchange.type_info->name},
          {"messages_delayed", counts["messages_delayed"]},
          {"overdue_ms", counts["overdue_ms"]},
          {"limit", limit ? JsonValue(*limit) : JsonValue()},
          {"state", broker::has_majority(catalog, queue) ? "running" : "minority"},
          {"node", node_name(catalog, queue.owner)},
          {"members", std::move(members)}};
}

RequestStep add_delayed_definitions(Rows reports, const JsonMap& arguments, const AdminContext& context) {
  std::map<std::string, JsonMap> counts;
  for (Row& row : reports)
    if (row.cells.contains("messages_delayed")) counts.emplace(text_in(row.cells, "name"), std::move(row.cells));
  CatalogScan scan{.exchanges = exchanges_in(context.catalog, vhost_in(arguments))};
  scan.on_exchange = [counts = std::move(counts), only = text_in(arguments, "exchange")](
                         CatalogScan& self, const broker::Exchange& exchange, const AdminContext& now) mutable {
    const std::string& name = exchange.definition.name;
    if (exchange.delayed_queue != nullptr && (only.empty() || only == name))
      self.rows.push_back({name, delayed_exchange_row(now.catalog, exchange, std::move(counts[name]))});
  };
  return run_scan(std::move(scan), context);
}

RequestStep list_delayed(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = unknown_vhost(arguments, context)) return AdminResult(*std::move(error));
  return ShardQueryStep{.query = {.kind = QueryKind::exchange_counts,
                                  .vhost = vhost_in(arguments),
                                  .columns = {},
                                  .name = text_in(arguments, "exchange")},
                        .next_step = add_delayed_definitions,
                        .arguments = arguments};
}

const Operation kDelayedOperations[] = {
    {.name = "list_delayed",
     .meaning = "Lists delayed exchanges, the number of messages they hold, and the nodes that store them",
     .arguments = {{"exchange", Presence::optional}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing delayed exchanges in vhost '{vhost}' ...",
     .columns = {"name", "type", nullable(integer_column("messages_delayed")), nullable(integer_column("overdue_ms")),
                 nullable(integer_column("limit")), "state", "node", texts_column("members")},
     .run = list_delayed,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/delayed/{vhost}"}, {"GET", "/api/delayed/{vhost}/{exchange}"}}},
};

}  // namespace

std::span<const Operation> delayed_operations() { return kDelayedOperations; }

}  // namespace warren::manage
