#include "manage/core/operation_table.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "manage/core/arguments.hpp"

namespace warren::manage {

std::span<const Operation> operations() {
  static const std::vector<Operation> kAll = [] {
    std::vector<Operation> all;
    for (const std::span<const Operation> part :
         {cluster_operations(),       health_operations(),        node_check_operations(),
          user_operations(),          login_operations(),         vhost_operations(),
          permission_operations(),    limit_operations(),         policy_operations(),
          definition_operations(),    mirror_operations(),        member_operations(),
          member_status_operations(), critical_node_operations(), partition_operations(),
          placement_operations(),     queue_operations(),         control_operations(),
          exchange_operations(),      client_operations(),        topology_operations(),
          message_operations(),       inspection_operations(),    delayed_operations(),
          link_operations(),          registry_operations(),      doctor_operations(),
          backup_operations(),        process_operations(),       statistics_operations(),
          feature_operations(),       tool_operations(),          web_operations()})
      all.insert(all.end(), part.begin(), part.end());
    return all;
  }();
  return kAll;
}

const Operation* find_operation(std::string_view name) {
  const auto found = std::ranges::find(operations(), name, &Operation::name);
  return found == operations().end() ? nullptr : &*found;
}

RequestStep first_step(const OperationRequest& request, const AdminContext& context) {
  if (is_for_other_node(request, context.node))
    return AdminResult(not_forwarded(request.node, fmt::format("the request reached node {} instead", context.node)));
  const Operation* operation = find_operation(request.operation);
  if (operation == nullptr || !operation->is_command)
    return refuse(fmt::format("unknown operation '{}'", request.operation), kUsage, "unknown_operation");
  if (auto error = check_arguments(*operation, request.arguments)) return AdminResult(std::move(*error));
  Result<JsonMap, AdminError> arguments = typed_words(*operation, request.arguments);
  if (!arguments) return AdminResult(std::move(arguments.error()));
  return first_step(*operation, std::move(*arguments), context);
}

}  // namespace warren::manage
