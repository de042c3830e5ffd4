#include "manage/http/steps/api_steps.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/base64.hpp"
#include "base/emulated_release.hpp"
#include "base/limits.hpp"
#include "base/password.hpp"
#include "broker/exchange/types.hpp"
#include "manage/http/counts/rates.hpp"
#include "manage/listings/catalog_rows.hpp"
#include "manage/listings/count_cells.hpp"
#include "manage/listings/node_cells.hpp"

namespace warren::manage {
namespace {

// ---- overview ----

JsonList exchange_type_list() {
  JsonList types;
  for (const broker::ExchangeTypeInfo* type : broker::exchange_types())
    types.emplace_back(JsonMap{{"name", type->name}, {"description", ""}, {"enabled", true}});
  return types;
}

JsonList listener_list(const ClusterStatus& status) {
  JsonList listeners;
  for (const MemberStatus& member : status.members)
    for (const Listener& one : member.listeners)
      listeners.emplace_back(JsonMap{{"node", member.name},
                                     {"protocol", one.protocol},
                                     {"ip_address", one.interface},
                                     {"port", one.port},
                                     {"socket_opts", JsonMap{}}});
  return listeners;
}

AdminResult overview(const ClusterStatus& status, const JsonMap& arguments) {
  JsonMap found{{"management_version", kEmulatedRelease},
                {"rabbitmq_version", kEmulatedRelease},
                {"product_version", kEmulatedRelease},
                {"product_name", "Warren"},
                {"rates_mode", text_of(arguments, "rates_mode")},
                {"sample_retention_policies", JsonMap{{"global", JsonList{600, 3600, 28800, 86400}},
                                                      {"basic", JsonList{600, 3600}},
                                                      {"detailed", JsonList{600}}}},
                {"message_stats", map_of(arguments, "message_stats")},
                {"churn_rates", map_of(arguments, "churn_rates")},
                {"cluster_name", status.cluster_name},
                {"erlang_version", "not used"},
                {"erlang_full_version", "not used"},
                {"exchange_types", exchange_type_list()},
                {"queue_totals", map_of(arguments, "queue_totals")},
                {"object_totals", map_of(arguments, "object_totals")},
                {"disable_stats", false},
                {"enable_queue_totals", false},
                {"is_op_policy_updating_enabled", true},
                {"statistics_db_event_queue", 0}};
  if (flag_of(arguments, "monitors")) {
    found["node"] = status.node;
    found["listeners"] = listener_list(status);
    found["contexts"] = JsonList{};
  }
  return JsonValue(std::move(found));
}

RequestStep add_totals(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  JsonValue totals;
  for (const Row& row : rows) add_cells(totals, row.cells);
  const JsonMap sums = totals.if_object() == nullptr ? JsonMap() : *totals.if_object();
  std::int64_t exchanges = 0;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    context.catalog.for_each_exchange(vhost.id, [&](const broker::Exchange&) { ++exchanges; });
  });
  const auto selected = [&sums](std::initializer_list<std::string_view> names) {
    JsonMap cells;
    for (const std::string_view name : names)
      if (const JsonValue* value = sums.if_contains(name)) cells[name] = *value;
    return cells;
  };
  JsonMap with_totals = arguments;
  for (const std::string_view name : {"message_stats", "churn_rates"}) with_totals[name] = map_of(sums, name);
  with_totals["rates_mode"] = text_of(sums, "rates_mode");
  with_totals["queue_totals"] = selected({"messages", "messages_ready", "messages_unacknowledged"});
  JsonMap objects = selected({"channels", "connections", "consumers"});
  objects["exchanges"] = exchanges;
  objects["queues"] = context.catalog.queue_count();
  with_totals["object_totals"] = std::move(objects);
  return NodeCommandStep{GetClusterStatus{}, {}, overview, std::move(with_totals)};
}

// ---- nodes ----

// The values of a running member come from its own process.
JsonMap node_object(const MemberStatus& member, const JsonMap& process) {
  JsonMap node{{"name", member.name}, {"type", member.kind}, {"running", member.running}};
  if (!member.running || process.empty()) return node;
  const auto has_alarm = [&member](std::string_view resource) {
    return std::ranges::find(member.alarms, resource) != member.alarms.end();
  };
  JsonList partitions;
  for (const std::string& other : member.cannot_see) partitions.emplace_back(other);
  node["being_drained"] = member.draining;
  node["partitions"] = std::move(partitions);
  node["mem_alarm"] = has_alarm("memory");
  node["disk_free_alarm"] = has_alarm("disk");
  for (const auto& [name, value] : process)
    if (name != kMemoryParts) node[name] = value;
  return node;
}

