// Operations on the connections, channels and consumers of clients.
#include <fmt/core.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "manage/clients/session_rows.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/access.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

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

RequestStep list_unacked(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  const broker::QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr)
    return refuse(fmt::format("there is no queue '{}' in vhost '{}'", text_of(arguments, "queue"), vhost_in(arguments)),
                  kUnavailable, "not_found");
  ShardQuery query{QueryKind::unacked, vhost_in(arguments), columns_in(arguments)};
  query.queue = queue->ref.id;
  if (!has_tag(context, RequiredTag::monitoring)) query.user = context.user->principal()->account();
  const auto oldest = [](Rows rows, const JsonMap&, const AdminContext&) {
    keep_oldest_unacked(rows);
    return rows_result(std::move(rows));
  };
  return ShardQueryStep{.query = std::move(query), .next_step = oldest};
}

RequestStep get_connection(const JsonMap& arguments, const AdminContext&) {
  return ShardQueryStep{{.kind = QueryKind::connections,
                         .vhost = {},
                         .columns = columns_in(arguments),
                         .name = text_in(arguments, "name")}};
}

// "127.0.0.1:41234 -> 127.0.0.1:5672 (1)" is a channel of "127.0.0.1:41234 -> 127.0.0.1:5672".
std::string_view connection_of(std::string_view channel) { return channel.substr(0, channel.rfind(" (")); }

RequestStep add_consumers(const Rows& rows, const JsonMap& arguments, const AdminContext&) {
  const std::string_view name = text_of(arguments, "name");
  for (const Row& row : rows) {
    if (text_of(row.cells, "name") != name) continue;
    ShardQuery query{QueryKind::consumers, {}, columns_of(consumer_column_specs())};
    query.name = connection_of(name);
    return consumers_step(std::move(query), row.cells);
  }
  return AdminResult(JsonList{});
}

RequestStep get_channel(const JsonMap& arguments, const AdminContext&) {
  ShardQuery query{QueryKind::channels, {}, columns_in(arguments)};
  query.name = connection_of(text_of(arguments, "name"));
  return ShardQueryStep{.query = std::move(query), .next_step = add_consumers, .arguments = arguments};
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
  return AdminResult(AdminError{std::string(kNotAuthorisedForObject), kUnavailable, "not_authorised", {}});
}

RequestStep close_connection(const JsonMap& arguments, const AdminContext& context) {
  // A query without a name matches all connections.
  if (text_of(arguments, "name").empty()) return why_not_closed({}, arguments, context);
  const bool is_admin = has_tag(context, RequiredTag::administrator);
  ShardQueryStep step =
      closing_step({}, text_in(arguments, "name"), is_admin ? "" : context.user->principal()->account(), arguments);
  step.arguments = arguments;
  step.next_step = [](const Rows& closed, const JsonMap& wanted, const AdminContext& now) -> RequestStep {
    if (!closed.empty()) return AdminResult(JsonValue());
    // As in RabbitMQ, a connection that has gone since it was listed is no error. A name may be mistyped; a pid is not.
    if (now.user->is_operator() && text_of(wanted, "name").starts_with('<')) return AdminResult(JsonValue());
    if (now.user->is_operator()) return why_not_closed({}, wanted, now);
    ShardQueryStep search{.query = {QueryKind::connections, {}, {"name"}}, .next_step = why_not_closed};
    search.query.name = text_of(wanted, "name");
    return search;
  };
  return step;
}

RequestStep report_closed(const Rows& rows, const JsonMap&, const AdminContext& context) {
  std::string text = fmt::format("Closed {} connections", rows.size());
  bool is_incomplete = false;
  for (const MemberStatus& member : context.cluster_status().members) {
    const broker::NodeDefinition* node = context.catalog.find_node(member.name);
    if (member.is_reachable || node == nullptr || (!node->running && !node->may_return)) continue;
    text += fmt::format("\nNode {} did not respond and may still have open connections", member.name);
    // As in RabbitMQ, a crashed node is no reason to fail.
    is_incomplete |= !context.catalog.peer(node->id).seems_gone;
  }
  if (is_incomplete) return refuse(std::move(text), kTemporary, "node_down");
  return AdminResult(JsonValue(text));
}

