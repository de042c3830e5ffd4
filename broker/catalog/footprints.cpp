#include "broker/catalog/footprints.hpp"

#include <algorithm>

namespace warren::broker {
namespace {

// A record with its entries in the indexes.
constexpr std::size_t kRecordBytes = 256;
// With the state that its owner has even for an empty queue.
constexpr std::size_t kQueueBytes = 5 * kRecordBytes;
// The state of one priority, including its first message, which paging leaves in memory.
constexpr std::size_t kLevelBytes = 512;
// A topic exchange has a node for each word of a key.
constexpr std::size_t kWordBytes = 96;

// The memory that the value refers to. Decoding has limited the depth.
std::size_t heap_bytes(const amqp::Value& value) {
  if (const std::string* text = value.text()) return text->size();
  if (const auto* array = value.get<amqp::ByteArray>()) return array->bytes.size();
  if (const auto* table = value.get<amqp::Table>()) return footprint_bytes(*table);
  std::size_t bytes = 0;
  if (const auto* array = value.get<amqp::Array>())
    for (const amqp::Value& item : *array) bytes += sizeof item + heap_bytes(item);
  return bytes;
}

// Beyond the first one.
std::size_t priority_levels(const QueueDefinition& queue) {
  const amqp::Value* argument = queue.arguments.find("x-max-priority");
  return static_cast<std::size_t>(
      std::clamp<std::int64_t>(argument == nullptr ? 0 : amqp::as_integer(*argument).value_or(0), 0, 255));
}

}  // namespace

std::size_t footprint_bytes(const amqp::Table& table) {
  std::size_t bytes = 0;
  for (const auto& entry : table.entries) bytes += sizeof entry + entry.first.size() + heap_bytes(entry.second);
  return bytes;
}

std::size_t footprint_bytes(const ExchangeDefinition& exchange) {
  return 2 * kRecordBytes + exchange.name.size() + footprint_bytes(exchange.arguments);
}

std::size_t footprint_bytes(const QueueDefinition& queue) {
  return kQueueBytes + queue.name.size() + footprint_bytes(queue.arguments) +
         footprint_bytes(queue.controls->former_arguments) + priority_levels(queue) * kLevelBytes;
}

std::size_t footprint_bytes(const PolicyDefinition& policy) {
  return kRecordBytes + policy.pattern.size() + footprint_bytes(policy.definition);
}

// A headers exchange keeps its own form of the arguments.
std::size_t binding_footprint_bytes(std::string_view routing_key, const amqp::Table& arguments) {
  const auto separators = static_cast<std::size_t>(std::ranges::count(routing_key, '.'));
  return kRecordBytes + routing_key.size() + separators * kWordBytes + 2 * footprint_bytes(arguments);
}

std::size_t parameter_footprint_bytes(std::string_view value) { return kRecordBytes + value.size(); }

}  // namespace warren::broker
