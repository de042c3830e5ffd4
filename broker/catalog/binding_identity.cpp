#include "broker/catalog/binding_identity.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.hpp"

namespace warren::broker {
namespace {

std::uint64_t hash_arguments(const amqp::Table& arguments);

// Equal values have equal hashes. Different values hardly ever collide, so a client cannot easily create many bindings
// with one hash.
std::uint64_t hash_value(const amqp::Value& value) {
  if (const std::string* text = value.text()) return hash_text(*text);
  if (const auto number = amqp::as_integer(value)) return hash_number(static_cast<std::uint64_t>(*number));
  if (const auto* table = value.get<amqp::Table>()) return hash_arguments(*table);
  if (const auto* array = value.get<amqp::Array>()) {
    std::uint64_t hash = array->size();
    for (const amqp::Value& element : *array) hash = hash_number(hash ^ hash_value(element));
    return hash;
  }
  if (const auto* number = value.get<double>()) return hash_text(amqp::print(*number + 0.0));  // -0.0 equals 0.0
  if (const auto* number = value.get<float>()) return hash_text(amqp::print(*number + 0.0F));
  return hash_text(amqp::print(value));
}

// Adds the hashes, so that the order of the arguments does not matter.
std::uint64_t hash_arguments(const amqp::Table& arguments) {
  std::uint64_t sum = 0;
  for (const auto& [name, value] : arguments.entries) sum += hash_text(name, hash_value(value));
  return sum;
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
  std::uint64_t ends = hash_number(binding.source.value);
  // Queue and exchange ids overlap: the lowest bit distinguishes them.
  ends = hash_number(ends ^ (binding.destination * 2 + (binding.kind == DestinationKind::exchange ? 1 : 0)));
  return hash_text(binding.routing_key, ends) ^ hash_number(hash_arguments(binding.arguments));
}

}  // namespace warren::broker
