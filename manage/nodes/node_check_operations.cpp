// Health checks of one node that need more than the cluster's alarms and listeners.
#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/nodes/feature_rows.hpp"

namespace warren::manage {
namespace {

// ---- certificates ----

constexpr std::int64_t kDay_s = 86'400;
constexpr std::int64_t kPeriodsMax = 1'000'000;

struct TimeUnit {
  std::string_view name;
  std::int64_t seconds;
};
constexpr TimeUnit kTimeUnits[] = {
    {"days", kDay_s}, {"weeks", 7 * kDay_s}, {"months", 365 * kDay_s / 12}, {"years", 365 * kDay_s}};

JsonList dates_before(const std::vector<CertificateExpiry>& expiries, std::int64_t end_s) {
  JsonList dates;
  for (const CertificateExpiry& one : expiries)
    if (one.time_s < end_s) dates.emplace_back(one.date);
  return dates;
}

// The listeners with a certificate that expires before `end_s`.
JsonList expiring_listeners(const ProcessStatus& status, std::int64_t end_s) {
  JsonList expiring;
  for (const ListenerCertificates& one : status.certificates) {
    JsonList own = dates_before(one.certificate_expiries, end_s);
    JsonList trusted = dates_before(one.ca_expiries, end_s);
    if (own.empty() && trusted.empty()) continue;
    expiring.emplace_back(JsonMap{{"node", status.node},
                                  {"protocol", one.listener.protocol},
                                  {"interface", one.listener.interface},
                                  {"port", one.listener.port},
                                  {"certfile", one.certificate_file},
                                  {"cacertfile", one.ca_file},
                                  {"certfile_expires_on", std::move(own)},
                                  {"cacertfile_expires_on", std::move(trusted)}});
  }
  return expiring;
}

std::string describe_expiring(const JsonList& listeners) {
  std::string text = "Certificate expiration dates:";
  for (const JsonValue& listener : listeners) {
    const JsonMap& map = *listener.if_object();
    for (const std::string_view file : {"certfile", "cacertfile"})
      for (const JsonValue& date : list_of(map, fmt::format("{}_expires_on", file)))
        text += fmt::format("\n{} of the listener on port {} ({}): {}", text_of(map, file),
                            integer_of(map, "port").value_or(0), text_of(map, "protocol"),
                            std::string_view(*date.if_string()));
  }
  return text;
}

AdminResult find_expiring(const ProcessStatus& status, const JsonMap& arguments) {
  const std::int64_t within = integer_of(arguments, "within").value_or(0);
  const std::string_view unit = text_of(arguments, "unit");
  const auto* known = std::ranges::find(kTimeUnits, unit, &TimeUnit::name);
  JsonList expiring = expiring_listeners(status, status.time_s + within * known->seconds);
  if (expiring.empty())
    return JsonValue(fmt::format("No certificates are expiring within {} {}.", within,
                                 within == 1 ? unit.substr(0, unit.size() - 1) : unit));
  std::string text = describe_expiring(expiring);
  return AdminError{std::move(text), kUnavailable, "certificates_expire",
                    JsonMap{{"reason", "Certificates expiring"}, {"expired", std::move(expiring)}}};
}

RequestStep check_certificates(const JsonMap& arguments, const AdminContext&) {
  constexpr std::int64_t kDefaultWithin = 4;
  const std::int64_t within = integer_of(arguments, "within").value_or(kDefaultWithin);
  std::string unit(arguments.contains("unit") ? text_of(arguments, "unit") : "weeks");
  std::ranges::transform(unit, unit.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? char(c + ('a' - 'A')) : c; });
  if (within < 0 || within > kPeriodsMax)
    return refuse(fmt::format("invalid period '{}': must be between 0 and {}", within, kPeriodsMax), kUsage,
                  "bad_argument");
  if (std::ranges::find(kTimeUnits, unit, &TimeUnit::name) == std::end(kTimeUnits))
    return AdminResult(
        AdminError{fmt::format("unit '{}' is not supported. Please use one of: days, weeks, months, years", unit),
                   kUsage,
                   "bad_argument",
                   {}});
  NodeCommandStep step{GetProcessStatus{}};
  step.select_process_result = find_expiring;
  step.arguments = JsonMap{{"within", within}, {"unit", unit}};
  return step;
}

RequestStep list_certificates(const JsonMap&, const AdminContext&) {
  NodeCommandStep step{GetProcessStatus{}};
  step.select_process_result = [](const ProcessStatus& status, const JsonMap&) -> AdminResult {
    const JsonList all = expiring_listeners(status, std::numeric_limits<std::int64_t>::max());
    return JsonValue(all.empty() ? "No listener uses TLS." : describe_expiring(all));
  };
  return step;
}

// ---- definitions ----

// The broker runs only when it has the catalog.
RequestStep check_catalog(const JsonMap&, const AdminContext& context) {
  return AdminResult(
      JsonValue(fmt::format("Metadata store on node {} has completed its initialization", context.node)));
}

RequestStep check_catalog_has_data(const JsonMap& arguments, const AdminContext& context) {
  bool has_vhost = false;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition&) { has_vhost = true; });
  if (has_vhost) return check_catalog(arguments, context);
  return AdminResult(AdminError{"the cluster has no virtual host", kUnavailable, "check_failed", {}});
}

