#include "broker/queue/delayed/delay_headers.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "broker/queue/dead_letter.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kDelayHeader = "x-delay";
constexpr std::string_view kRetryQueueHeader = "x-delay-retry-queues";
constexpr std::string_view kRetryDelayHeader = "x-delay-retry";
constexpr std::int64_t kDelayMax_ms = std::numeric_limits<std::uint32_t>::max();

std::int64_t delay_number(const amqp::Value& value) {
  const auto truncated = [](double number) {
    return static_cast<std::int64_t>(std::clamp(number, 0.0, 2.0 * kDelayMax_ms));
  };
  if (const auto* number = value.get<float>()) return truncated(*number);
  if (const auto* number = value.get<double>()) return truncated(*number);
  const std::string* text = value.text();
  if (text == nullptr) return amqp::as_integer(value).value_or(0);
  std::int64_t number = 0;
  const char* const end = text->data() + text->size();
  return std::from_chars(text->data(), end, number).ptr == end ? number : 0;
}

std::int64_t delay_in_header(const amqp::PropertiesView& properties, std::string_view name) {
  const std::optional<amqp::Value> value = amqp::find_in_table(properties.headers, name);
  const std::int64_t delay_ms = value ? delay_number(*value) : 0;
  return delay_ms > 0 && delay_ms <= kDelayMax_ms ? delay_ms : 0;
}

// Clients cast the header to the type that they have sent.
amqp::Value negated_delay(const amqp::Value& sent, std::int64_t delay_ms) {
  const bool is_long = sent.get<std::int64_t>() != nullptr || delay_ms > std::numeric_limits<std::int32_t>::max();
  return is_long ? amqp::Value(-delay_ms) : amqp::Value(static_cast<std::int32_t>(-delay_ms));
}

// Calls change(amqp::Table&). The copy is persistent as its publisher has asked, whatever a delayed queue made of it.
template <class Change>
MessageRef with_changed_headers(const Message& message, const Change& change) {
  amqp::Properties properties = properties_of(message);
  change(properties.headers);
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  MessageTraits traits = message.traits();
  traits.persistent = properties.delivery_mode == amqp::kPersistent;
  return derive_message(message.exchange(), message.routing_key(), encoded.view(), message, traits);
}

}  // namespace

std::int64_t requested_delay_ms(const amqp::PropertiesView* properties) {
  return properties == nullptr ? 0 : delay_in_header(*properties, kDelayHeader);
}

Delay delay_of(const Message& held) {
  amqp::PropertiesView properties;
  amqp::scan_properties(held.properties(), properties);
  const std::int64_t requested_ms = requested_delay_ms(&properties);
  return requested_ms != 0 ? Delay{requested_ms} : Delay{delay_in_header(properties, kRetryDelayHeader), true};
}

MessageRef with_blind_keys(const Message& message, std::span<const std::string> keys) {
  amqp::Array values;
  for (const std::string& key : keys) values.emplace_back(std::string_view(key));
  return with_changed_headers(message, [&](amqp::Table& headers) { headers.set("BCC", std::move(values)); });
}

DueMessage make_due(const Message& held) {
  const Delay delay = delay_of(held);
  DueMessage due{.keys = last_routing_keys(held)};
  due.message = with_changed_headers(held, [&](amqp::Table& headers) {
    if (!delay.is_retry)
      headers.set(kDelayHeader, negated_delay(*headers.find(kDelayHeader), delay.duration_ms));
    else if (const amqp::Value* ids = headers.find(kRetryQueueHeader); ids != nullptr && ids->get<amqp::Array>())
      for (const amqp::Value& id : *ids->get<amqp::Array>())
        due.only_to.push_back(QueueId(static_cast<std::uint64_t>(amqp::as_integer(id).value_or(0))));
    for (const std::string_view name : {std::string_view("BCC"), kRetryQueueHeader, kRetryDelayHeader})
      headers.erase(name);
  });
  return due;
}

}  // namespace warren::broker
