#include "broker/queue/string_arguments.hpp"

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/definitions/deduplication_names.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kConvertedArguments[] = {
    kDeduplicationSwitch, kCacheTtl, kCacheSize, "x-delivery-limit", "x-consumer-timeout", "x-stream-match-unfiltered"};

std::optional<amqp::Value> value_in_string(std::string_view text) {
  if (text == "true" || text == "false") return amqp::Value(text == "true");
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(amqp::Value(number)) : std::nullopt;
}

}  // namespace

void convert_string_arguments(amqp::Table& arguments, const amqp::Table* stored) {
  for (const std::string_view name : kConvertedArguments) {
    const amqp::Value* given = arguments.find(name);
    if (given == nullptr || given->text() == nullptr) continue;
    const amqp::Value* existing = stored == nullptr ? nullptr : stored->find(name);
    if (existing != nullptr && existing->text() != nullptr) continue;
    if (std::optional<amqp::Value> value = value_in_string(*given->text())) arguments.set(name, *std::move(value));
  }
}

}  // namespace warren::broker
