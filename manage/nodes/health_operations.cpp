// Health checks and resource limits.
#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "manage/core/operation_table.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

// The alarms of all nodes, or only of the responding one.
JsonList alarms_in(const ClusterStatus& status, bool local) {
  JsonList alarms;
  for (const MemberStatus& member : status.members)
    if (!local || member.name == status.node)
      for (const std::string& resource : member.alarms)
        alarms.emplace_back(JsonMap{{"node", member.name}, {"resource", resource}});
  return alarms;
}

std::string lines(const JsonList& alarms) {
  std::string text;
  for (const JsonValue& alarm : alarms) {
    const JsonMap& map = *alarm.if_object();
    (text += text.empty() ? "" : "\n") += alarm_message(text_of(map, "resource"), text_of(map, "node"));
  }
  return text;
}

std::string no_alarms(const ClusterStatus& status) {
  return fmt::format("Node {} reported no alarms, local or clusterwide", status.node);
}

AdminResult list_alarms(const ClusterStatus& status, const JsonMap&) {
  const JsonList alarms = alarms_in(status, false);
  return JsonValue(alarms.empty() ? no_alarms(status) : lines(alarms));
}

AdminResult check(JsonList alarms, std::string when_none, std::string_view place) {
  if (alarms.empty()) return JsonValue(std::move(when_none));
  std::string text = lines(alarms);
  return AdminError{
      std::move(text), kUnavailable, "alarms",
      JsonMap{{"reason", fmt::format("There are alarms in effect {}", place)}, {"alarms", std::move(alarms)}}};
}

AdminResult check_alarms(const ClusterStatus& status, const JsonMap&) {
  return check(alarms_in(status, false), no_alarms(status), "in the cluster");
}

AdminResult check_local_alarms(const ClusterStatus& status, const JsonMap&) {
  return check(alarms_in(status, true), fmt::format("Node {} reported no local alarms", status.node), "on the node");
}

using Read = AdminResult (*)(const ClusterStatus& status, const JsonMap& arguments);

template <Read kRead>
RequestStep cluster_status_step(const JsonMap& arguments, const AdminContext&) {
  return NodeCommandStep{GetClusterStatus{}, {}, kRead, arguments};
}

// ---- listeners ----

std::string plain_text(const JsonValue& value) {
  const auto* text = value.if_string();
  return text == nullptr ? to_json(value) : std::string(*text);
}

const std::vector<Listener>& own_listeners(const ClusterStatus& status) {
  static const std::vector<Listener> kNone;
  const auto self = std::ranges::find(status.members, status.node, &MemberStatus::name);
  return self == status.members.end() ? kNone : self->listeners;
}

AdminResult list_listeners(const ClusterStatus& status, const JsonMap&) {
  std::string text;
  for (const Listener& one : own_listeners(status))
    text += fmt::format("{}Interface: {}, port: {}, protocol: {}, purpose: {}", text.empty() ? "" : "\n", one.interface,
                        one.port, one.protocol, one.purpose);
  return JsonValue(std::move(text));
}

// `wanted`: the requested port or protocol; `value_of`: returns that of a listener.
template <class ValueOf>
AdminResult check_listener(const ClusterStatus& status, std::string_view kind, const JsonValue& wanted,
                           const ValueOf& value_of) {
  const std::string wanted_text = plain_text(wanted);
  std::string found_text;
  JsonList found;
  for (const Listener& one : own_listeners(status)) {
    JsonValue value(value_of(one));
    if (value == wanted)
      return JsonValue(fmt::format("A listener for {} {} is running on node {}.", kind, wanted_text, status.node));
    (found_text += found_text.empty() ? "" : ", ") += plain_text(value);
    if (std::ranges::find(found, value) == found.end()) found.push_back(std::move(value));
  }
  const std::string_view others = kind == "port" ? "that use the following ports" : "for the following protocols";
  return AdminError{fmt::format("No listener for {} {} is active on node {}. Found listeners {}: {}", kind, wanted_text,
                                status.node, others, found_text),
                    kUnavailable, "no_listener",
                    JsonMap{{"reason", "No active listener"},
                            {"missing", wanted},
                            {kind == "port" ? "ports" : "protocols", std::move(found)}}};
}

AdminResult check_port_listener(const ClusterStatus& status, const JsonMap& arguments) {
  const std::int64_t port = *integer_of(arguments, "port");
  if (port < 0 || port > std::numeric_limits<std::uint16_t>::max())
    return invalid_argument(fmt::format("the port must be between 0 and 65535, but is '{}'", port));
  return check_listener(status, "port", port, [](const Listener& one) { return one.port; });
}

// Other names of RabbitMQ for the protocols of listeners.
std::string_view protocol_named(std::string_view name) {
  if (name == "amqp091" || name == "amqp0.9.1" || name == "amqp10" || name == "amqp1.0") return "amqp";
  return name == "amqps" ? "amqp/ssl" : name;
}

AdminResult check_protocol_listener(const ClusterStatus& status, const JsonMap& arguments) {
  return check_listener(status, "protocol", JsonValue(protocol_named(lower_case(text_of(arguments, "protocol")))),
                        [](const Listener& one) { return std::string_view(one.protocol); });
}

// ---- the broker ----

std::string broker_state(const AdminContext& context) {
  const std::string_view state = context.app_running
                                     ? "fully booted and running"
                                     : "not running or has not fully booted yet (check with is_running)";
  const NodeCondition& condition = context.condition;
  std::string text = fmt::format("RabbitMQ on node {} is {}", context.node, state);
  if (!condition.waits_for.empty()) text += fmt::format("\nIt is waiting for {}", condition.waits_for);
  if (context.app_running && !condition.no_majority.empty())
    text += fmt::format("\nIt cannot reach a majority of its cluster: {}", condition.no_majority);
  return text;
}

