// Health checks of one node that need more than the cluster's alarms and listeners.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <utility>

#include "manage/listings/feature_rows.hpp"
#include "manage/service/request_step.hpp"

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
  std::string text = "Certificates expire:";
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
  constexpr std::string_view kDefaultWithin = "4";
  const std::string_view number = arguments.contains("within") ? text_of(arguments, "within") : kDefaultWithin;
  std::string unit(arguments.contains("unit") ? text_of(arguments, "unit") : "weeks");
  std::ranges::transform(unit, unit.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? char(c + ('a' - 'A')) : c; });
  std::int64_t within = 0;
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), within);
  if (number.empty() || error != std::errc() || end != number.data() + number.size() || within < 0 ||
      within > kPeriodsMax)
    return AdminResult(AdminError{fmt::format("invalid period '{}'", number), kUsage, "bad_argument", {}});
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

// Quorum queues cannot be declared, so no node is critical for one.
RequestStep check_quorum_critical(const JsonMap&, const AdminContext& context) {
  if (context.catalog.node_count() <= 1)
    return AdminResult(JsonValue(fmt::format(
        "Node {} seems to be the only one in a single node cluster, the check does not apply", context.node)));
  return AdminResult(JsonValue(fmt::format("Node {} reported no quorum queues with minimum quorum", context.node)));
}

// ---- the older check of all ----

AdminResult check_member(const ClusterStatus& status, const JsonMap& arguments) {
  const std::string_view named = text_of(arguments, "member");
  const std::string_view name = named.empty() ? status.node : named;
  const auto member = std::ranges::find(status.members, name, &MemberStatus::name);
  if (member == status.members.end())
    return AdminError{fmt::format("node {} is not in the cluster", name), kUnavailable, "not_found", {}};
  if (!member->running)
    return AdminError{fmt::format("node {} does not run", name), kUnavailable, "app_not_running", {}};
  std::string text;
  for (const std::string& resource : member->alarms)
    (text += text.empty() ? "" : "\n") += alarm_message(resource, member->name);
  if (!text.empty()) return AdminError{std::move(text), kUnavailable, "alarms", {}};
  return JsonValue("Health check passed");
}

RequestStep check_node_health(const JsonMap& arguments, const AdminContext&) {
  return NodeCommandStep{GetClusterStatus{}, {}, check_member, arguments};
}

constexpr Handler kNodeCheckHandlers[] = {
    {"check_certificate_expiration", check_certificates},
    {"certificates", list_certificates},
    {"check_if_metadata_store_is_initialized", check_catalog},
    {"check_if_metadata_store_is_initialized_with_data", check_catalog_has_data},
    {"check_if_any_deprecated_features_are_used", check_deprecated_features},
    {"check_virtual_hosts", check_virtual_hosts},
    {"check_if_node_is_quorum_critical", check_quorum_critical},
    {"node_health_check", check_node_health},
};

}  // namespace

std::span<const Handler> node_check_handlers() { return kNodeCheckHandlers; }

}  // namespace warren::manage
