#include "broker/message.hpp"

#include <algorithm>
#include <memory>
#include <new>

#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/pool.hpp"

namespace warren::broker {
namespace {

// Capacity for a large body before its first bytes arrive, and at least this much once it has grown.
constexpr std::size_t kInitialCapacity = Message::kLargeBytes;
constexpr std::size_t kGrownCapacityMin = 64 << 10;
constexpr std::size_t kGrowthFactor = 4;

// Each growth may copy what has arrived. The capacities are counted down from the size of the body, so that all copies
// together are at most a third of it.
std::size_t capacity_for(std::size_t needed_bytes, std::size_t body_bytes) {
  std::size_t capacity = body_bytes;
  while (capacity / kGrowthFactor >= std::max(needed_bytes, kGrownCapacityMin)) capacity /= kGrowthFactor;
  return capacity;
}

static_assert(sizeof(SharedBytesRef) % alignof(Message) == 0, "the header is aligned behind the reference");

}  // namespace

MessageBuilder::MessageBuilder(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                               std::size_t body_bytes, const MessageTraits& traits)
    : message_(make_head(exchange, routing_key, properties, body_bytes, traits)) {
  if (message_->has_large_body()) large_body_ = std::make_shared<SharedBytes>(kInitialCapacity);
}

MessageRef MessageBuilder::make_head(std::string_view exchange, std::string_view routing_key,
                                     std::string_view properties, std::size_t body_bytes, const MessageTraits& traits) {
  WARREN_CHECK(exchange.size() <= limits::kShortStringBytesMax && routing_key.size() <= limits::kShortStringBytesMax,
               "names in a message fit a short string");
  WARREN_CHECK(body_bytes <= limits::kBodyBytesCeiling, "a body is within the ceiling");
  const bool is_body_large = body_bytes >= Message::kLargeBytes;
  const std::size_t head_bytes = sizeof(Message) + 2 + exchange.size() + routing_key.size() + properties.size();
  void* memory = pool::allocate(head_bytes + (is_body_large ? sizeof(SharedBytesRef) : body_bytes));
  if (is_body_large) memory = (::new (memory) SharedBytesRef) + 1;
  auto* message = ::new (memory) Message;
  message->traits_ = traits;
  message->properties_bytes_ = static_cast<std::uint32_t>(properties.size());
  message->body_bytes_ = static_cast<std::uint32_t>(body_bytes);
  message->exchange_bytes_ = static_cast<std::uint8_t>(exchange.size());
  message->routing_key_bytes_ = static_cast<std::uint8_t>(routing_key.size());
  char* to = message->text();
  *to++ = static_cast<char>(exchange.size());
  to = write_bytes(to, exchange);
  *to++ = static_cast<char>(routing_key.size());
  to = write_bytes(to, routing_key);
  write_bytes(to, properties);
  return MessageRef(message);
}

void MessageBuilder::append(std::string_view part) {
  if (part.empty()) return;
  const std::size_t needed = received_bytes_ + part.size();
  WARREN_CHECK(needed <= message_->body_bytes(), "a body is not longer than announced");
  if (large_body_ != nullptr && needed > large_body_->size())
    large_body_->grow(capacity_for(needed, message_->body_bytes()));
  if (char* const to = space().data(); to != part.data()) write_bytes(to, part);
  received_bytes_ = static_cast<std::uint32_t>(needed);
}

MessageRef MessageBuilder::finish() {
  WARREN_CHECK(received_bytes_ == message_->body_bytes(), "a finished message has its whole body");
  if (large_body_ != nullptr) [[unlikely]] {
    set_large_body(message_, std::move(large_body_));
    // The owners of its queues on other nodes will send the body back to their mirrors here.
    offer_bytes(message_->large_body());
  }
  return std::move(message_);
}

MessageRef make_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                        std::string_view body, const MessageTraits& traits) {
  MessageRef message = MessageBuilder::make_head(exchange, routing_key, properties, body.size(), traits);
  if (message->has_large_body()) [[unlikely]]
    MessageBuilder::set_large_body(message, intern_bytes(body));
  else
    write_bytes(const_cast<char*>(message->body().data()), body);
  return message;
}

MessageRef make_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                        SharedBytesRef body, const MessageTraits& traits) {
  MessageRef message = MessageBuilder::make_head(exchange, routing_key, properties, body->size(), traits);
  WARREN_CHECK(message->has_large_body(), "only a large body is shared");
  MessageBuilder::set_large_body(message, std::move(body));
  return message;
}

MessageRef derive_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                          const Message& original, const MessageTraits& traits) {
  if (!original.has_large_body()) return make_message(exchange, routing_key, properties, original.body(), traits);
  return make_message(exchange, routing_key, properties, original.large_body(), traits);
}

MessageRef with_traits(const Message& original, const MessageTraits& traits) {
  return derive_message(original.exchange(), original.routing_key(), original.properties(), original, traits);
}

void Message::free_memory() {
  void* memory = this;
  std::size_t bytes = footprint_bytes();
  if (has_large_body()) [[unlikely]] {
    memory = &large_body_slot();
    bytes = sizeof(SharedBytesRef) + head_bytes();
    std::destroy_at(&large_body_slot());
  }
  this->~Message();
  pool::release(memory, bytes);
}

}  // namespace warren::broker
