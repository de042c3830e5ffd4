#include "broker/queue/control_arguments.hpp"

#include <fmt/core.h>

#include <charconv>
#include <cmath>

#include "broker/queue/settings.hpp"

namespace warren::broker {
namespace {

constexpr double kRateMin = 1e-6;
constexpr double kRateMax = 1e9;
constexpr std::size_t kRateTextBytesMax = 32;

std::optional<double> number_in(const amqp::Value& value) {
  if (const std::optional<std::int64_t> integer = amqp::as_integer(value)) return static_cast<double>(*integer);
  if (const auto* single = value.get<float>()) return *single;
  if (const auto* precise = value.get<double>()) return *precise;
  if (const auto* decimal = value.get<amqp::Decimal>()) return decimal->value / std::pow(10.0, decimal->scale);
  const std::string* text = value.text();
  if (text == nullptr || text->size() > kRateTextBytesMax) return std::nullopt;
  double number = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), number);
  return error == std::errc() && end == text->data() + text->size() ? std::optional(number) : std::nullopt;
}

}  // namespace

std::optional<double> delivery_rate_in(const amqp::Value& value) {
  const std::optional<double> rate = number_in(value);
  return rate && *rate >= kRateMin && *rate <= kRateMax ? rate : std::nullopt;
}

std::optional<double> delivery_rate_of(const QueueDefinition& queue) {
  const amqp::Value* value = queue.arguments.find(kDeliveryRateArgument);
  const bool is_fifo = queue.type == QueueType::classic || queue.type == QueueType::quorum;
  return value != nullptr && is_fifo ? delivery_rate_in(*value) : std::nullopt;
}

std::optional<std::string> delivery_rate_error(const QueueDefinition& wanted) {
  const amqp::Value* value = wanted.arguments.find(kDeliveryRateArgument);
  if (value == nullptr || delivery_rate_of(wanted)) return std::nullopt;
  if (wanted.type == QueueType::stream) return "streams do not support a rate limit";
  return fmt::format("the value must be a number of deliveries per second from {:f} to {:.0f}, but is '{}'", kRateMin,
                     kRateMax, amqp::print(*value));
}

bool has_redelivery_arguments(const amqp::Table& arguments) {
  return arguments.find(kDeliveryLimitArgument) != nullptr || arguments.find(kRetryTypeArgument) != nullptr;
}

bool uses_queue_controls(const QueueDefinition& queue) {
  if (queue.has_controls() || delivery_rate_of(queue)) return true;
  if (queue.type == QueueType::classic) return has_redelivery_arguments(queue.arguments);
  const amqp::Value* retry_type = queue.arguments.find(kRetryTypeArgument);
  return retry_type != nullptr && *retry_type != amqp::Value("disabled") &&
         queue.arguments.find(kPartitionsArgument) != nullptr;
}

amqp::Table portable_arguments(const QueueDefinition& queue) {
  amqp::Table arguments = queue.arguments;
  arguments.erase(kDeliveryRateArgument);
  if (queue.type != QueueType::classic) return arguments;
  for (const std::string_view name : {kDeliveryLimitArgument, kRetryTypeArgument, kRetryMinArgument, kRetryMaxArgument})
    arguments.erase(name);
  return arguments;
}

}  // namespace warren::broker
