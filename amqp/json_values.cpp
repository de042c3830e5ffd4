#include "amqp/json_values.hpp"

#include <fmt/core.h>

#include "base/limits.hpp"

namespace warren {
namespace {

// Returns an error text.
template <class Number>
std::string read_property(const JsonMap& map, std::string_view name, std::optional<Number>& number) {
  const JsonValue* value = map.if_contains(name);
  if (value == nullptr) return {};
  const std::optional<std::int64_t> read = integer_in(*value);
  if (!read || *read < 0 || (sizeof(Number) == 1 && *read > 255)) return fmt::format("not_int: {}", name);
  number = static_cast<Number>(*read);
  return {};
}

}  // namespace

amqp::Value amqp_value(const JsonValue& value) {
  if (const auto* flag = value.if_bool()) return *flag;
  if (const auto number = integer_in(value)) return *number;
  if (const auto* number = value.if_uint64()) return static_cast<double>(*number);
  if (const auto* number = value.if_double()) return *number;
  if (const auto* text = value.if_string()) return std::string_view(*text);
  if (const auto* map = value.if_object()) return amqp_table(*map);
  const auto* list = value.if_array();
  if (list == nullptr) return amqp::Void{};
  amqp::Array array;
  for (const JsonValue& element : *list) array.push_back(amqp_value(element));
  return array;
}

amqp::Table amqp_table(const JsonMap& map) {
  amqp::Table table;
  for (const auto& [name, value] : map) table.entries.emplace_back(name, amqp_value(value));
  return table;
}

std::string overwrite_properties(const JsonMap& map, amqp::Properties& properties) {
  for (const TextProperty& wanted : kTextProperties) {
    const JsonValue* found = map.if_contains(wanted.name);
    if (found == nullptr) continue;
    const auto* string = found->if_string();
    if (string == nullptr || string->size() > limits::kShortStringBytesMax)
      return fmt::format("not_string: {}", wanted.name);
    properties.*wanted.value = std::string(*string);
  }
  for (const std::string& error :
       {read_property(map, "delivery_mode", properties.delivery_mode),
        read_property(map, "priority", properties.priority), read_property(map, "timestamp", properties.timestamp)})
    if (!error.empty()) return error;
  return {};
}

}  // namespace warren
