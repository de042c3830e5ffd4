// Listings of queues, exchanges, bindings and clients.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "manage/listings/catalog_rows.hpp"
#include "manage/listings/queue_rows.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

bool has_tag(const AdminContext& context, std::string_view tag) {
  const broker::UserDefinition* user = context.catalog.find_user(context.user);
  return user != nullptr && std::ranges::find(user->tags, tag) != user->tags.end();
}

// Empty: all.
std::string queried_vhost(const JsonMap& arguments) {
  return flag_of(arguments, "global") ? std::string() : vhost_in(arguments);
}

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

RequestStep list_connections(const JsonMap& arguments, const AdminContext&) {
  return ShardQueryStep{{QueryKind::connections, {}, columns_in(arguments)}};
}

RequestStep list_channels(const JsonMap& arguments, const AdminContext&) {
  return ShardQueryStep{{QueryKind::channels, {}, columns_in(arguments)}};
}

RequestStep list_consumers(const JsonMap& arguments, const AdminContext& context) {
  ShardQuery query{QueryKind::consumers, queried_vhost(arguments), columns_in(arguments)};
  if (!query.vhost.empty() && context.catalog.find_vhost(query.vhost) == nullptr) return AdminResult(JsonList{});
  return consumers_step(std::move(query));
}

// ---- closing connections ----

ShardQueryStep closing_step(std::string vhost, std::string name, std::string user, const JsonMap& arguments) {
  ShardQuery query{QueryKind::closing, std::move(vhost), {}};
  query.name = std::move(name);
  query.user = std::move(user);
  query.reason = text_of(arguments, "reason");
  return {std::move(query)};
}

// The connection does not exist, or belongs to another user.
RequestStep why_not_closed(const Rows& found, const JsonMap&, const AdminContext&) {
  if (found.empty()) return AdminResult(AdminError{"No such connection was found", kUnavailable, "not_found", {}});
  return AdminResult(AdminError{"User not authorised to access object", kUnavailable, "not_authorised", {}});
}

RequestStep close_connection(const JsonMap& arguments, const AdminContext& context) {
  // A query without a name matches all connections.
  if (text_of(arguments, "name").empty()) return why_not_closed({}, arguments, context);
  const bool is_admin = context.user.empty() || has_tag(context, "administrator");
  ShardQueryStep step =
      closing_step({}, text_in(arguments, "name"), is_admin ? "" : std::string(context.user), arguments);
  step.arguments = arguments;
  step.next_step = [](const Rows& closed, const JsonMap& wanted, const AdminContext& now) -> RequestStep {
    if (!closed.empty()) return AdminResult(JsonValue());
    if (now.user.empty()) return why_not_closed({}, wanted, now);
    ShardQueryStep search{.query = {QueryKind::connections, {}, {"name"}}, .next_step = why_not_closed};
    search.query.name = text_of(wanted, "name");
    return search;
  };
  return step;
}

RequestStep report_closed(const Rows& rows, const JsonMap&, const AdminContext&) {
  return AdminResult(JsonValue(fmt::format("Closed {} connections", rows.size())));
}

RequestStep close_all_connections(const JsonMap& arguments, const AdminContext&) {
  ShardQueryStep step = closing_step(queried_vhost(arguments), {}, {}, arguments);
  step.next_step = report_closed;
  return step;
}

RequestStep close_all_user_connections(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_user(arguments, context)) return AdminResult(std::move(*unknown));
  ShardQueryStep step = closing_step({}, {}, text_in(arguments, "username"), arguments);
  step.next_step = report_closed;
  return step;
}

// ---- single active consumers ----

// The rows of consumers, without the column that asks for their queues, or the object that they belong to.
AdminResult consumer_list(JsonList rows, const JsonMap& arguments) {
  for (JsonValue& row : rows) row.if_object()->erase(kSingleActiveQueue);
  if (!arguments.contains("object")) return AdminResult(std::move(rows));
  JsonMap object = map_of(arguments, "object");
  object[kConsumerDetails] = std::move(rows);
  return AdminResult(JsonList{std::move(object)});
}

