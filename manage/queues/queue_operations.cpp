// Listings of queues.
#include <algorithm>
#include <memory>
#include <utility>

#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/lists/queue_list.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/queues/queue_columns.hpp"
#include "manage/queues/queue_rows.hpp"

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

// Queues of running nodes that are missing among the rows. `newest`: the last queue that existed when the shards were
// asked, which can be seconds ago if a node is unresponsive.
RequestStep unresponsive_queues(Rows rows, QueueId newest, const JsonMap& arguments, const AdminContext& context) {
  const ShardQuery query{QueryKind::queues, vhost_in(arguments), columns_in(arguments)};
  const broker::NodeDefinition* self = context.catalog.find_node(context.node);
  CatalogScan scan{queues_in(context.catalog, query.vhost)};
  std::erase_if(scan.queues, [newest](QueueId id) { return id > newest; });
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

RequestStep list_unresponsive_queues(const JsonMap& arguments, const AdminContext& context) {
  ShardQueryStep step{{QueryKind::queues, vhost_in(arguments), {}}};
  step.local_only = flag_of(arguments, "local");
  step.next_step = [newest = context.catalog.counters().queue](Rows rows, const JsonMap& given,
                                                               const AdminContext& now) {
    return unresponsive_queues(std::move(rows), newest, given, now);
  };
  step.arguments = arguments;
  return step;
}

const Operation kQueueOperations[] = {
    {.name = "list_queues",
     .meaning = "Lists queues",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "online", .meaning = "only queues whose node is running"},
                 {.name = "offline", .meaning = "only queues whose node is not running"},
                 {.name = "local", .meaning = "only queues owned by this node"},
                 {.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Timeout: {timeout_s}.0 seconds ...\nListing queues for vhost {vhost} ...",
     .timeout_s = 60,
     .columns = queue_column_specs(),
     .shown = {"name", "messages"},
     .run = list_queues,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "GET", .path = "/api/queues", .respond = respond_text, .list = queues_step},
                {.method = "GET", .path = "/api/queues/detailed", .respond = respond_text, .list = queues_step},
                {.method = "GET", .path = "/api/queues/{vhost}", .respond = respond_text, .list = queues_step},
                {.method = "GET", .path = "/api/queues/{vhost}/{name}", .respond = respond_queue, .list = queue_step}}},
    {.name = "list_unresponsive_queues",
     .meaning = "Lists queues that do not respond although their node is running",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "local", .meaning = "only queues owned by this node"},
                 {.name = "queue_timeout", .value = "seconds", .meaning = "ignored; accepted for compatibility"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing unresponsive queues for vhost {vhost} ...",
     .columns = {"name", "durable", "auto_delete", "arguments", "pid"},
     .shown = {"name"},
     .run = list_unresponsive_queues},
};

}  // namespace

std::span<const Operation> queue_operations() { return kQueueOperations; }

}  // namespace warren::manage
