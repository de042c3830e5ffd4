#include "tools/ctl/migrate/brokers.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl {
namespace {

constexpr std::int64_t kRabbitTimeout_ms = 120'000;

JsonList items_of(JsonValue value) { return value.is_array() ? std::move(value.get_array()) : JsonList(); }

// Returns the messages that one node holds for a delayed exchange, or kUnknownCount.
std::int64_t delayed_messages_at(const NodeUrl& node, std::string_view vhost, std::string_view exchange) {
  constexpr std::int64_t kTimeout_ms = 5000;
  const std::string path = fmt::format("/api/exchanges/{}/{}", encode_percent(vhost), encode_percent(exchange));
  const auto reply = send_http(node, path, {}, kTimeout_ms);
  if (!reply) return kUnknownCount;
  if (reply->status == 404) return 0;
  const auto value = read_trusted_json(reply->body);
  return value ? integer_of(fields_of(*value), "messages_delayed").value_or(kUnknownCount) : kUnknownCount;
}

}  // namespace

Result<NodeUrl, std::string> read_rabbit_url(std::string text) {
  const Result<Url, UrlError> url = parse_url(text, /*not_in_login=*/"");
  const bool is_http = url && (url->scheme == "http" || url->scheme == "https");
  std::optional<NodeUrl> node = is_http ? node_at(*url) : std::nullopt;
  if (!node) return std::string("the URL must point to RabbitMQ's HTTP API: http[s]://USER:PASSWORD@HOST:15672");
  node->has_tls = url->scheme == "https";
  if (node->has_tls && !url->port) node->port = 443;
  // The URL may have been copied from a page of the management UI, such as "/#/queues".
  node->prefix = url->path.substr(0, url->path.find('#'));
  for (const std::string_view end : {"/", "/api"})
    if (node->prefix.ends_with(end)) node->prefix.resize(node->prefix.size() - end.size());
  return *std::move(node);
}

void Brokers::fail(std::string error) {
  if (ok()) error_ = std::move(error);
}

// ---- Warren ----

JsonValue Brokers::ask_warren(std::string operation, JsonMap arguments) {
  if (!ok()) return {};
  auto answer = warren_.send_request({std::move(operation), std::move(arguments)}, -1);
  if (answer && *answer) return std::move(**answer);
  fail(answer ? answer->error().message : fmt::format("node {} is not responding", warren_.name()));
  return {};
}

JsonList Brokers::warren_rows(std::string operation, JsonMap arguments) {
  return items_of(ask_warren(std::move(operation), std::move(arguments)));
}

JsonMap Brokers::warren_definitions() {
  const JsonValue text = ask_warren("export_definitions");
  const auto value = read_trusted_json(text.is_string() ? std::string_view(text.get_string()) : "");
  if (!value) fail("the node sent no definitions");
  return value ? fields_of(*value) : JsonMap();
}

Usage Brokers::warren_usage() {
  Usage usage;
  for (const JsonValue& row : warren_rows("list_vhosts")) {
    const std::string_view vhost = text_of(fields_of(row), "name");
    if (!scope_.has_vhost(vhost)) continue;
    for (const JsonValue& queue :
         warren_rows("list_queues",
                     {{"vhost", vhost}, {"columns", JsonList{"name", "type", "exclusive", "state", "messages"}}}))
      add_queue(vhost, fields_of(queue), scope_, usage);
    for (const JsonValue& exchange : warren_rows("list_delayed", {{"vhost", vhost}}))
      if (const std::int64_t count = integer_of(fields_of(exchange), "messages_delayed").value_or(kUnknownCount))
        usage.messages[QueueName(vhost, fmt::format("{}{}", kDelayedPrefix, text_of(fields_of(exchange), "name")))] =
            count;
  }
  add_clients(warren_rows("list_connections", {{"columns", JsonList{"name", "user", "vhost"}}}), scope_, usage);
  const JsonMap cluster = fields_of(ask_warren("cluster_status"));
  for (const std::string_view kind : {"disk_nodes", "ram_nodes"})
    for (const JsonValue& node : list_of(cluster, kind))
      if (node.is_string() && std::ranges::count(list_of(cluster, "running_nodes"), node) == 0)
        usage.down_nodes.emplace_back(node.get_string());
  return usage;
}

// ---- RabbitMQ ----

JsonValue Brokers::ask_rabbit(const std::string& path, std::string body) {
  if (!ok()) return {};
  const auto failure = [&](std::string_view why) {
    fail(fmt::format("RabbitMQ at {}:{}: {}", rabbit_.host, rabbit_.port, why));
    return JsonValue();
  };
  const auto reply = send_http(rabbit_, "/api/" + path, std::move(body), kRabbitTimeout_ms);
  if (!reply && reply.error().kind == ConnectError::Kind::timed_out) return failure("timeout");
  if (!reply)
    return failure(reply.error().why + "; the URL must use the scheme and port of RabbitMQ's HTTP API" +
                   (rabbit_.has_tls ? ", and a private CA requires --cacertfile" : ""));
  if (reply->status == 401)
    return failure(
        fmt::format("the password for user '{}' is wrong, or the user is not an administrator", rabbit_.user));
  auto value = read_trusted_json(reply->body.empty() ? "null" : reply->body);
  if (!value)
    return failure(
        "the response is not from RabbitMQ's HTTP API; check that the rabbitmq_management plugin is enabled");
  if (reply->status / 100 == 2) return std::move(*value);
  return failure(fmt::format("status {} for {}: {}", reply->status, path,
                             without_html_escapes(text_of(fields_of(*value), "reason"))));
}

