#include "manage/http/steps/health_steps.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

namespace warren::manage {
namespace {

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

RequestStep process_step(AdminResult (*check)(const ProcessStatus&, const JsonMap&)) {
  NodeCommandStep step{GetProcessStatus{}};
  step.select_process_result = check;
  return step;
}

}  // namespace

RequestStep in_service_step(const ApiRequest&, const AdminContext&) { return process_step(check_in_service); }

RequestStep connection_limit_step(const ApiRequest&, const AdminContext&) {
  return process_step(check_connection_limit);
}

RequestStep ready_for_clients_step(const ApiRequest&, const AdminContext&) { return process_step(check_ready); }

RequestStep cluster_size_step(const ApiRequest&, const AdminContext& context) {
  std::int64_t online = 0;
  context.catalog.for_each_node([&](const broker::NodeDefinition& node) { online += node.running ? 1 : 0; });
  NodeCommandStep step{GetProcessStatus{}};
  step.select_process_result = check_cluster_size;
  step.arguments["online"] = online;
  return step;
}

RequestStep quorum_critical_step(const ApiRequest&, const AdminContext& context) {
  if (context.app_running && context.catalog.node_count() <= 1)
    return AdminResult(JsonValue(JsonMap{{"reason", "single node cluster"}}));
  return first_step({"check_if_node_is_quorum_critical", {}}, context);
}

RequestStep node_health_step(const ApiRequest& request, const AdminContext& context) {
  return first_step({"node_health_check", request.path}, context);
}

}  // namespace warren::manage