AdminResult nodes(const ClusterStatus& status, const JsonMap& processes) {
  JsonList objects;
  for (const MemberStatus& member : status.members)
    objects.emplace_back(node_object(member, map_of(processes, member.name)));
  return JsonValue(std::move(objects));
}

// `counters`: of each node, by its name.
RequestStep add_members(const Rows& rows, const JsonMap& counters, const AdminContext&) {
  JsonMap processes;
  for (const Row& row : rows) {
    JsonMap process = row.cells;
    for (const auto& [name, counter] : map_of(counters, row.sort_key)) process[name] = counter;
    processes[row.sort_key] = std::move(process);
  }
  return NodeCommandStep{GetClusterStatus{}, {}, nodes, std::move(processes)};
}

RequestStep add_processes(const Rows& rows, const JsonMap&, const AdminContext&) {
  ShardQueryStep step{{QueryKind::process, {}, {}}};
  for (const Row& row : rows) {
    JsonValue& node = step.arguments[text_of(row.cells, "node")];
    add_cells(node, map_of(row.cells, "churn_rates"));
    (*node.if_object())["rates_mode"] = text_of(row.cells, "rates_mode");
    for (const auto& [name, usage] : map_of(row.cells, "usage")) (*node.if_object())[name] = usage;
  }
  step.next_step = add_members;
  return step;
}

// A stopped node has no row.
RequestStep find_memory(const Rows& rows, const JsonMap& arguments, const AdminContext&) {
  const auto row = std::ranges::find(rows, text_of(arguments, "name"), &Row::sort_key);
  if (row == rows.end()) return AdminResult(JsonValue(JsonMap{{"memory", "not_available"}}));
  JsonMap parts = map_of(row->cells, kMemoryParts);
  if (!flag_of(arguments, "relative")) return AdminResult(JsonValue(JsonMap{{"memory", std::move(parts)}}));
  const std::int64_t total = std::max<std::int64_t>(integer_of(map_of(parts, "total"), "rss").value_or(0), 1);
  for (auto& [name, part] : parts)
    if (part.is_number()) part = part.to_number<std::int64_t>() * 100 / total;
  parts["total"] = 100;
  return AdminResult(JsonValue(JsonMap{{"memory", std::move(parts)}}));
}

AdminError no_such_node(std::string_view name) {
  return {fmt::format("unknown node '{}'", name), kUnavailable, "not_found", {}};
}

// ---- users ----

// The hash for the new user, from one of password and password_hash; empty: no password matches.
Result<std::string, AdminError> password_hash_in(const JsonMap& body, std::uint32_t salt) {
  const bool has_hash = body.contains("password_hash");
  if (has_hash && body.contains("password")) return invalid_argument("both_password_and_password_hash_are_provided");
  const std::string_view password = text_of(body, "password");
  if (!has_hash) return password.empty() ? std::string() : hash_password(password, salt);
  const std::string_view hash = text_of(body, "password_hash");
  if (!decode_base64(hash)) return invalid_argument(fmt::format("not_base64: {}", hash));
  return std::string(hash);
}

// A definitions file with the user, and with the limits and permissions in the request.
JsonMap user_definitions(const ApiRequest& request, const broker::UserDefinition& user) {
  const std::string_view algorithm = hashing_algorithm(user.password_hash);
  JsonMap written{{"name", user.name},
                  {"password_hash", user.password_hash},
                  {"hashing_algorithm", algorithm.empty() ? kPasswordSha256 : algorithm},
                  {"tags", JsonList(user.tags.begin(), user.tags.end())}};
  if (const JsonValue* limits = request.body.if_contains("limits")) written["limits"] = *limits;
  JsonList permissions;
  if (!request.existed)
    for (const auto& [vhost, value] : map_of(request.body, "permissions")) {
      JsonMap permission = value.if_object() == nullptr ? JsonMap{} : *value.if_object();
      permission["user"] = user.name;
      permission["vhost"] = vhost;
      permissions.emplace_back(std::move(permission));
    }
  return {{"users", JsonList{std::move(written)}}, {"permissions", std::move(permissions)}};
}

}  // namespace

RequestStep run_named_operation(const ApiRequest& request, const AdminContext& context) {
  const JsonValue* arguments = request.body.if_contains("arguments");
  if (arguments != nullptr && arguments->if_object() == nullptr)
    return AdminResult(invalid_argument("arguments must be an object"));
  return first_step({std::string(text_of(request.body, "operation")), map_of(request.body, "arguments")}, context);
}

RequestStep whoami_step(const ApiRequest& request, const AdminContext&) {
  JsonList tags;
  for (const std::string& tag : request.caller.tags) tags.emplace_back(tag);
  return AdminResult(JsonValue(JsonMap{{"name", request.caller.user}, {"tags", std::move(tags)}}));
}

