// Listings of queues, exchanges and bindings.
#include <algorithm>
#include <memory>
#include <utility>

#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/lists/binding_list.hpp"
#include "manage/http/lists/list_columns.hpp"
#include "manage/http/lists/queue_list.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"
#include "manage/queues/queue_rows.hpp"
#include "manage/topology/exchange_rows.hpp"

namespace warren::manage {
namespace {

RequestStep list_queues(const JsonMap& arguments, const AdminContext& context) {
  ShardQuery query{QueryKind::queues, queried_vhost(arguments), columns_in(arguments)};
  if (!query.vhost.empty() && context.catalog.find_vhost(query.vhost) == nullptr) return AdminResult(JsonList{});
  const bool local = flag_of(arguments, "local");
  const bool online = flag_of(arguments, "online");
  const bool offline = flag_of(arguments, "offline");
  if (!offline || online) return ShardQueryStep{std::move(query), local, !local && online == offline};
  return list_down_queues(query, {}, context);
}

// Queues of running nodes that are missing among the rows.
RequestStep unresponsive_queues(Rows rows, const JsonMap& arguments, const AdminContext& context) {
  const ShardQuery query{QueryKind::queues, vhost_in(arguments), columns_in(arguments)};
  const broker::NodeDefinition* self = context.catalog.find_node(context.node);
  CatalogScan scan{queues_in(context.catalog, query.vhost)};
  scan.on_queue = [query, responsive = std::make_shared<Rows>(std::move(rows)), local = flag_of(arguments, "local"),
                   here = self == nullptr ? NodeId() : self->id](
                      CatalogScan& missing, const broker::QueueDefinition& queue, const AdminContext& now) {
    if (!now.catalog.node_running(queue.owner) || (local && queue.owner != here)) return;
    Row row = queue_row(query, {now.catalog, queue, nullptr});
    if (!std::ranges::binary_search(*responsive, row.sort_key, {}, &Row::sort_key))
      missing.rows.push_back(std::move(row));
  };
  return run_scan(std::move(scan), context);
}

RequestStep list_unresponsive_queues(const JsonMap& arguments, const AdminContext&) {
  ShardQueryStep step{{QueryKind::queues, vhost_in(arguments), {}}};
  step.local_only = flag_of(arguments, "local");
  step.next_step = unresponsive_queues;
  step.arguments = arguments;
  return step;
}

// With the flag "global", every row names its vhost.
ColumnNames listed_columns(const JsonMap& arguments) {
  ColumnNames columns = columns_in(arguments);
  if (flag_of(arguments, "global") && std::ranges::count(columns, "vhost") == 0) columns.emplace_back("vhost");
  return columns;
}

RequestStep list_exchanges(const JsonMap& arguments, const AdminContext& context) {
  CatalogScan scan{.exchanges = exchanges_in(context.catalog, queried_vhost(arguments))};
  scan.on_exchange = [columns = listed_columns(arguments)](CatalogScan& self, const broker::Exchange& exchange,
                                                           const AdminContext& now) {
    self.rows.push_back(exchange_row(now.catalog, exchange, columns));
  };
  return run_scan(std::move(scan), context);
}

RequestStep list_bindings(const JsonMap& arguments, const AdminContext& context) {
  return run_scan(binding_scan(context.catalog, queried_vhost(arguments), listed_columns(arguments)), context);
}

// The catalog does not keep who declared an exchange. These are RabbitMQ's words for both cases.
JsonValue author_of_exchange(const JsonValue& name) {
  return name.get_string().empty() || names::is_reserved(name.get_string()) ? "rmq-internal" : "unknown";
}

const Operation kListingOperations[] = {
    {.name = "list_queues",
     .meaning = "Lists queues",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "online", .meaning = "only queues whose node runs"},
                 {.name = "offline", .meaning = "only queues whose node does not run"},
                 {.name = "local", .meaning = "only queues of this node"},
                 {.name = "global", .meaning = "of all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Timeout: {timeout_s}.0 seconds ...\nListing queues for vhost {vhost} ...",
     .timeout_s = 60,
     .columns = kQueueColumns,
     .shown = {"name", "messages"},
     .run = list_queues,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "GET", .path = "/api/queues", .respond = respond_text, .list = queues_step},
                {.method = "GET", .path = "/api/queues/detailed", .respond = respond_text, .list = queues_step},
                {.method = "GET", .path = "/api/queues/{vhost}", .respond = respond_text, .list = queues_step},
                {.method = "GET", .path = "/api/queues/{vhost}/{name}", .respond = respond_queue, .list = queue_step}}},
    {.name = "list_unresponsive_queues",
     .meaning = "Lists queues of running nodes that do not answer",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "local", .meaning = "only queues of this node"},
                 {.name = "queue_timeout", .value = "seconds", .meaning = "accepted for old scripts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing unresponsive queues for vhost {vhost} ...",
     .columns = {"name", "durable", "auto_delete", "arguments", "pid"},
     .shown = {"name"},
     .run = list_unresponsive_queues},
    {.name = "list_exchanges",
     .meaning = "Lists exchanges",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "global", .meaning = "of all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing exchanges for vhost {vhost} ...",
     .columns = {"name", "type", "durable", "auto_delete", "internal", "arguments", unless_null("policy"), "vhost",
                 api_only("message_stats"), api_only(unless_null("messages_delayed")),
                 api_only(unless_null("overdue_ms")),
                 api_only({"name", "user_who_performed_action", author_of_exchange})},
     .shown = {"name", "type"},
     .run = list_exchanges,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/exchanges", respond_list},
                {"GET", "/api/exchanges/{vhost}", respond_list},
                {"GET", "/api/exchanges/{vhost}/{name}", respond_exchange}}},
    {.name = "list_bindings",
     .meaning = "Lists bindings",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "global", .meaning = "of all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing bindings for vhost {vhost}...",
     .columns = kBindingColumns,
     .shown = {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key", "arguments"},
     .run = list_bindings,
     .required_tag = RequiredTag::management,
     .routes =
         {{.method = "GET", .path = "/api/bindings", .respond = respond_bindings, .list = all_bindings_step},
          {.method = "GET", .path = "/api/bindings/{vhost}", .respond = respond_bindings, .list = all_bindings_step},
          {.method = "GET",
           .path = "/api/exchanges/{vhost}/{source}/bindings/source",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list},
          {.method = "GET",
           .path = "/api/exchanges/{vhost}/{destination}/bindings/destination",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list},
          {.method = "GET",
           .path = "/api/queues/{vhost}/{destination}/bindings",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/q/{destination}",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/e/{destination}",
           .respond = respond_plain_list,
           .list = bindings_step,
           .without_vhost = empty_list},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/q/{destination}/{properties_key}",
           .respond = respond_object,
           .list = bindings_step},
          {.method = "GET",
           .path = "/api/bindings/{vhost}/e/{source}/e/{destination}/{properties_key}",
           .respond = respond_object,
           .list = bindings_step}}},
};

}  // namespace

std::span<const Operation> listing_operations() { return kListingOperations; }

}  // namespace warren::manage
