#include "manage/protocol/operation.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "manage/protocol/limits.hpp"
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

AdminError usage(std::string message) { return {std::move(message), kUsage, "usage", {}}; }

bool is_list_of_text(const JsonValue& value) {
  const JsonList* list = value.if_array();
  return list != nullptr &&
         std::ranges::all_of(*list, [](const JsonValue& element) { return element.if_string() != nullptr; });
}

// Whether the value has the right type for this argument or option. False also if the operation has no such argument.
bool accepts_value(const Operation& operation, std::string_view name, const JsonValue& value) {
  for (const Argument& argument : operation.arguments)
    if (argument.name == name)
      return argument.presence == Presence::rest ? is_list_of_text(value) : value.if_string() != nullptr;
  for (const Option& option : operation.options)
    if (option.name == name) return option.value.empty() ? value.if_bool() != nullptr : value.if_string() != nullptr;
  return operation.takes_vhost && name == "vhost" && value.if_string() != nullptr;
}

}  // namespace

const std::vector<Operation>& operations() {
  static const std::vector<Operation> kAll =
      join({cluster_operations(), health_operations(), tenant_operations(), policy_operations(),
            definition_operations(), mirror_operations(), listing_operations(), topology_operations(),
            inspection_operations(), diagnostic_operations()});
  return kAll;
}

std::vector<Operation> join(std::initializer_list<std::vector<Operation>> parts) {
  std::vector<Operation> all;
  for (const std::vector<Operation>& part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

const Operation* find_operation(std::string_view name) {
  const auto found = std::ranges::find(operations(), name, &Operation::name);
  return found == operations().end() ? nullptr : &*found;
}

std::optional<AdminError> check_arguments(const Operation& operation, const JsonMap& arguments) {
  for (const auto& [name, value] : arguments)
    if (!accepts_value(operation, name, value))
      return usage(fmt::format("invalid argument '{}' of {}: unknown name or wrong type", name, operation.name));
  for (const Argument& argument : operation.arguments)
    if (argument.presence == Presence::required && arguments.if_contains(argument.name) == nullptr)
      return usage("not enough arguments.");
  if (auto unknown = unknown_columns(operation.columns, list_of(arguments, "columns"))) return usage(*unknown);
  return std::nullopt;
}

std::optional<std::string> unknown_columns(const Columns& columns, const JsonList& wanted) {
  if (wanted.size() > limits::kColumnsMax) return "too many columns";
  std::string unknown;
  for (const JsonValue& column : wanted) {
    const auto* name = column.if_string();
    if (name == nullptr || std::ranges::find(columns.all, std::string_view(*name)) != columns.all.end()) continue;
    if (!unknown.empty()) unknown += ',';
    unknown += *name;
  }
  if (unknown.empty()) return std::nullopt;
  return fmt::format("Info key(s) {} are not supported", unknown);
}

}  // namespace warren::manage