RequestStep overview_step(const ApiRequest& request, const AdminContext&) {
  const Result<SampleRanges, std::string> ranges = sample_ranges(request);
  if (!ranges) return AdminResult(invalid_argument(ranges.error()));
  ShardQueryStep step{{QueryKind::totals, {}, {}}};
  step.query.samples = *ranges;
  step.next_step = add_totals;
  step.arguments["monitors"] = request.caller.sees_all_clients;
  return step;
}

RequestStep cluster_name_step(const ApiRequest&, const AdminContext&) {
  return NodeCommandStep{GetClusterStatus{}, {}, [](const ClusterStatus& status, const JsonMap&) -> AdminResult {
                           return JsonValue(JsonMap{{"name", status.cluster_name}});
                         }};
}

RequestStep nodes_step(const ApiRequest& request, const AdminContext&) {
  const Result<SampleRanges, std::string> ranges = sample_ranges(request);
  if (!ranges) return AdminResult(invalid_argument(ranges.error()));
  ShardQueryStep step{{QueryKind::totals, {}, {}}};
  step.query.samples = *ranges;
  step.next_step = add_processes;
  return step;
}

RequestStep node_memory_step(const ApiRequest& request, const AdminContext& context) {
  const std::string_view name = text_of(request.path, "name");
  if (context.catalog.find_node(name) == nullptr) return AdminResult(no_such_node(name));
  ShardQueryStep step{{QueryKind::process, {}, {}}};
  step.arguments = {{"name", name}, {"relative", request.route->path.ends_with("/relative")}};
  step.next_step = find_memory;
  return step;
}

RequestStep node_attempts_step(const ApiRequest& request, const AdminContext& context) {
  const std::string_view name = text_of(request.path, "node");
  if (context.catalog.find_node(name) == nullptr) return AdminResult(no_such_node(name));
  return auth_attempts_step(name);
}

RequestStep reset_step(const ApiRequest& request, const AdminContext& context) {
  ShardQueryStep step{{QueryKind::history_reset, {}, {}}};
  step.query.name = text_of(request.path, "node");
  if (!step.query.name.empty() && context.catalog.find_node(step.query.name) == nullptr)
    return AdminResult(no_such_node(step.query.name));
  step.next_step = [](const Rows&, const JsonMap&, const AdminContext&) -> RequestStep {
    return AdminResult(JsonValue());
  };
  return step;
}

RequestStep put_vhost_step(const ApiRequest& request, const AdminContext& context) {
  JsonMap vhost{{"name", request.path.at("name")}};
  for (const std::string_view name : {"description", "default_queue_type"})
    if (const JsonValue* value = request.body.if_contains(name)) vhost[name] = *value;
  if (const JsonValue* tags = request.body.if_contains("tags")) vhost["tags"] = list_from(*tags);
  if (const JsonValue* tracing = request.body.if_contains("tracing")) {
    const auto* text = tracing->if_string();
    vhost["tracing"] = text == nullptr ? *tracing : JsonValue(*text == "true");
  }
  JsonMap definitions{{"vhosts", JsonList{std::move(vhost)}}};
  if (!request.existed)
    definitions["permissions"] = JsonList{JsonMap{{"user", request.caller.user},
                                                  {"vhost", request.path.at("name")},
                                                  {"configure", ".*"},
                                                  {"write", ".*"},
                                                  {"read", ".*"}}};
  return NodeCommandStep{ImportFile{to_json(definitions), {}, context.salt}};
}

RequestStep import_step(const ApiRequest& request, const AdminContext& context) {
  return NodeCommandStep{ImportFile{request.text, std::string(text_of(request.path, "vhost")), context.salt}};
}

RequestStep users_step(const ApiRequest&, const AdminContext& context) {
  return AdminResult(user_rows(context.catalog, {"user", "tags", "password_hash", "hashing_algorithm", "limits"}));
}

RequestStep put_user_step(const ApiRequest& request, const AdminContext& context) {
  const std::string name(text_of(request.path, "username"));
  if (name.empty() || name.size() > warren::limits::kUserNameBytesMax)
    return AdminResult(invalid_argument("invalid user name"));
  const JsonValue* tags = request.body.if_contains("tags");
  if (tags == nullptr) return AdminResult(invalid_argument("tags_not_present"));
  Result<std::string, AdminError> hash = password_hash_in(request.body, context.salt);
  if (!hash) return AdminResult(std::move(hash.error()));
  broker::UserDefinition user{name, std::move(*hash), {}};
  for (const JsonValue& tag : list_from(*tags)) user.tags.emplace_back(*tag.if_string());
  if (request.body.contains("limits") || (!request.existed && request.body.contains("permissions")))
    return NodeCommandStep{ImportFile{to_json(user_definitions(request, user)), {}, context.salt}};
  return propose(broker::PutUser{std::move(user)});
}

}  // namespace warren::manage