// Marks the consumers that `rows`, of their queues, name as the active ones.
RequestStep mark_active(const Rows& rows, const JsonMap& arguments, const AdminContext&) {
  std::map<std::string_view, std::string_view> active;  // by the id of the queue
  for (const Row& row : rows) active[row.sort_key] = text_of(row.cells, kActiveConsumer);
  JsonList consumers = list_of(arguments, "consumers");
  const JsonList& keys = list_of(arguments, "keys");
  for (std::size_t i = 0; i < consumers.size(); ++i) {
    JsonMap& consumer = *consumers[i].if_object();
    const JsonValue& queue = consumer[kSingleActiveQueue];
    const auto found = queue.is_null() ? active.end() : active.find(to_json(queue));
    if (found == active.end()) continue;
    const bool is_active = found->second == std::string_view(*keys[i].if_string());
    if (JsonValue* cell = consumer.if_contains("active")) *cell = is_active;
    if (JsonValue* cell = consumer.if_contains("activity_status")) *cell = is_active ? "single_active" : "waiting";
  }
  return consumer_list(std::move(consumers), arguments);
}

RequestStep query_queues(const Rows& rows, const JsonMap& arguments, const AdminContext&) {
  ShardQueryStep step{{QueryKind::queues, {}, {std::string(kActiveConsumer)}}};
  JsonList consumers;
  JsonList keys;
  std::set<std::int64_t> queues;
  for (const Row& row : rows) {
    consumers.emplace_back(row.cells);
    keys.emplace_back(row.sort_key);
    const std::optional<std::int64_t> queue = integer_of(row.cells, kSingleActiveQueue);
    if (queue) queues.insert(*queue);
  }
  if (queues.empty()) return consumer_list(std::move(consumers), arguments);
  for (const std::int64_t queue : queues)
    if (step.query.only.size() < limits::kQueriedQueuesMax)
      step.query.only.emplace_back(static_cast<std::uint64_t>(queue));
  step.arguments = arguments;
  step.arguments["consumers"] = std::move(consumers);
  step.arguments["keys"] = std::move(keys);
  step.next_step = mark_active;
  return step;
}

constexpr Handler kListingHandlers[] = {
    {"list_queues", list_queues},
    {"list_exchanges", list_exchanges},
    {"list_bindings", list_bindings},
    {"list_connections", list_connections},
    {"list_channels", list_channels},
    {"list_consumers", list_consumers},
    {"close_connection", close_connection},
    {"close_all_connections", close_all_connections},
    {"close_all_user_connections", close_all_user_connections},
};

}  // namespace

std::span<const Handler> listing_handlers() { return kListingHandlers; }

ShardQueryStep consumers_step(ShardQuery query, std::optional<JsonMap> object) {
  query.columns.emplace_back(kSingleActiveQueue);
  ShardQueryStep step{std::move(query)};
  if (object) step.arguments["object"] = *std::move(object);
  step.next_step = query_queues;
  return step;
}

Rows down_queues(const ShardQuery& query, const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  Rows rows;
  const auto add = [&](const broker::QueueDefinition& queue) {
    const bool down = !catalog.node_running(queue.owner);
    const bool unreachable =
        std::ranges::find(context.condition.unreachable, queue.owner) != context.condition.unreachable.end();
    const QueueListing listing{catalog, queue, nullptr, {}, !down};
    if ((down || unreachable) && matches_query(query, listing)) rows.push_back(queue_row(query, listing));
  };
  for (const QueueId id : query.only)
    if (const broker::QueueDefinition* queue = catalog.queue(id)) add(*queue);
  if (query.only.empty())
    catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      if (query.vhost.empty() || vhost.name == query.vhost) catalog.for_each_queue(vhost.id, add);
    });
  std::ranges::sort(rows, {}, &Row::sort_key);
  return rows;
}

}  // namespace warren::manage
