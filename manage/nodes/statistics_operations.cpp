// Operations that show the counters and the resource usage of the cluster and its nodes.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "amqp/emulated_release.hpp"
#include "broker/exchange/types.hpp"
#include "manage/core/count_cells.hpp"
#include "manage/core/erlang_cells.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/access.hpp"
#include "manage/http/rates.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/nodes/node_cells.hpp"
#include "registry/settings.hpp"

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

// The HTTP listeners of a member. RabbitMQ has their ports as texts.
JsonList context_list(const MemberStatus& member) {
  JsonList contexts;
  for (const Listener& one : member.listeners)
    if (one.protocol.starts_with("http") && !one.protocol.ends_with(registry::kListenerSuffix))
      contexts.emplace_back(JsonMap{
          {"description", one.protocol.ends_with("/prometheus") ? "RabbitMQ Prometheus" : "RabbitMQ Management"},
          {"path", "/"},
          {"cowboy_opts", "[]"},
          {"port", std::to_string(one.port)}});
  return contexts;
}

JsonList context_list(const ClusterStatus& status) {
  JsonList contexts;
  for (const MemberStatus& member : status.members)
    for (JsonValue& context : context_list(member)) {
      context.get_object()["node"] = member.name;
      context.get_object()["ssl_opts"] = JsonList{};
      contexts.push_back(std::move(context));
    }
  return contexts;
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
                {"release_series_support_status", "supported"},
                {"disable_stats", false},
                {"enable_queue_totals", false},
                {"is_op_policy_updating_enabled", true},
                {"statistics_db_event_queue", 0}};
  if (flag_of(arguments, "monitors")) {
    found["node"] = status.node;
    found["listeners"] = listener_list(status);
    found["contexts"] = context_list(status);
  }
  return JsonValue(std::move(found));
}

RequestStep add_totals(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  JsonValue totals;
  for (const Row& row : rows) add_cells(totals, row.cells);
  const JsonMap sums = totals.if_object() == nullptr ? JsonMap() : *totals.if_object();
  std::int64_t exchanges = 0;
  std::size_t queues = 0;
  const bool sees_all = flag_of(arguments, "monitors");
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (!sees_all && !context.user->may_open(context.catalog, vhost)) return;
    context.catalog.for_each_exchange(vhost.id, [&](const broker::Exchange&) { ++exchanges; });
    queues += context.catalog.queue_count(vhost.id);
  });
  const auto copy_sum = [&sums](std::string_view name, JsonMap& cells) {
    if (const JsonValue* value = sums.if_contains(name)) cells[name] = *value;
  };
  JsonMap with_totals = arguments;
  for (const std::string_view name : {"message_stats", "churn_rates"}) with_totals[name] = map_of(sums, name);
  with_totals["rates_mode"] = text_of(sums, "rates_mode");
  JsonMap lengths;
  for (const DepthCounter& depth : kDepthCounters) copy_sum(depth.name, lengths);
  with_totals["queue_totals"] = std::move(lengths);
  JsonMap objects;
  for (const std::string_view name : {"channels", "connections", "consumers"}) copy_sum(name, objects);
  objects["exchanges"] = exchanges;
  objects["queues"] = queues;
  with_totals["object_totals"] = std::move(objects);
  return NodeCommandStep{GetClusterStatus{}, {}, overview, std::move(with_totals)};
}

RequestStep get_overview(const JsonMap&, const AdminContext& context) {
  ShardQueryStep step{{QueryKind::totals, {}, {}}};
  step.next_step = add_totals;
  step.arguments["monitors"] = has_tag(context, RequiredTag::monitoring);
  if (flag_of(step.arguments, "monitors")) return step;
  ShardQuery& query = step.query;
  query.user = context.user->principal()->account();
  query.lists_vhosts = !context.user->principal()->has_catalog_permissions();
  if (!query.lists_vhosts) return step;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (query.vhosts.size() < limits::kQueriedVhostsMax && context.user->may_open(context.catalog, vhost))
      query.vhosts.push_back(vhost.id);
  });
  std::ranges::sort(query.vhosts);
  return step;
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
  node["disk_failure_alarm"] = has_alarm("disk_failure");
  node["contexts"] = context_list(member);
  node["exchange_types"] = exchange_type_list();
  node["cluster_links"] = JsonList{};
  add_erlang_cells(node);
  for (const auto& [name, value] : process) node[name] = value;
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
  parts.erase("strategy");
  return AdminResult(JsonValue(JsonMap{{"memory", std::move(parts)}}));
}

AdminError no_such_node(std::string_view name) {
  return {fmt::format("unknown node '{}'", name), kUnavailable, "not_found", {}};
}

RequestStep list_nodes(const JsonMap&, const AdminContext&) {
  ShardQueryStep step{{QueryKind::totals, {}, {}}};
  step.next_step = add_processes;
  return step;
}

RequestStep get_node_memory(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "name");
  if (context.catalog.find_node(name) == nullptr) return AdminResult(no_such_node(name));
  ShardQueryStep step{{QueryKind::process, {}, {}}};
  step.arguments = arguments;
  step.next_step = find_memory;
  return step;
}

RequestStep reset_statistics(const JsonMap& arguments, const AdminContext& context) {
  ShardQueryStep step{{QueryKind::history_reset, {}, {}}};
  step.query.name = text_of(arguments, "node");
  if (!step.query.name.empty() && context.catalog.find_node(step.query.name) == nullptr)
    return AdminResult(no_such_node(step.query.name));
  step.next_step = ignore_rows;
  return step;
}

