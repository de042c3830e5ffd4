#include "broker/catalog/binding_identity.hpp"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "base/table_hash.hpp"

namespace warren::broker {
namespace {

// Each of these functions adds something to `hash`, the hash of everything before it, and returns the new hash.

std::uint64_t add_number(std::uint64_t number, std::uint64_t hash) {
  return table_hash({reinterpret_cast<const char*>(&number), sizeof number}, hash);
}

// Covers everything that operator== compares, including the type and the order inside nested tables. Otherwise a client
// could create many different bindings with one hash, even without knowing the key.
std::uint64_t add_value(const amqp::Value& value, std::uint64_t hash) {
  hash = add_number(value.data.index(), hash);
  if (const std::string* text = value.text()) return table_hash(*text, hash);
  if (const auto* array = value.get<amqp::ByteArray>()) return table_hash(array->bytes, hash);
  if (const auto number = amqp::as_integer(value)) return add_number(static_cast<std::uint64_t>(*number), hash);
  if (const auto* table = value.get<amqp::Table>()) {
    for (const auto& [name, entry] : table->entries) hash = add_value(entry, table_hash(name, hash));
    return add_number(table->size(), hash);
  }
  if (const auto* array = value.get<amqp::Array>()) {
    for (const amqp::Value& element : *array) hash = add_value(element, hash);
    return add_number(array->size(), hash);
  }
  if (const auto* number = value.get<amqp::Decimal>())
    return add_number(number->value, add_number(number->scale, hash));
  // Adding zero turns -0.0 into 0.0, which it equals.
  if (const auto* number = value.get<double>()) return add_number(std::bit_cast<std::uint64_t>(*number + 0.0), hash);
  if (const auto* number = value.get<float>()) return add_number(std::bit_cast<std::uint32_t>(*number + 0.0F), hash);
  return table_hash(amqp::print(value), hash);
}

std::vector<const std::pair<std::string, amqp::Value>*> sorted_entries(const amqp::Table& table) {
  std::vector<const std::pair<std::string, amqp::Value>*> entries;
  for (const auto& entry : table.entries) entries.push_back(&entry);
  std::ranges::stable_sort(entries, {}, [](const auto* entry) -> std::string_view { return entry->first; });
  return entries;
}

// Types matter: as in RabbitMQ, an argument of another integer width makes a different binding.
bool same_arguments(const amqp::Table& a, const amqp::Table& b) {
  if (a.size() != b.size()) return false;
  if (a == b) return true;
  return std::ranges::equal(sorted_entries(a), sorted_entries(b),
                            [](const auto* left, const auto* right) { return *left == *right; });
}

}  // namespace

bool is_same_binding(const BindingDefinition& a, const BindingDefinition& b) {
  return a.source == b.source && a.kind == b.kind && a.destination == b.destination && a.routing_key == b.routing_key &&
         same_arguments(a.arguments, b.arguments);
}

std::uint64_t hash_binding(const BindingDefinition& binding) {
  std::uint64_t hash = table_hash(binding.routing_key, binding.source.value);
  // Queue and exchange ids overlap: the lowest bit distinguishes them.
  hash = add_number(binding.destination * 2 + (binding.kind == DestinationKind::exchange ? 1 : 0), hash);
  for (const auto* argument : sorted_entries(binding.arguments))
    hash = add_value(argument->second, table_hash(argument->first, hash));
  return hash;
}

}  // namespace warren::broker