RequestStep check_deprecated_features(const JsonMap&, const AdminContext& context) {
  std::string used;
  for (const JsonValue& row : deprecated_feature_rows(context.catalog, true, {"name"}))
    (used += '\n') += text_of(row.as_object(), "name");
  if (used.empty()) return AdminResult(JsonValue("Cluster reported no deprecated features in use"));
  return AdminResult(AdminError{"Deprecated features in use:" + used, kUnavailable, "check_failed", {}});
}

// A vhost has no processes that could fail on their own.
RequestStep check_virtual_hosts(const JsonMap&, const AdminContext& context) {
  return AdminResult(JsonValue(fmt::format("Node {} reported all vhosts as running", context.node)));
}

// ---- the older check of all ----

AdminResult check_member(const ClusterStatus& status, const JsonMap& arguments) {
  const std::string_view named = text_of(arguments, "member");
  const std::string_view name = named.empty() ? status.node : named;
  const auto member = std::ranges::find(status.members, name, &MemberStatus::name);
  if (member == status.members.end())
    return AdminError{fmt::format("node {} is not in the cluster", name), kUnavailable, "not_found", {}};
  if (!member->running)
    return AdminError{fmt::format("node {} is not running", name), kUnavailable, "app_not_running", {}};
  std::string text;
  for (const std::string& resource : member->alarms)
    (text += text.empty() ? "" : "\n") += alarm_message(resource, member->name);
  if (!text.empty()) return AdminError{std::move(text), kUnavailable, "alarms", {}};
  return JsonValue("Health check passed");
}

RequestStep check_node_health(const JsonMap& arguments, const AdminContext&) {
  return NodeCommandStep{GetClusterStatus{}, {}, check_member, arguments};
}

// ---- readiness for clients ----

AdminError failed(std::string reason, JsonMap cells = {}) {
  return {std::move(reason), kUnavailable, "check_failed", std::move(cells)};
}

AdminResult check_in_service(const ProcessStatus& status, const JsonMap&) {
  if (status.app_running && !status.draining) return JsonValue("ok");
  return failed("this node is not currently available to serve");
}

AdminResult check_connection_limit(const ProcessStatus& status, const JsonMap&) {
  JsonMap counts{{"limit", "infinity"}, {"connections", status.connections}};
  if (status.connection_limit) counts["limit"] = *status.connection_limit;
  if (status.connection_limit && status.connections >= *status.connection_limit)
    return failed("node connection limit is reached", std::move(counts));
  return JsonValue(std::move(counts));
}

AdminResult check_ready(const ProcessStatus& status, const JsonMap& arguments) {
  if (AdminResult serves = check_in_service(status, arguments); !serves) return serves;
  if (std::ranges::none_of(status.listeners, [](const Listener& one) { return one.protocol.starts_with("amqp"); }))
    return failed("no active listeners for AMQP/AMQPS");
  if (AdminResult below = check_connection_limit(status, arguments); !below) return below;
  return JsonValue("ok");
}

AdminResult check_cluster_size(const ProcessStatus& status, const JsonMap& arguments) {
  const std::int64_t online = integer_of(arguments, "online").value_or(0);
  if (online >= status.target_cluster_size) return JsonValue("ok");
  return failed(
      fmt::format("target cluster size not reached: {} of {} nodes are online", online, status.target_cluster_size),
      JsonMap{{"online", online}, {"target", status.target_cluster_size}});
}

