#include "broker/queue/deduplication_arguments.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/limits.hpp"
#include "base/sha256.hpp"

namespace warren::broker {
namespace {

// Returns what the setting's value must be, or nothing if it is valid.
std::optional<std::string> violated_rule(std::string_view name, const amqp::Value& value) {
  const std::int64_t number = amqp::as_integer(value).value_or(0);
  const std::string_view text = value.text() == nullptr ? std::string_view() : *value.text();
  if (name == kDeduplicationSwitch && value.get<bool>() == nullptr) return "a boolean";
  if (name == kCacheTtl && (number < 1 || number > limits::kExpiryMsMax))
    return fmt::format("an integer from 1 to {} (milliseconds)", limits::kExpiryMsMax);
  if (name == kCacheSize && (number < 1 || number > limits::kDeduplicationKeysMax))
    return fmt::format("an integer from 1 to {}", limits::kDeduplicationKeysMax);
  if (name == kDeduplicationHeader && (text.empty() || text.size() > limits::kShortStringBytesMax))
    return fmt::format("a header name of 1 to {} bytes", limits::kShortStringBytesMax);
  if (name == kDeduplicationProperty && text != "message-id") return "'message-id'";
  return {};
}

// Returns the setting's value, or null if it is missing or invalid. `table` may be null.
const amqp::Value* find_setting(const amqp::Table* table, std::string_view name) {
  const amqp::Value* value = table == nullptr ? nullptr : table->find(name);
  return value == nullptr || violated_rule(name, *value) ? nullptr : value;
}

std::optional<std::int64_t> smaller_limit(const amqp::Table& arguments, const amqp::Table* policy,
                                          std::string_view name) {
  std::optional<std::int64_t> limit;
  for (const amqp::Table* table : {&arguments, policy})
    if (const amqp::Value* value = find_setting(table, name))
      limit = std::min(limit.value_or(INT64_MAX), *amqp::as_integer(*value));
  return limit;
}

std::optional<std::string> key_header(const amqp::Table& arguments, const amqp::Table* policy) {
  for (const amqp::Table* table : {&arguments, policy}) {
    if (const amqp::Value* header = find_setting(table, kDeduplicationHeader)) return *header->text();
    if (find_setting(table, kDeduplicationProperty) != nullptr) return std::nullopt;
  }
  return std::string(kDeduplicationHeader);
}

std::uint64_t scope_of(const QueueDefinition& queue) {
  const Sha256 hash = sha256({std::to_string(queue.vhost.value), "/", queue.name});
  return load_big<std::uint64_t>(reinterpret_cast<const char*>(hash.data()));
}

}  // namespace

std::optional<InvalidDeduplication> check_deduplication_values(const amqp::Table& table) {
  for (const std::string_view name : kDeduplicationNames) {
    const amqp::Value* value = table.find(name);
    if (const auto rule = value == nullptr ? std::nullopt : violated_rule(name, *value))
      return InvalidDeduplication{
          name, fmt::format("the value must be {}, but is {}'{}'", *rule, value->text() == nullptr ? "" : "the string ",
                            amqp::print(*value))};
  }
  if (table.find(kDeduplicationHeader) != nullptr && table.find(kDeduplicationProperty) != nullptr)
    return InvalidDeduplication{kDeduplicationProperty, "the key can come from a property or a header, but not both"};
  return {};
}

std::optional<InvalidDeduplication> check_deduplication_of(const QueueDefinition& wanted) {
  if (auto invalid = check_deduplication_values(wanted.arguments)) return invalid;
  if (!asks_for_deduplication(wanted.arguments)) return {};
  if (wanted.type == QueueType::stream)
    return InvalidDeduplication{kDeduplicationSwitch, "streams do not support deduplication; use a quorum queue"};
  if (wanted.arguments.find(kPartitionsArgument) != nullptr)
    return InvalidDeduplication{kDeduplicationSwitch,
                                "partitioned queues do not support deduplication; use several classic or quorum queues "
                                "behind an x-consistent-hash exchange"};
  return {};
}

bool asks_for_deduplication(const amqp::Table& arguments, const amqp::Table* policy) {
  for (const amqp::Table* table : {&arguments, policy})
    if (const amqp::Value* on = find_setting(table, kDeduplicationSwitch)) return *on->get<bool>();
  return false;
}

std::optional<DeduplicationSettings> deduplication_of(const QueueDefinition& queue, const amqp::Table* policy) {
  if (!asks_for_deduplication(queue.arguments, policy)) return {};
  return DeduplicationSettings{.header = key_header(queue.arguments, policy),
                               .ttl_ms = smaller_limit(queue.arguments, policy, kCacheTtl),
                               .keys_max = smaller_limit(queue.arguments, policy, kCacheSize),
                               .scope = scope_of(queue)};
}

}  // namespace warren::broker
