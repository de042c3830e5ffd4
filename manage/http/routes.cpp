#include "manage/http/routes.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "manage/http/admin_steps.hpp"
#include "manage/http/api_fields.hpp"
#include "manage/http/api_steps.hpp"
#include "manage/http/client_steps.hpp"
#include "manage/http/counts/rates.hpp"
#include "manage/http/existing.hpp"
#include "manage/http/health_steps.hpp"
#include "manage/http/http_format.hpp"
#include "manage/http/lists/binding_list.hpp"
#include "manage/http/lists/queue_list.hpp"
#include "manage/http/pages.hpp"
#include "manage/http/responses.hpp"
#include "manage/protocol/url_encoding.hpp"

namespace warren::manage {
namespace {

constexpr RequiredTag kAllUsers = RequiredTag::management;
constexpr RequiredTag kMonitors = RequiredTag::monitoring;
constexpr RequiredTag kPolicymakers = RequiredTag::policymaker;
constexpr RequiredTag kAdministrators = RequiredTag::administrator;

constexpr Route kRoutes[] = {
    {"POST", kOperationsPath, {}, respond_operation, {}, {}, run_named_operation, kAdministrators},

    {"GET", "/api/overview", {}, respond_with_details, {}, {}, overview_step},
    {"GET", "/api/whoami", {}, {}, {}, {}, whoami_step},
    {"GET", "/api/extensions", {}, {}, {}, {}, extensions_step},
    {"GET", "/api/cluster-name", {}, {}, {}, {}, cluster_name_step},
    {"PUT", "/api/cluster-name", "set_cluster_name"},
    {"GET", "/api/nodes", {}, respond_plain_list, {}, {}, nodes_step, kMonitors},
    {"GET", "/api/nodes/{name}", {}, respond_object, {}, {}, nodes_step, kMonitors},
    {"GET", "/api/nodes/{name}/memory", {}, {}, {}, {}, node_memory_step, kMonitors},
    {"GET", "/api/nodes/{name}/memory/relative", {}, {}, {}, {}, node_memory_step, kMonitors},
    {"GET", "/api/auth/attempts/{node}", {}, respond_plain_list, kAuthAttemptFields, {}, node_attempts_step, kMonitors},
    {"GET", "/api/auth/attempts/{node}/source", {}, respond_plain_list, {}, {}, empty_list_step, kMonitors},

    {"DELETE", "/api/reset", {}, {}, {}, {}, reset_step, RequiredTag::administrator},
    {"DELETE", "/api/reset/{node}", {}, {}, {}, {}, reset_step, RequiredTag::administrator},

    {"GET", "/api/vhosts", "list_vhosts", respond_list, kVhostFields},
    {"GET", "/api/vhosts/{name}", "list_vhosts", respond_object, kVhostFields, {}, {}, kAdministrators},
    {"PUT", "/api/vhosts/{name}", {}, respond_put, {}, vhost_exists, put_vhost_step, kAdministrators},
    {"DELETE", "/api/vhosts/{name}", "delete_vhost"},
    {"POST", "/api/vhosts/{vhost}/start/{node}", {}, {}, {}, {}, start_vhost_step, kAdministrators},
    {"GET", "/api/vhosts/{vhost}/permissions", "list_permissions", respond_plain_list, kPermissionFields},
    {"GET", "/api/vhosts/{vhost}/topic-permissions", "list_topic_permissions", respond_plain_list,
     kTopicPermissionFields},

    {"GET", "/api/users", {}, respond_plain_list, kUserFields, {}, users_step, kAdministrators},
    {"GET",
     "/api/users/without-permissions",
     {},
     respond_plain_list,
     kUserFields,
     {},
     users_without_permissions_step,
     kAdministrators},
    {"POST", "/api/users/bulk-delete", {}, {}, {}, {}, delete_users_step, kAdministrators},
    {"GET", "/api/users/{name}", {}, respond_object, kUserFields, {}, users_step, kAdministrators},
    {"PUT", "/api/users/{username}", {}, respond_put, {}, user_exists, put_user_step, kAdministrators},
    {"DELETE", "/api/users/{username}", "delete_user"},
    {"GET", "/api/users/{username}/permissions", "list_user_permissions", respond_plain_list, kPermissionFields},
    {"GET", "/api/users/{username}/topic-permissions", "list_user_topic_permissions", respond_plain_list,
     kTopicPermissionFields},

    {"GET", "/api/permissions", "list_permissions", respond_plain_list, kPermissionFields},
    {"GET", "/api/permissions/{vhost}/{user}", "list_permissions", respond_object, kPermissionFields},
    {"PUT", "/api/permissions/{vhost}/{username}", "set_permissions", respond_put, {}, permission_exists},
    {"DELETE", "/api/permissions/{vhost}/{username}", "clear_permissions"},
    {"GET", "/api/topic-permissions", "list_topic_permissions", respond_plain_list, kTopicPermissionFields},
    {"GET", "/api/topic-permissions/{vhost}/{user}", "list_topic_permissions", respond_plain_list,
     kTopicPermissionFields},
    {"PUT",
     "/api/topic-permissions/{vhost}/{username}",
     "set_topic_permissions",
     respond_put,
     {},
     topic_permission_exists},
    {"DELETE", "/api/topic-permissions/{vhost}/{username}", "clear_topic_permissions"},
    {"GET", "/api/topic-permissions/{vhost}/{user}/{exchange}", "list_topic_permissions", respond_plain_list,
     kTopicPermissionFields},
    {"DELETE", "/api/topic-permissions/{vhost}/{username}/{exchange}", "clear_topic_permissions"},

    {"GET", "/api/policies", "list_policies", respond_plain_list, kPolicyFields},
    {"GET", "/api/policies/{vhost}", "list_policies", respond_plain_list, kPolicyFields},
    {"GET", "/api/policies/{vhost}/{name}", "list_policies", respond_object, kPolicyFields},
    {"PUT", "/api/policies/{vhost}/{name}", "set_policy", respond_put, {}, user_policy_exists},
    {"DELETE", "/api/policies/{vhost}/{name}", "clear_policy"},
    {"GET", "/api/operator-policies", "list_operator_policies", respond_plain_list, kPolicyFields},
    {"GET", "/api/operator-policies/{vhost}", "list_operator_policies", respond_plain_list, kPolicyFields},
    {"GET", "/api/operator-policies/{vhost}/{name}", "list_operator_policies", respond_object, kPolicyFields},
    {"PUT", "/api/operator-policies/{vhost}/{name}", "set_operator_policy", respond_put, {}, operator_policy_exists},
    {"DELETE", "/api/operator-policies/{vhost}/{name}", "clear_operator_policy"},

    {"GET", "/api/exchanges", "list_exchanges", respond_list, kExchangeFields},
    {"GET", "/api/exchanges/{vhost}", "list_exchanges", respond_list, kExchangeFields},
    {"GET", "/api/exchanges/{vhost}/{name}", "list_exchanges", respond_exchange, kExchangeFields},
    {"PUT", "/api/exchanges/{vhost}/{exchange}", "declare_exchange", respond_put, {}, exchange_exists},
    {"DELETE", "/api/exchanges/{vhost}/{exchange}", "delete_exchange"},
    {"POST", "/api/exchanges/{vhost}/{exchange}/publish", "publish_message", respond_row},
    {"GET",
     "/api/exchanges/{vhost}/{source}/bindings/source",
     {},
     respond_plain_list,
     kBindingFields,
     {},
     bindings_step},
    {"GET",
     "/api/exchanges/{vhost}/{destination}/bindings/destination",
     {},
     respond_plain_list,
     kBindingFields,
     {},
     bindings_step},

    {"GET", "/api/queues", {}, respond_text, kQueueFields, {}, queues_step},
    {"GET", "/api/queues/detailed", {}, respond_text, kQueueFields, {}, queues_step},
    {"GET", "/api/queues/{vhost}", {}, respond_text, kQueueFields, {}, queues_step},
    {"GET", "/api/queues/{vhost}/{name}", {}, respond_queue, kQueueFields, {}, queue_step},
    {"PUT", "/api/queues/{vhost}/{queue}", "declare_queue", respond_put, {}, queue_exists},
    {"DELETE", "/api/queues/{vhost}/{queue}", "delete_queue"},
    {"DELETE", "/api/queues/{vhost}/{queue}/contents", "purge_queue"},
    {"POST", "/api/queues/{vhost}/{queue}/actions", {}, respond_done, {}, {}, queue_action_step},
    {"POST", "/api/queues/{vhost}/{queue}/get", "get_messages"},
    {"GET", "/api/queues/{vhost}/{destination}/bindings", {}, respond_plain_list, kBindingFields, {}, bindings_step},

    {"GET", "/api/bindings", {}, respond_text, kBindingFields, {}, all_bindings_step},
    {"GET", "/api/bindings/{vhost}", {}, respond_text, kBindingFields, {}, all_bindings_step},
    {"GET",
     "/api/bindings/{vhost}/e/{source}/q/{destination}",
     {},
     respond_plain_list,
     kBindingFields,
     {},
     bindings_step},
    {"GET",
     "/api/bindings/{vhost}/e/{source}/e/{destination}",
     {},
     respond_plain_list,
     kBindingFields,
     {},
     bindings_step},
    {"POST", "/api/bindings/{vhost}/e/{source}/q/{queue}", "declare_binding", respond_binding},
    {"POST", "/api/bindings/{vhost}/e/{source}/e/{exchange}", "declare_binding", respond_binding},
    {"GET",
     "/api/bindings/{vhost}/e/{source}/q/{destination}/{properties_key}",
     {},
     respond_object,
     kBindingFields,
     {},
     bindings_step},
    {"GET",
     "/api/bindings/{vhost}/e/{source}/e/{destination}/{properties_key}",
     {},
     respond_object,
     kBindingFields,
     {},
     bindings_step},
    {"DELETE", "/api/bindings/{vhost}/e/{source}/q/{queue}/{properties_key}", "delete_binding"},
    {"DELETE", "/api/bindings/{vhost}/e/{source}/e/{exchange}/{properties_key}", "delete_binding"},

    {"GET", "/api/connections", "list_connections", respond_list, kConnectionFields, {}, {}, kAllUsers},
    {"GET", "/api/connections/{name}", {}, respond_whole_object, kConnectionFields, {}, connection_step},
    {"DELETE", "/api/connections/{name}", "close_connection", {}, {}, {}, {}, kAllUsers},
    {"GET",
     "/api/connections/username/{user}",
     "list_connections",
     respond_plain_list,
     kConnectionFields,
     {},
     {},
     kAllUsers},
    {"DELETE", "/api/connections/username/{user}", {}, {}, {}, {}, close_user_step},
    {"GET",
     "/api/connections/{connection_details.name}/channels",
     "list_channels",
     respond_plain_list,
     kChannelFields,
     {},
     {},
     kAllUsers},
    {"GET", "/api/vhosts/{vhost}/connections", "list_connections", respond_list, kConnectionFields, {}, {}, kAllUsers},
    {"GET", "/api/channels", "list_channels", respond_list, kChannelFields, {}, {}, kAllUsers},
    {"GET", "/api/channels/{name}", {}, respond_channel, kChannelFields, {}, channel_step},
    {"GET", "/api/vhosts/{vhost}/channels", "list_channels", respond_list, kChannelFields, {}, {}, kAllUsers},
    {"GET", "/api/consumers", "list_consumers", respond_plain_list, kConsumerFields},
    {"GET", "/api/consumers/{vhost}", "list_consumers", respond_plain_list, kConsumerFields},

    {"GET", "/api/definitions", "export_definitions", respond_definitions},
    {"GET", "/api/all-configuration", "export_definitions", respond_definitions},
    {"GET", "/api/definitions/{vhost}", "export_definitions", respond_definitions},
    {"POST", "/api/definitions", {}, respond_import, {}, {}, import_step, kAdministrators, true},
    {"POST", "/api/all-configuration", {}, respond_import, {}, {}, import_step, kAdministrators, true},
    {"POST", "/api/definitions/{vhost}", {}, respond_import, {}, {}, import_step, kAdministrators, true},
    {"GET", "/api/parameters", "list_parameters", respond_plain_list, kParameterFields, {}, {}, kPolicymakers},
    {"GET",
     "/api/parameters/{component}",
     "list_parameters",
     respond_plain_list,
     kParameterFields,
     {},
     {},
     kPolicymakers},
    {"GET",
     "/api/parameters/{component}/{vhost}",
     "list_parameters",
     respond_plain_list,
     kParameterFields,
     {},
     {},
     kPolicymakers},
    {"GET",
     "/api/parameters/{component}/{vhost}/{name}",
     "list_parameters",
     respond_object,
     kParameterFields,
     {},
     {},
     kPolicymakers},
    {"PUT",
     "/api/parameters/{component}/{vhost}/{name}",
     "set_parameter",
     respond_put,
     {},
     parameter_exists,
     {},
     kPolicymakers},
    {"DELETE", "/api/parameters/{component}/{vhost}/{name}", "clear_parameter", {}, {}, {}, {}, kPolicymakers},
    {"GET",
     "/api/global-parameters",
     "list_global_parameters",
     respond_plain_list,
     kGlobalParameterFields,
     {},
     {},
     kPolicymakers},
    {"GET",
     "/api/global-parameters/{name}",
     "list_global_parameters",
     respond_object,
     kGlobalParameterFields,
     {},
     {},
     kPolicymakers},
    {"PUT",
     "/api/global-parameters/{name}",
     "set_global_parameter",
     respond_put,
     {},
     global_parameter_exists,
     {},
     kPolicymakers},
    {"DELETE", "/api/global-parameters/{name}", "clear_global_parameter", {}, {}, {}, {}, kPolicymakers},
    {"GET", "/api/user-limits", {}, respond_plain_list, kUserLimitFields, {}, user_limits_step},
    {"GET", "/api/user-limits/{user}", {}, respond_plain_list, kUserLimitFields, {}, user_limits_step},
    {"PUT", "/api/user-limits/{user}/{name}", {}, {}, {}, {}, user_limit_step, kAdministrators},
    {"DELETE", "/api/user-limits/{user}/{name}", {}, {}, {}, {}, user_limit_step, kAdministrators},
    {"GET", "/api/vhost-limits", {}, respond_plain_list, kVhostLimitFields, {}, vhost_limits_step},
    {"GET", "/api/vhost-limits/{vhost}", {}, respond_plain_list, kVhostLimitFields, {}, vhost_limits_step},
    {"PUT", "/api/vhost-limits/{vhost}/{name}", {}, {}, {}, {}, vhost_limit_step, kAdministrators},
    {"DELETE", "/api/vhost-limits/{vhost}/{name}", {}, {}, {}, {}, vhost_limit_step, kAdministrators},
    {"GET", "/api/auth/hash_password/{password}", {}, {}, {}, {}, hash_password_step, kAdministrators},
    {"POST", "/api/rebalance/queues", {}, respond_done, {}, {}, rebalance_step, kAdministrators},
    {"GET", "/api/feature-flags", "list_feature_flags", respond_plain_list, kFeatureFlagFields},
    {"PUT", "/api/feature-flags/{name}/enable", "enable_feature_flag"},
    {"GET", "/api/deprecated-features", "list_deprecated_features", respond_plain_list, kDeprecatedFeatureFields},
    {"GET", "/api/deprecated-features/used", {}, respond_plain_list, kDeprecatedFeatureFields, {}, used_features_step},
    {"GET", "/api/shovels", {}, respond_plain_list, {}, {}, empty_list_step, kMonitors},
    {"GET", "/api/shovels/{vhost}", {}, respond_plain_list, {}, {}, empty_list_step, kMonitors},
    {"GET", "/api/federation-links", {}, respond_plain_list, {}, {}, empty_list_step, kMonitors},
    {"GET", "/api/federation-links/{vhost}", {}, respond_plain_list, {}, {}, empty_list_step, kMonitors},

    {"GET", "/api/health/checks/alarms", "check_alarms", respond_health},
    {"GET", "/api/health/checks/local-alarms", "check_local_alarms", respond_health},
    {"GET", "/api/health/checks/port-listener/{port}", "check_port_listener", respond_health},
    {"GET", "/api/health/checks/protocol-listener/{protocol}", "check_protocol_listener", respond_health},
    {"GET", "/api/health/checks/certificate-expiration/{within}/{unit}", "check_certificate_expiration",
     respond_health},
    {"GET", "/api/health/checks/virtual-hosts", "check_virtual_hosts", respond_health},
    {"GET", "/api/health/checks/node-is-mirror-sync-critical", "check_if_node_is_mirror_sync_critical", respond_health},
    {"GET", "/api/health/checks/node-is-quorum-critical", {}, respond_health, {}, {}, quorum_critical_step},
    {"GET", "/api/health/checks/is-in-service", {}, respond_health, {}, {}, in_service_step},
    {"GET", "/api/health/checks/below-node-connection-limit", {}, respond_health, {}, {}, connection_limit_step},
    {"GET", "/api/health/checks/ready-to-serve-clients", {}, respond_health, {}, {}, ready_for_clients_step},
    {"GET", "/api/health/checks/reached-target-cluster-size", {}, respond_health, {}, {}, cluster_size_step},
    {"GET", "/api/healthchecks/node", {}, respond_health, {}, {}, node_health_step},
    {"GET", "/api/healthchecks/node/{member}", {}, respond_health, {}, {}, node_health_step},
    {"GET", "/api/aliveness-test/{vhost}", "check_aliveness", respond_health},
};

// Removes and returns the text up to the next slash.
std::string_view take_segment(std::string_view& path) {
  const std::size_t end = path.find('/');
  const std::string_view segment = path.substr(0, end);
  path = end == std::string_view::npos ? std::string_view() : path.substr(end + 1);
  return segment;
}

std::optional<std::vector<std::string>> decode_path(std::string_view path) {
  std::vector<std::string> segments;
  while (!path.empty()) {
    std::optional<std::string> segment = decode_percent(take_segment(path));
    if (!segment) return std::nullopt;
    segments.push_back(*std::move(segment));
  }
  return segments;
}

// Returns the arguments in the path, or none if it does not have this pattern.
std::optional<JsonMap> match_path(std::string_view pattern, const std::vector<std::string>& segments) {
  JsonMap arguments;
  for (const std::string& segment : segments) {
    if (pattern.empty()) return std::nullopt;
    const std::string_view wanted = take_segment(pattern);
    if (wanted.starts_with('{'))
      arguments[wanted.substr(1, wanted.size() - 2)] = segment;
    else if (wanted != segment)
      return std::nullopt;
  }
  if (!pattern.empty()) return std::nullopt;
  return arguments;
}

// The columns of the operation that the fields of the route need.
JsonList columns_of(const Route& route, const Operation& operation) {
  JsonList columns;
  for (const ApiField& field : route.fields)
    if (std::ranges::find(operation.columns.all, field.column) != operation.columns.all.end())
      columns.emplace_back(field.column);
  return columns;
}

bool has_option(const Operation& operation, std::string_view name) {
  return std::ranges::find(operation.options, name, &Option::name) != operation.options.end();
}

bool has_columns_argument(const Operation& operation) {
  return std::ranges::find(operation.arguments, "columns", &Argument::name) != operation.arguments.end();
}

}  // namespace

std::span<const Route> routes() { return kRoutes; }

RequiredTag required_tag(const Route& route) {
  if (route.tag != RequiredTag::none) return route.tag;
  // Every user of the API may check the health of a node, but not with commands.
  if (route.path.starts_with("/api/health/")) return RequiredTag::management;
  return route.run != nullptr ? RequiredTag::management : find_operation(route.operation)->required_tag;
}

Result<ApiRequest, HttpResponse> find_route(std::span<const Route> routes, std::string_view method,
                                            std::string_view target) {
  std::string_view rest = target;
  const std::size_t end = target.find('?');
  const auto segments = decode_path(rest.substr(0, end));
  if (!segments) return bad_request("invalid percent-encoding in the path");
  const std::string_view query = end == std::string_view::npos ? std::string_view() : target.substr(end + 1);
  std::string allow;
  for (const Route& route : routes) {
    std::optional<JsonMap> arguments = match_path(route.path, *segments);
    if (!arguments) continue;
    const std::string_view wanted = method == "HEAD" ? "GET" : method;
    if (route.method == wanted)
      return ApiRequest{.route = &route,
                        .path = *std::move(arguments),
                        .query = parse_query(query),
                        .query_text = std::string(query)};
    allow += fmt::format("{}{}", allow.empty() ? "" : ", ", route.method == "GET" ? "HEAD, GET" : route.method);
  }
  if (allow.empty()) {
    std::optional<HttpResponse> page =
        method == "GET" || method == "HEAD" ? find_page(routes, rest.substr(0, end)) : std::nullopt;
    return page ? *std::move(page) : not_found();
  }
  return HttpResponse{.status = method == "OPTIONS" ? 200u : 405u, .allow = allow + ", OPTIONS"};
}

RequestStep first_step(const ApiRequest& request, const AdminContext& facts) {
  if (request.route->run != nullptr) return request.route->run(request, facts);
  Result<AdminRequest, AdminError> found = operation_request(request);
  if (!found) return AdminResult(std::move(found.error()));
  const Operation& operation = *find_operation(request.route->operation);
  if (has_columns_argument(operation)) found->arguments["columns"] = columns_of(*request.route, operation);
  if (has_option(operation, "global") && (!request.path.contains("vhost") || !has_columns_argument(operation)))
    found->arguments["global"] = true;
  return counted_step(request, *std::move(found), facts);
}

HttpResponse respond(const ApiRequest& request, const AdminResult& result) {
  return request.route->respond == nullptr ? respond_value(request, result) : request.route->respond(request, result);
}

}  // namespace warren::manage