JsonList Brokers::link_rows(const Survey& survey) {
  const std::string name = survey.migration_name();
  JsonList rows;
  for (JsonValue& row :
       warren_rows("migration_status", {{"columns", JsonList{"vhost", "migration", "peer_user", "local_connection"}}}))
    if (text_of(fields_of(row), "migration") == name) rows.push_back(std::move(row));
  return rows;
}

JsonList Brokers::list_rabbit_connections(const Survey& survey) {
  // RabbitMQ's tracking can list a short connection long after its end, so it only fills the gaps in the statistics.
  const auto lacks_statistics = [](const JsonValue& node) { return !integer_of(fields_of(node), "uptime"); };
  JsonList tracked;
  if (survey.has_statistics() && !survey.is_warren() &&
      std::ranges::any_of(items_of(ask_rabbit("nodes?columns=name,uptime")), lacks_statistics))
    tracked = items_of(ask_rabbit("connections?disable_stats=true&columns=name,vhost,user"));
  const std::string path =
      "connections?columns=name,vhost,user,user_provided_name,host,peer_host,protocol,auth_mechanism";
  return merge_connections(items_of(ask_rabbit(path)), tracked);
}

JsonList Brokers::rabbit_connections(const Survey& survey) {
  const JsonList connections = list_rabbit_connections(survey);
  if (std::ranges::none_of(connections, lacks_details, fields_of)) return without_own_connections(connections, {}, {});
  const JsonList rows_before = link_rows(survey);
  const JsonList listed_again = list_rabbit_connections(survey);
  return without_own_connections(listed_again, rows_before, link_rows(survey));
}

Survey Brokers::survey() {
  Survey survey{.overview = fields_of(ask_rabbit("overview")),
                .user = fields_of(ask_rabbit("whoami")),
                .definitions = fields_of(ask_rabbit("definitions")),
                .queues = items_of(
                    ask_rabbit("queues?columns=vhost,name,type,durable,exclusive,auto_delete,arguments,state,policy,"
                               "operator_policy,effective_policy_definition")),
                .nodes = items_of(ask_rabbit("nodes?columns=name,running,enabled_plugins"))};
  for (JsonValue& one : rabbit_connections(survey))
    if (scope_.has_vhost(text_of(fields_of(one), "vhost"))) survey.connections.push_back(std::move(one));
  complete_queue_policies(survey);
  complete_definitions(survey);
  return survey;
}

// Each node of RabbitMQ counts only the delayed messages that were published on it.
void Brokers::add_delayed_messages(const Survey& survey, const JsonMap& exchange, Usage& usage) const {
  const std::string_view vhost = text_of(exchange, "vhost");
  const std::string name = fmt::format("{}{}", kDelayedPrefix, text_of(exchange, "name"));
  const auto add = [&](std::string label, std::int64_t count) {
    if (count != 0) usage.messages[QueueName(vhost, std::move(label))] = count;
  };
  add(name, delayed_messages_at(rabbit_, vhost, text_of(exchange, "name")));
  if (survey.is_warren()) return;
  const std::vector<Listener> listeners =
      listeners_of(survey.overview, rabbit_.has_tls ? "https" : "http", rabbit_.host);
  for (const JsonValue& value : survey.nodes) {
    const std::string_view node = text_of(fields_of(value), "name");
    if (node == text_of(survey.overview, "node")) continue;
    std::int64_t count = kUnknownCount;
    if (const auto listener = std::ranges::find(listeners, node, &Listener::node); listener != listeners.end()) {
      NodeUrl url = rabbit_;
      url.host = listener->host;
      url.port = listener->port;
      count = delayed_messages_at(url, vhost, text_of(exchange, "name"));
    }
    add(fmt::format("{} on {}", name, node), count);
  }
}

Usage Brokers::rabbit_usage(const Survey& survey) {
  Usage usage;
  // The clients come first, so that the counts include what a client published just before it left.
  add_clients(rabbit_connections(survey), scope_, usage);
  const std::string queues = "queues?disable_stats=true&columns=vhost,name,type,exclusive,state";
  const JsonList counted = items_of(ask_rabbit(queues + ",messages&enable_queue_totals=true"));
  add_rabbit_queues(counted, items_of(ask_rabbit(queues)), scope_, usage);
  usage.down_nodes = down_nodes(items_of(ask_rabbit("nodes?columns=name,running")));
  for (const JsonValue& value : list_of(survey.definitions, "exchanges"))
    if (const JsonMap& exchange = fields_of(value);
        ok() && text_of(exchange, "type") == "x-delayed-message" && scope_.has_vhost(text_of(exchange, "vhost")))
      add_delayed_messages(survey, exchange, usage);
  return usage;
}

}  // namespace warren::ctl