RequestStep close_all_connections(const JsonMap& arguments, const AdminContext&) {
  ShardQueryStep step = closing_step(queried_vhost(arguments), {}, {}, arguments);
  step.next_step = report_closed;
  return step;
}

RequestStep close_all_user_connections(const JsonMap& arguments, const AdminContext& context) {
  // The node does not know which external users exist. A query without a user matches all connections.
  const bool may_be_external = context.rules.logins.has_external_backend() && !text_of(arguments, "username").empty();
  if (auto unknown = may_be_external ? std::nullopt : unknown_user(arguments, context))
    return AdminResult(std::move(*unknown));
  ShardQueryStep step = closing_step({}, {}, text_in(arguments, "username"), arguments);
  step.query.is_of_any_backend = true;
  step.next_step = report_closed;
  return step;
}

RequestStep close_user_connections(const JsonMap& arguments, const AdminContext& context) {
  const std::string user = text_in(arguments, "username");
  const bool is_admin = has_tag(context, RequiredTag::administrator);
  if (user != context.user->name() && !is_admin)
    return refuse(std::string(kNotAuthorisedForObject), kUnavailable, "not_authorised");
  ShardQueryStep step = closing_step({}, {}, is_admin ? user : context.user->principal()->account(), arguments);
  step.query.is_of_any_backend = is_admin;
  step.next_step = ignore_rows;
  return step;
}

// ---- single active consumers ----

// The rows of consumers, without the column that asks for their queues, or the object that they belong to. The rows of
// `queues` name the active consumers.
AdminResult consumer_list(Rows consumers, const Rows& queues, const JsonMap& arguments) {
  std::map<std::string_view, std::string_view> active;  // by the id of the queue
  for (const Row& row : queues) active[row.sort_key] = text_of(row.cells, kActiveConsumer);
  JsonList list;
  for (Row& row : consumers) {
    JsonMap& consumer = row.cells;
    const JsonValue& queue = consumer[kSingleActiveQueue];
    if (const auto found = queue.is_null() ? active.end() : active.find(to_json(queue)); found != active.end()) {
      const bool is_active = found->second == row.sort_key;
      if (JsonValue* cell = consumer.if_contains("active")) *cell = is_active;
      if (JsonValue* cell = consumer.if_contains("activity_status")) *cell = is_active ? "single_active" : "waiting";
    }
    consumer.erase(kSingleActiveQueue);
    list.emplace_back(std::move(consumer));
  }
  if (!arguments.contains("object")) return AdminResult(std::move(list));
  JsonList objects;
  objects.emplace_back(map_of(arguments, "object")).get_object()[kConsumerDetails] = std::move(list);
  return AdminResult(std::move(objects));
}

// The queues of these consumers that allow only one to be active.
std::vector<QueueId> single_active_queues(const Rows& consumers) {
  std::set<QueueId> queues;
  for (const Row& row : consumers)
    if (const auto queue = integer_of(row.cells, kSingleActiveQueue);
        queue && queues.size() < limits::kQueriedQueuesMax)
      queues.emplace(static_cast<std::uint64_t>(*queue));
  return {queues.begin(), queues.end()};
}

RequestStep query_queues(Rows rows, const JsonMap& arguments, const AdminContext& context) {
  const bool takes_long = rows.size() > limits::kShortRowsMax;
  const auto consumers = std::make_shared<Rows>(std::move(rows));
  const auto step =
      std::make_shared<ShardQueryStep>(ShardQueryStep{{QueryKind::queues, {}, {std::string(kActiveConsumer)}}});
  step->arguments = arguments;
  step->next_step = [takes_long, consumers](Rows queues, const JsonMap& kept, const AdminContext&) {
    return compute_result(takes_long, [consumers, queues = std::move(queues), kept] {
      return consumer_list(std::move(*consumers), queues, kept);
    });
  };
  return compute_then(
      takes_long, [step, consumers] { step->query.only = single_active_queues(*consumers); }, context,
      [step](const AdminContext& now) -> RequestStep {
        if (step->query.only.empty()) return next_step(*step, {}, now);
        return *step;
      });
}

