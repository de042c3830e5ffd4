#include "tools/ctl/migrate/brokers.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/text/utf8.hpp"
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

void Brokers::add_queue(std::string_view vhost, const JsonMap& queue, Usage& usage) const {
  if (is_skipped_queue(queue) || !scope_.has_queue(vhost, text_of(queue, "name"))) return;
  const QueueName name(vhost, text_of(queue, "name"));
  usage.messages[name] = integer_of(queue, "messages").value_or(0);
  usage.is_stream[name] = text_of(queue, "type") == "stream";
}

void Brokers::add_clients(const JsonList& connections, Usage& usage) const {
  for (const JsonValue& value : connections) {
    const JsonMap& one = fields_of(value);
    const std::string_view label = text_of(one, "user_provided_name");
    const bool is_own_link = (label.starts_with("Shovel ") || label.starts_with("Federation link")) &&
                             text_of(one, "host") == text_of(one, "peer_host");
    if (text_of(one, "name").starts_with('<') || label == "Warren migration" || is_own_link) continue;
    if (!scope_.has_vhost(text_of(one, "vhost"))) continue;
    usage.clients.push_back(printable_text(fmt::format("{} of user '{}'{}{}", text_of(one, "name"),
                                                       text_of(one, "user"), label.empty() ? "" : ": ", label)));
  }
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
         warren_rows("list_queues", {{"vhost", vhost}, {"columns", JsonList{"name", "type", "exclusive", "messages"}}}))
      add_queue(vhost, fields_of(queue), usage);
    for (const JsonValue& exchange : warren_rows("list_delayed", {{"vhost", vhost}}))
      if (const std::int64_t count = integer_of(fields_of(exchange), "messages_delayed").value_or(0))
        usage.messages[QueueName(vhost, fmt::format("{}{}", kDelayedPrefix, text_of(fields_of(exchange), "name")))] =
            count;
  }
  add_clients(warren_rows("list_connections", {{"columns", JsonList{"name", "user", "vhost"}}}), usage);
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

Survey Brokers::survey() {
  Survey survey{
      .overview = fields_of(ask_rabbit("overview")),
      .user = fields_of(ask_rabbit("whoami")),
      .definitions = fields_of(ask_rabbit("definitions")),
      .queues = items_of(ask_rabbit(
          "queues?columns=vhost,name,type,durable,exclusive,auto_delete,arguments,effective_policy_definition")),
      .nodes = items_of(ask_rabbit("nodes?columns=name,enabled_plugins"))};
  for (JsonValue& one : items_of(ask_rabbit("connections?columns=name,vhost,user,protocol,auth_mechanism")))
    if (scope_.has_vhost(text_of(fields_of(one), "vhost"))) survey.connections.push_back(std::move(one));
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
  for (const JsonValue& queue : items_of(
           ask_rabbit("queues?disable_stats=true&enable_queue_totals=true&columns=vhost,name,type,exclusive,messages")))
    add_queue(text_of(fields_of(queue), "vhost"), fields_of(queue), usage);
  add_clients(items_of(ask_rabbit("connections?columns=name,user_provided_name,user,vhost,host,peer_host")), usage);
  for (const JsonValue& value : list_of(survey.definitions, "exchanges"))
    if (const JsonMap& exchange = fields_of(value);
        ok() && text_of(exchange, "type") == "x-delayed-message" && scope_.has_vhost(text_of(exchange, "vhost")))
      add_delayed_messages(survey, exchange, usage);
  return usage;
}

}  // namespace warren::ctl