// ---- authentication ----

// Adds the counters of the node's shards.
RequestStep add_attempts(const Rows& rows, const JsonMap& arguments, const AdminContext&) {
  std::int64_t accepted = 0;
  std::int64_t rejected = 0;
  for (const Row& row : rows) {
    if (text_of(row.cells, "node") != text_of(arguments, "node")) continue;
    accepted += integer_of(row.cells, "auth_attempts_succeeded").value_or(0);
    rejected += integer_of(row.cells, "auth_attempts_failed").value_or(0);
  }
  return AdminResult(JsonList{JsonMap{{"protocol", "amqp091"},
                                      {"auth_attempts", accepted + rejected},
                                      {"auth_attempts_failed", rejected},
                                      {"auth_attempts_succeeded", accepted}}});
}

RequestStep auth_attempts_step(std::string_view node) {
  return ShardQueryStep{.query = {QueryKind::totals, {}, {}}, .next_step = add_attempts, .arguments = {{"node", node}}};
}

RequestStep list_auth_attempts(const JsonMap&, const AdminContext& context) { return auth_attempts_step(context.node); }

RequestStep get_auth_attempts(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "node");
  if (context.catalog.find_node(name) == nullptr) return AdminResult(no_such_node(name));
  return auth_attempts_step(name);
}

// ---- examples for the references ----

MemberStatus example_member() {
  MemberStatus member;
  member.running = true;
  member.listeners.emplace_back().protocol = "http";
  member.cannot_see.emplace_back();
  return member;
}

JsonMap example_churn_rates() { return churn_counts({broker::ChurnCounts{}}, {broker::QueueHostCounts{}}); }

JsonList overview_examples() {
  ClusterStatus status;
  status.members.push_back(example_member());
  JsonMap lengths;
  add_depth(lengths, {broker::QueueDepth{}});
  JsonMap objects;
  for (const std::string_view name : {"channels", "connections", "consumers", "exchanges", "queues"}) objects[name] = 0;
  const JsonMap totals{{"monitors", true},
                       {"message_stats", shard_counts({broker::MessageCounts{}}, {broker::QueueHostCounts{}})},
                       {"churn_rates", example_churn_rates()},
                       {"queue_totals", std::move(lengths)},
                       {"object_totals", std::move(objects)}};
  return JsonList(1, *overview(status, totals));
}

// A node that has just started, and one that has all values.
JsonList node_examples() {
  ProcessStatus complete;
  complete.config_file = "warren.conf";
  complete.auth_mechanisms.emplace_back();
  complete.sync_latency_us = 1;
  complete.damage.emplace();
  JsonMap counters = example_churn_rates();
  counters["rates_mode"] = "basic";
  JsonMap node = node_object(example_member(), node_cells(complete));
  node.insert(counters.begin(), counters.end());
  return JsonList{node_object(example_member(), node_cells(ProcessStatus{})), std::move(node)};
}

const ColumnSpecs kAuthAttemptColumns = {"protocol", integer_column("auth_attempts"),
                                         integer_column("auth_attempts_failed"),
                                         integer_column("auth_attempts_succeeded")};

const Operation kStatisticsOperations[] = {
    {.name = "get_overview",
     .meaning = "Shows the cluster's versions, totals and message rates",
     .is_command = false,
     .app = AppState::any,
     .examples = overview_examples,
     .run = get_overview,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/overview", respond_with_details}}},
    {.name = "list_nodes",
     .meaning = "Lists the nodes of the cluster with their resource usage",
     .is_command = false,
     .app = AppState::any,
     .examples = node_examples,
     .run = list_nodes,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/nodes", respond_plain_list}, {"GET", "/api/nodes/{name}", respond_object}}},
    {.name = "get_node_memory",
     .meaning = "Shows a breakdown of a node's memory usage, in bytes or as percentages",
     .arguments = {{"name"}, {"relative", Presence::optional, ValueType::boolean}},
     .is_command = false,
     .app = AppState::any,
     .run = get_node_memory,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/nodes/{name}/memory"},
                {.method = "GET", .path = "/api/nodes/{name}/memory/relative", .preset = "relative=true"}}},
    {.name = "reset_statistics",
     .meaning = "Clears the statistics history of one node or of all nodes",
     .arguments = {{"node", Presence::optional}},
     .is_command = false,
     .app = AppState::any,
     .run = reset_statistics,
     .routes = {{"DELETE", "/api/reset"}, {"DELETE", "/api/reset/{node}"}}},
    {.name = "list_node_auth_attempt_stats",
     .meaning = "Shows the node's counts of successful and failed AMQP authentication attempts",
     .shape = ResultShape::rows,
     .banner = "Fetching authentication attempt statistics of node {node} ...",
     .columns = kAuthAttemptColumns,
     .run = list_auth_attempts},
    {.name = "get_auth_attempts",
     .meaning = "Shows a node's counts of successful and failed AMQP authentication attempts",
     .arguments = {{"node"}},
     .is_command = false,
     .app = AppState::any,
     .shape = ResultShape::rows,
     .columns = kAuthAttemptColumns,
     .run = get_auth_attempts,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/auth/attempts/{node}", respond_plain_list}}},
};

}  // namespace

std::span<const Operation> statistics_operations() { return kStatisticsOperations; }

}  // namespace warren::manage
