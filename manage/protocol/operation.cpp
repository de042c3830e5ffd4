#include "manage/protocol/operation.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "manage/protocol/limits.hpp"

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

std::optional<std::string> unknown_columns(const std::vector<std::string_view>& columns, const JsonList& wanted) {
  if (wanted.size() > limits::kColumnsMax)
    return fmt::format("too many columns: at most {} are allowed", limits::kColumnsMax);
  std::string unknown;
  for (const JsonValue& column : wanted) {
    const auto* name = column.if_string();
    if (name == nullptr || std::ranges::find(columns, std::string_view(*name)) != columns.end()) continue;
    if (!unknown.empty()) unknown += ',';
    unknown += *name;
  }
  if (unknown.empty()) return std::nullopt;
  return fmt::format("Info key(s) {} are not supported", unknown);
}

}  // namespace

std::vector<std::string_view> command_columns(const Operation& operation) {
  std::vector<std::string_view> names;
  for (const ColumnSpec& column : operation.columns)
    if (column.is_in_command) names.push_back(column.name);
  return names;
}

std::vector<std::string_view> default_columns(const Operation& operation) {
  return std::empty(operation.shown) ? command_columns(operation) : std::vector(operation.shown);
}

std::string option_usage(const Option& option) {
  std::string text = fmt::format("--{}", option.name);
  std::ranges::replace(text, '_', '-');
  return option.value.empty() ? text : fmt::format("{} <{}>", text, option.value);
}

std::string command_usage(const Operation& operation) {
  std::string line(operation.name);
  if (operation.takes_vhost) line += " [--vhost <vhost>]";
  for (const Option& option : operation.options) line += fmt::format(" [{}]", option_usage(option));
  for (const Argument& argument : operation.arguments)
    line += argument.presence == Presence::required   ? fmt::format(" <{}>", argument.name)
            : argument.presence == Presence::optional ? fmt::format(" [<{}>]", argument.name)
                                                      : fmt::format(" [<{}> ...]", argument.name);
  return line;
}

std::optional<AdminError> check_arguments(const Operation& operation, const JsonMap& arguments) {
  for (const auto& [name, value] : arguments)
    if (!accepts_value(operation, name, value))
      return usage(fmt::format("invalid argument '{}' for {}: unknown name or wrong type", std::string_view(name),
                               operation.name));
  for (const Argument& argument : operation.arguments)
    if (argument.presence == Presence::required && arguments.if_contains(argument.name) == nullptr)
      return usage("not enough arguments.");
  if (auto unknown = unknown_columns(command_columns(operation), list_of(arguments, "columns"))) return usage(*unknown);
  return std::nullopt;
}

}  // namespace warren::manage
