#include "broker/definitions/slots.hpp"

#include <boost/crc.hpp>
#include <string>

#include "amqp/properties.hpp"
#include "broker/message.hpp"

namespace warren::broker {
namespace {

std::string_view hash_tag(std::string_view key) {
  const std::size_t open = key.find('{');
  const std::size_t close = open == key.npos ? key.npos : key.find('}', open);
  return close == key.npos || close == open + 1 ? key : key.substr(open + 1, close - open - 1);
}

// Clients choose different widths for the same integer, so numbers count as their decimal text.
Slot value_slot(const amqp::Value& value) {
  if (const std::string* text = value.text()) return key_slot(*text);
  if (const auto* array = value.get<amqp::ByteArray>()) return key_slot(array->bytes);
  return key_slot(amqp::print(value));
}

}  // namespace

Slot key_slot(std::string_view key) {
  const std::string_view tag = hash_tag(key);
  boost::crc_xmodem_t crc;
  crc.process_bytes(tag.data(), tag.size());
  return static_cast<Slot>(crc.checksum() % kSlots);
}

std::optional<Slot> header_slot(const amqp::PropertiesView* properties) {
  if (properties == nullptr || properties->headers.empty()) return std::nullopt;
  const std::optional<amqp::Value> header = amqp::find_in_table(properties->headers, kPartitionKeyHeader);
  return header && header->get<amqp::Void>() == nullptr ? std::optional(value_slot(*header)) : std::nullopt;
}

std::optional<Slot> message_slot(std::string_view queue, std::string_view routing_key, std::optional<Slot> of_header) {
  if (of_header || routing_key.empty() || routing_key == queue) return of_header;
  return key_slot(routing_key);
}

std::optional<Slot> message_slot(std::string_view queue, const Message& message) {
  // The cache has the slot of the header plus one, or this.
  constexpr std::uint16_t kNoHeader = kSlots + 1;
  std::uint16_t cached = message.slot_cache().load(std::memory_order_relaxed);
  if (cached == 0) {
    amqp::PropertiesView properties;
    const bool is_valid = amqp::scan_properties(message.properties(), properties);
    cached = static_cast<std::uint16_t>(header_slot(is_valid ? &properties : nullptr).value_or(kSlots) + 1);
    message.slot_cache().store(cached, std::memory_order_relaxed);
  }
  return message_slot(queue, message.routing_key(),
                      cached == kNoHeader ? std::nullopt : std::optional(static_cast<Slot>(cached - 1)));
}

}  // namespace warren::broker
