// Listings of queues, exchanges and bindings.
#include <set>
#include <utility>

#include "manage/http/lists/binding_list.hpp"
#include "manage/http/lists/list_columns.hpp"
#include "manage/http/lists/queue_list.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/listings/catalog_rows.hpp"
#include "manage/listings/queue_rows.hpp"
#include "manage/operations/table.hpp"

namespace warren::manage {
namespace {

RequestStep list_queues(const JsonMap& arguments, const AdminContext& context) {
  ShardQuery query{QueryKind::queues, queried_vhost(arguments), columns_in(arguments)};
  if (!query.vhost.empty() && context.catalog.find_vhost(query.vhost) == nullptr) return AdminResult(JsonList{});
  const bool local = flag_of(arguments, "local");
  const bool online = flag_of(arguments, "online");
  const bool offline = flag_of(arguments, "offline");
  if (!offline || online) return ShardQueryStep{std::move(query), local, !local && online == offline};
  JsonList rows;
  for (Row& row : down_queues(query, context)) rows.emplace_back(std::move(row.cells));
  return AdminResult(std::move(rows));
}

// Queues of running nodes that are missing among the rows.
RequestStep unresponsive_queues(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  std::set<std::pair<std::string_view, std::string_view>> responsive;
  for (const Row& row : rows) responsive.emplace(text_of(row.cells, "vhost"), text_of(row.cells, "name"));
  const ShardQuery query{QueryKind::queues, vhost_in(arguments), columns_in(arguments)};
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(query.vhost);
  const broker::NodeDefinition* self = context.catalog.find_node(context.node);
  JsonList missing;
  if (vhost == nullptr) return AdminResult(std::move(missing));
  context.catalog.for_each_queue(vhost->id, [&](const broker::QueueDefinition& queue) {
    const bool is_local = self != nullptr && queue.owner == self->id;
    if (!context.catalog.node_running(queue.owner) || (flag_of(arguments, "local") && !is_local)) return;
    if (!responsive.contains({vhost->name, queue.name}))
      missing.emplace_back(queue_row(query, {context.catalog, queue, nullptr}).cells);
  });
  return AdminResult(std::move(missing));
}

RequestStep list_unresponsive_queues(const JsonMap& arguments, const AdminContext&) {
  ShardQueryStep step{{QueryKind::queues, vhost_in(arguments), {"vhost", "name"}}};
  step.local_only = flag_of(arguments, "local");
  step.next_step = unresponsive_queues;
  step.arguments = arguments;
  return step;
}

RequestStep list_exchanges(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(rows_of_vhosts(arguments, context, [&, columns = columns_in(arguments)](std::string_view vhost) {
    return exchange_rows(context.catalog, vhost, columns);
  }));
}

RequestStep list_bindings(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(rows_of_vhosts(arguments, context, [&, columns = columns_in(arguments)](std::string_view vhost) {
    return binding_rows(context.catalog, vhost, columns);
  }));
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
     .columns = {"name", "type", "durable", "auto_delete", "internal", "arguments", "policy", "vhost",
                 api_only("message_stats")},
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
     .routes = {{.method = "GET", .path = "/api/bindings", .respond = respond_text, .list = all_bindings_step},
                {.method = "GET", .path = "/api/bindings/{vhost}", .respond = respond_text, .list = all_bindings_step},
                {.method = "GET",
                 .path = "/api/exchanges/{vhost}/{source}/bindings/source",
                 .respond = respond_plain_list,
                 .list = bindings_step},
                {.method = "GET",
                 .path = "/api/exchanges/{vhost}/{destination}/bindings/destination",
                 .respond = respond_plain_list,
                 .list = bindings_step},
                {.method = "GET",
                 .path = "/api/queues/{vhost}/{destination}/bindings",
                 .respond = respond_plain_list,
                 .list = bindings_step},
                {.method = "GET",
                 .path = "/api/bindings/{vhost}/e/{source}/q/{destination}",
                 .respond = respond_plain_list,
                 .list = bindings_step},
                {.method = "GET",
                 .path = "/api/bindings/{vhost}/e/{source}/e/{destination}",
                 .respond = respond_plain_list,
                 .list = bindings_step},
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
