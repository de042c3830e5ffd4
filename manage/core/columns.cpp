#include "manage/core/columns.hpp"

#include <fmt/core.h>

#include <cmath>
#include <type_traits>

#include "base/limits.hpp"
#include "base/text/utf8.hpp"

namespace warren::manage {
namespace {

JsonValue value_of(const amqp::Value& value);

struct ToJson {
  JsonValue operator()(amqp::Void) const { return {}; }
  JsonValue operator()(const amqp::Decimal& decimal) const { return decimal.value / std::pow(10.0, decimal.scale); }
  JsonValue operator()(const amqp::LongStr& text) const { return JsonValue(text.bytes); }
  JsonValue operator()(const amqp::ByteArray& bytes) const { return JsonValue(bytes.bytes); }
  JsonValue operator()(amqp::Timestamp time) const { return time.seconds; }
  JsonValue operator()(const amqp::Table& table) const { return manage::value_of(table); }
  JsonValue operator()(const amqp::Array& array) const {
    JsonList list;
    for (const amqp::Value& element : array) list.push_back(value_of(element));
    return list;
  }
  JsonValue operator()(float number) const { return static_cast<double>(number); }
  template <class Number>
  requires std::is_arithmetic_v<Number> JsonValue operator()(Number number) const { return number; }
};

JsonValue value_of(const amqp::Value& value) {
  constexpr std::uint64_t kValueUnits = 20;
  WorkBudget::spend_from_all(kValueUnits + (value.text() == nullptr ? 0 : value.text()->size() / 8));
  return std::visit(ToJson{}, value.data);
}

// JSON has a replacement character for each byte that is not UTF-8. The result must still fit a short string, or one
// declaration would keep the exported definitions of all vhosts from being imported.
std::string_view importable_name(std::string_view name) {
  constexpr std::size_t kBytesMax = warren::limits::kShortStringBytesMax / kUtf8Replacement.size();
  return name.size() <= kBytesMax || is_utf8(name) ? name : name.substr(0, kBytesMax);
}

}  // namespace

JsonMap value_of(const amqp::Table& table) {
  JsonMap map;
  for (const auto& [name, value] : table.entries) {
    const bool is_name = name == "x-dead-letter-exchange" || name == "x-dead-letter-routing-key";
    // The broker checks and uses the first entry of each name.
    map.emplace(importable_name(name),
                is_name && value.text() != nullptr ? JsonValue(importable_name(*value.text())) : value_of(value));
  }
  return map;
}

std::string opaque_pid(std::string_view node, std::uint64_t a, std::uint64_t b) {
  return fmt::format("<{}.{}.{}.0>", node, a, b);
}

std::string_view node_name(const broker::Catalog& catalog, NodeId node) {
  const broker::NodeDefinition* found = catalog.node(node);
  return found == nullptr ? std::string_view("(unknown)") : std::string_view(found->name);
}

std::string_view vhost_name(const broker::Catalog& catalog, VhostId vhost) {
  const broker::VhostDefinition* found = catalog.vhost(vhost);
  return found == nullptr ? std::string_view() : std::string_view(found->name);
}

}  // namespace warren::manage
