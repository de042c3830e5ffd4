#include "broker/message.hpp"

#include <algorithm>
#include <cstring>
#include <new>

#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/pool.hpp"

namespace warren::broker {
namespace {

// Capacity for a body before its first bytes arrive, and at least this much once it has grown.
constexpr std::size_t kInitialCapacity = 4 << 10;
constexpr std::size_t kGrownCapacityMin = 128 << 10;

}  // namespace

MessageBuilder::MessageBuilder(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                               std::size_t body_bytes, const MessageTraits& traits) {
  begin(exchange, routing_key, properties, body_bytes, std::min(body_bytes, kInitialCapacity), traits);
}

void MessageBuilder::begin(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                           std::size_t body_bytes, std::size_t capacity, const MessageTraits& traits) {
  WARREN_CHECK(exchange.size() <= limits::kShortStringBytesMax && routing_key.size() <= limits::kShortStringBytesMax,
               "names in a message fit a short string");
  WARREN_CHECK(body_bytes <= limits::kBodyBytesCeiling, "a body is within the ceiling");
  const std::size_t bytes = sizeof(Message) + 2 + exchange.size() + routing_key.size() + properties.size() + capacity;
  auto* message = ::new (pool::allocate(bytes)) Message;
  message->traits_ = traits;
  message->properties_bytes_ = static_cast<std::uint32_t>(properties.size());
  message->body_bytes_ = static_cast<std::uint32_t>(capacity);
  message->exchange_bytes_ = static_cast<std::uint8_t>(exchange.size());
  message->routing_key_bytes_ = static_cast<std::uint8_t>(routing_key.size());
  char* to = message->text();
  *to++ = static_cast<char>(exchange.size());
  to = write_bytes(to, exchange);
  *to++ = static_cast<char>(routing_key.size());
  to = write_bytes(to, routing_key);
  write_bytes(to, properties);
  message_ = MessageRef(message);
  expected_bytes_ = static_cast<std::uint32_t>(body_bytes);
}

void MessageBuilder::append(std::string_view part) {
  if (part.empty()) return;
  WARREN_CHECK(part.size() <= expected_bytes_ - received_bytes_, "a body is not longer than announced");
  const std::size_t needed = received_bytes_ + part.size();
  if (needed > message_->body_bytes()) grow(needed);
  if (char* const to = space().data(); to != part.data()) write_bytes(to, part);
  received_bytes_ = static_cast<std::uint32_t>(needed);
}

void MessageBuilder::grow(std::size_t needed) {
  const std::size_t doubled = std::size_t{message_->body_bytes()} * 2;
  const std::size_t capacity = std::min<std::size_t>(expected_bytes_, std::max({needed, doubled, kGrownCapacityMin}));
  const Message& old = *message_;
  const std::size_t bytes = old.footprint_bytes() - old.body_bytes_ + capacity;
  auto* larger = ::new (pool::allocate(bytes)) Message;
  larger->traits_ = old.traits_;
  larger->properties_bytes_ = old.properties_bytes_;
  larger->body_bytes_ = static_cast<std::uint32_t>(capacity);
  larger->exchange_bytes_ = old.exchange_bytes_;
  larger->routing_key_bytes_ = old.routing_key_bytes_;
  std::memcpy(larger->text(), old.text(), old.names_bytes() + old.properties_bytes_ + received_bytes_);
  message_ = MessageRef(larger);
}

MessageRef MessageBuilder::finish() {
  WARREN_CHECK(received_bytes_ == expected_bytes_ && message_->body_bytes() == expected_bytes_,
               "a finished message has its whole body");
  return std::move(message_);
}

MessageRef make_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                        std::string_view body, const MessageTraits& traits) {
  MessageBuilder builder;
  builder.begin(exchange, routing_key, properties, body.size(), body.size(), traits);
  builder.append(body);
  return builder.finish();
}

void Message::free_memory() {
  const std::size_t bytes = footprint_bytes();
  this->~Message();
  pool::release(this, bytes);
}

}  // namespace warren::broker