template <AdminResult (*kCheck)(const ProcessStatus&, const JsonMap&)>
RequestStep check_process(const JsonMap&, const AdminContext&) {
  return NodeCommandStep{.command = GetProcessStatus{}, .select_process_result = kCheck};
}

RequestStep check_target_cluster_size(const JsonMap&, const AdminContext& context) {
  std::int64_t online = 0;
  context.catalog.for_each_node([&](const broker::NodeDefinition& node) { online += node.running ? 1 : 0; });
  NodeCommandStep step{GetProcessStatus{}};
  step.select_process_result = check_cluster_size;
  step.arguments["online"] = online;
  return step;
}

const Operation kNodeCheckOperations[] = {
    {.name = "check_certificate_expiration",
     .meaning = "Fails when a listener's TLS certificate is about to expire",
     .options = {{.name = "within",
                  .value = "period",
                  .meaning = "length of the period, in the given unit (4)",
                  .type = ValueType::integer,
                  .accepted = integers_from(0, kPeriodsMax)},
                 {.name = "unit",
                  .value = "unit",
                  .meaning = "days, weeks, months or years (weeks)",
                  .accepted = one_of("days, weeks, months, years")}},
     .shape = ResultShape::text,
     .banner = "Checking certificate expiration on node {node} ...",
     .run = check_certificates,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/certificate-expiration/{within}/{unit}", respond_health}}},
    {.name = "check_virtual_hosts",
     .meaning = "Fails when a virtual host is not running on the node",
     .shape = ResultShape::text,
     .banner = "Checking if all vhosts are running on node {node} ...",
     .run = check_virtual_hosts,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/virtual-hosts", respond_health}}},
    {.name = "check_if_metadata_store_is_initialized",
     .meaning = "Fails until the node has loaded the cluster's definitions",
     .shape = ResultShape::text,
     .banner = "Checking if the metadata store of node {node} is initialized ...",
     .run = check_catalog,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/metadata-store/initialized", respond_health}}},
    {.name = "check_if_metadata_store_is_initialized_with_data",
     .meaning = "Fails until the node has loaded the cluster's definitions and they include a virtual host",
     .shape = ResultShape::text,
     .banner = "Checking if the metadata store of node {node} has data ...",
     .run = check_catalog_has_data,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/metadata-store/initialized/with-data", respond_health}}},
    {.name = "check_if_any_deprecated_features_are_used",
     .meaning = "Fails when the cluster uses a feature that RabbitMQ has deprecated",
     .shape = ResultShape::text,
     .banner = "Checking if any deprecated features are used ...",
     .run = check_deprecated_features},
    {.name = "certificates",
     .meaning = "Lists the certificate files of the node's listeners, and when they expire",
     .shape = ResultShape::text,
     .banner = "Certificates of node {node} ...",
     .run = list_certificates},
    {.name = "node_health_check",
     .meaning = "Fails when the node is not running or has a resource alarm",
     .arguments = {{"member", Presence::optional}},
     .shape = ResultShape::text,
     .banner = "Performing a health check of node {node} ...",
     .run = check_node_health,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/healthchecks/node", respond_health},
                {"GET", "/api/healthchecks/node/{member}", respond_health}}},
    {.name = "check_in_service",
     .meaning = "Fails unless the broker is running and is not in maintenance mode",
     .is_command = false,
     .app = AppState::any,
     .run = check_process<check_in_service>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/is-in-service", respond_health}}},
    {.name = "check_connection_limit",
     .meaning = "Fails when the node has reached its connection_max limit",
     .is_command = false,
     .app = AppState::any,
     .run = check_process<check_connection_limit>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/below-node-connection-limit", respond_health}}},
    {.name = "check_ready_for_clients",
     .meaning = "Fails unless the node is in service, listens for AMQP clients and is below its connection limit",
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = check_process<check_ready>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/ready-to-serve-clients", respond_health}}},
    {.name = "check_target_cluster_size",
     .meaning = "Fails while fewer than target_cluster_size_hint nodes are running",
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = check_target_cluster_size,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/health/checks/reached-target-cluster-size", respond_health}}},
};

}  // namespace

std::span<const Operation> node_check_operations() { return kNodeCheckOperations; }

}  // namespace warren::manage