const Operation kClientOperations[] = {
    {.name = "list_connections",
     .meaning = "Lists client connections",
     .arguments = {{"columns", Presence::rest}},
     .shape = ResultShape::rows,
     .banner = "Listing connections ...",
     .columns = connection_column_specs(),
     .shown = {"user", "peer_host", "peer_port", "state"},
     .run = list_connections,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/connections", respond_list},
                {"GET", "/api/vhosts/{vhost}/connections", respond_plain_list},
                {"GET", "/api/connections/username/{user}", respond_own_list}}},
    {.name = "get_connection",
     .meaning = "Shows one connection",
     .arguments = {{"name"}},
     .is_command = false,
     .shape = ResultShape::rows,
     .columns = connection_column_specs(),
     .run = get_connection,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/connections/{name}", respond_connection}}},
    {.name = "list_channels",
     .meaning = "Lists client channels",
     .arguments = {{"columns", Presence::rest}},
     .shape = ResultShape::rows,
     .banner = "Listing channels ...",
     .columns = channel_column_specs(),
     .shown = {"pid", "user", "consumer_count", "messages_unacknowledged"},
     .run = list_channels,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/channels", respond_list},
                {"GET", "/api/vhosts/{vhost}/channels", respond_plain_list},
                {.method = "GET",
                 .path = "/api/connections/{connection_details.name}/channels",
                 .respond = respond_own_list,
                 .id = "list_channels_by_connection"}}},
    {.name = "get_channel",
     .meaning = "Shows one channel with its consumers",
     .arguments = {{"name"}},
     .is_command = false,
     .shape = ResultShape::rows,
     .columns = channel_column_specs(),
     .run = get_channel,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/channels/{name}", respond_channel}}},
    {.name = "list_consumers",
     .meaning = "Lists consumers",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing consumers in vhost {vhost} ...",
     .columns = consumer_column_specs(),
     .shown = {"queue_name", "channel_pid", "consumer_tag", "ack_required", "prefetch_count", "active", "arguments"},
     .run = list_consumers,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/consumers", respond_plain_list},
                {.method = "GET",
                 .path = "/api/consumers/{vhost}",
                 .respond = respond_plain_list,
                 .is_open_to_monitors = true}}},
    {.name = "list_unacked",
     .meaning = "Lists the 100 oldest unacked messages of a queue, with their consumers",
     .arguments = {{"queue"}, {"columns", Presence::rest}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing unacked messages of queue '{queue}' in vhost '{vhost}' ...",
     .columns = unacked_column_specs(),
     .shown = {"age_ms", "delivery_tag", "consumer_tag", "channel_name"},
     .run = list_unacked,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/queues/{vhost}/{queue}/unacked"}}},
    {.name = "close_connection",
     .meaning = "Closes a client connection, identified by its name or pid",
     .arguments = {{"name"}, {"reason"}},
     .banner = "Closing connection {name}, reason: {reason}...",
     .run = close_connection,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/connections/{name}"}}},
    {.name = "close_all_connections",
     .meaning = "Closes all client connections in a virtual host",
     .arguments = {{"reason"}},
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Closing connections in vhost {vhost}, reason: {reason}...",
     .run = close_all_connections},
    {.name = "close_all_user_connections",
     .meaning = "Closes all of a user's connections",
     .arguments = {{"username"}, {"reason"}},
     .shape = ResultShape::text,
     .banner = "Closing connections of user {username}, reason: {reason}...",
     .run = close_all_user_connections},
    {.name = "close_user_connections",
     .meaning = "Closes all of a user's connections; only administrators can specify another user",
     .arguments = {{"username"}, {"reason", Presence::optional}},
     .is_command = false,
     .run = close_user_connections,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/connections/username/{username}"}}},
};

}  // namespace

std::span<const Operation> client_operations() { return kClientOperations; }

ShardQueryStep consumers_step(ShardQuery query, std::optional<JsonMap> object) {
  query.columns.emplace_back(kSingleActiveQueue);
  ShardQueryStep step{std::move(query)};
  if (object) step.arguments["object"] = *std::move(object);
  step.next_step = query_queues;
  return step;
}

}  // namespace warren::manage