RequestStep check_majority(const JsonMap&, const AdminContext& context) {
  if (context.condition.no_majority.empty())
    return AdminResult(JsonValue(fmt::format("Node {} can reach a majority of its cluster", context.node)));
  return AdminResult(AdminError{
      fmt::format("Node {} cannot reach a majority of its cluster: {}", context.node, context.condition.no_majority),
      kUnavailable,
      "no_majority",
      {}});
}

RequestStep check_running(const JsonMap&, const AdminContext& context) {
  if (context.app_running && context.condition.no_majority.empty())
    return AdminResult(JsonValue(broker_state(context)));
  return AdminResult(AdminError{broker_state(context), kUnavailable, "app_not_running", {}});
}

RequestStep is_running(const JsonMap&, const AdminContext& context) {
  return AdminResult(JsonValue(broker_state(context)));
}

// ---- limits ----

// "0.4", or a keyword and an amount. Each form is a different setting of the node.
RequestStep set_limit(const JsonMap& arguments, std::string_view alone, std::string_view word,
                      std::string_view with_word) {
  const std::string_view limit = text_of(arguments, "limit");
  const JsonValue* amount = arguments.if_contains("amount");
  if (limit != word && amount != nullptr) return AdminResult(AdminError{"too many arguments.", kUsage, "usage", {}});
  if (limit == word && amount == nullptr) return AdminResult(AdminError{"not enough arguments.", kUsage, "usage", {}});
  const std::string_view value = amount == nullptr ? limit : text_of(arguments, "amount");
  return NodeCommandStep{SetSetting{std::string(amount == nullptr ? alone : with_word), std::string(value)}};
}

RequestStep set_memory_watermark(const JsonMap& arguments, const AdminContext&) {
  return set_limit(arguments, "vm_memory_high_watermark.relative", "absolute", "vm_memory_high_watermark.absolute");
}

RequestStep set_disk_free_limit(const JsonMap& arguments, const AdminContext&) {
  return set_limit(arguments, "disk_free_limit.absolute", "mem_relative", "disk_free_limit.relative");
}

const Operation kHealthOperations[] = {
    {.name = "alarms",
     .meaning = "Lists the resource alarms of all nodes",
     .shape = ResultShape::text,
     .banner = "Asking node {node} to report any known resource alarms...",
     .run = cluster_status_step<list_alarms>},
    {.name = "check_alarms",
     .meaning = "Fails when any node of the cluster has a resource alarm",
     .shape = ResultShape::text,
     .banner = "Asking node {node} to report any resource alarms...",
     .run = cluster_status_step<check_alarms>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/alarms", respond_health}}},
    {.name = "check_local_alarms",
     .meaning = "Fails when the node has a resource alarm",
     .shape = ResultShape::text,
     .banner = "Asking node {node} to report any local resource alarms...",
     .run = cluster_status_step<check_local_alarms>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/local-alarms", respond_health}}},
    {.name = "check_running",
     .meaning = "Fails when the broker is not running or the node cannot reach a majority of its cluster",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Checking if RabbitMQ is running on node {node} ...",
     .run = check_running},
    {.name = "check_majority",
     .meaning = "Fails when the node cannot reach a majority of its cluster",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Checking if node {node} can reach a majority of its cluster ...",
     .run = check_majority},
    {.name = "is_running",
     .meaning = "Reports whether the broker is running",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Asking node {node} for its status ...",
     .run = is_running},
    {.name = "listeners",
     .meaning = "Lists the node's listeners for clients and other nodes",
     .shape = ResultShape::text,
     .banner = "Asking node {node} to report its protocol listeners ...",
     .run = cluster_status_step<list_listeners>},
    {.name = "check_port_listener",
     .meaning = "Fails when the node is not listening on the given port",
     .arguments = {{.name = "port", .type = ValueType::integer, .accepted = kPortNumbers}},
     .shape = ResultShape::text,
     .banner = "Asking node {node} if there's an active listener on port {port} ...",
     .run = cluster_status_step<check_port_listener>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/port-listener/{port}", respond_health}}},
    {.name = "check_protocol_listener",
     .meaning = "Fails when the node has no listener for the given protocol",
     .arguments = {{"protocol"}},
     .shape = ResultShape::text,
     .banner = "Asking node {node} if there's an active listener for protocol {protocol} ...",
     .run = cluster_status_step<check_protocol_listener>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/protocol-listener/{protocol}", respond_health}}},
    {.name = "check_port_connectivity",
     .meaning = "Fails when one of the node's listeners does not accept a TCP connection from this machine",
     .options = {{.name = "address", .letter = 'a', .value = "host", .meaning = "address of the node"}},
     .shape = ResultShape::text,
     .banner = "Testing TCP connections to all active listeners on node {node} ...",
     .timeout_s = 30,
     .run = kRunByTool},
    {.name = "set_vm_memory_high_watermark",
     .meaning =
         "Sets the memory high watermark until the node restarts: a fraction of total memory, or 'absolute' and a size",
     .arguments = {{"limit"}, {"amount", Presence::optional}},
     .banner = "Setting memory threshold on {node} to {limit_in_words} ...",
     .run = set_memory_watermark},
    {.name = "set_disk_free_limit",
     .meaning = "Sets the free disk space limit until the node restarts: a size, or 'mem_relative' and a multiple of "
                "total memory",
     .arguments = {{"limit"}, {"amount", Presence::optional}},
     .banner = "Setting disk free limit on {node} to {limit_in_words} ...",
     .run = set_disk_free_limit},
};

}  // namespace

std::span<const Operation> health_operations() { return kHealthOperations; }

}  // namespace warren::manage
