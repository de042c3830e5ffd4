#include "broker/queue/storage/message_codec.hpp"

#include <array>
#include <cstring>

#include "base/limits.hpp"

namespace warren::broker {
namespace {

constexpr std::uint8_t kPersistent = 1;
constexpr std::uint8_t kDeadLettered = 2;
constexpr std::uint8_t kExpires = 4;
constexpr std::uint8_t kSharedBody = 8;
constexpr std::uint8_t kRecentDeaths = 16;

constexpr std::size_t kNumbersBytesMax = 3 + 4 * kVarintBytesMax;

// Writes the fields before the names, and returns their end.
char* put_numbers(char* to, const Message& message, BodyId shared_body) {
  const MessageTraits& traits = message.traits();
  const bool expires = traits.expiration_ms >= 0;
  *to++ = static_cast<char>((traits.persistent ? kPersistent : 0) | (traits.dead_lettered ? kDeadLettered : 0) |
                            (expires ? kExpires : 0) | (shared_body ? kSharedBody : 0) |
                            (traits.recent_deaths != 0 ? kRecentDeaths : 0));
  *to++ = static_cast<char>(traits.priority);
  if (traits.recent_deaths != 0) *to++ = static_cast<char>(traits.recent_deaths);
  if (expires) to = put_varint(to, static_cast<std::uint64_t>(traits.expiration_ms));
  to = put_varint(to, message.properties().size());
  to = put_varint(to, message.body_bytes());
  return shared_body ? put_varint(to, shared_body.value) : to;
}

// Appends the head, and this much of a small body, which follows the names and properties in memory.
inline void append_own_memory(ByteBuffer& out, const Message& message, BodyId shared_body, std::size_t body_bytes) {
  const std::size_t bytes = message.encoded_names().size() + message.properties().size() + body_bytes;
  char* const to = put_numbers(out.extend(kNumbersBytesMax + bytes), message, shared_body);
  std::memcpy(to, message.encoded_names().data(), bytes);
  out.truncate(static_cast<std::size_t>(to - out.data()) + bytes);
}

inline void read_head(VarintReader& reader, MessageParts& parts) {
  const std::uint8_t flags = reader.octet();
  parts = {};
  parts.traits.persistent = (flags & kPersistent) != 0;
  parts.traits.dead_lettered = (flags & kDeadLettered) != 0;
  parts.traits.priority = reader.octet();
  if ((flags & kRecentDeaths) != 0) parts.traits.recent_deaths = reader.octet();
  if ((flags & kExpires) != 0) parts.traits.expiration_ms = static_cast<std::int64_t>(reader.varint());
  const std::uint64_t properties_bytes = reader.varint();
  parts.body_bytes = reader.varint();
  if ((flags & kSharedBody) != 0) {
    parts.shared_body = BodyId(reader.varint());
    if (!parts.shared_body) reader.mark_invalid();
  }
  parts.exchange = reader.bytes(reader.octet());
  parts.routing_key = reader.bytes(reader.octet());
  parts.properties = reader.bytes(properties_bytes);
  if (parts.body_bytes > limits::kBodyBytesCeiling) reader.mark_invalid();
}

}  // namespace

void append_message(ByteBuffer& out, const Message& message, BodyId shared_body) {
  const bool is_body_apart = shared_body || message.has_large_body();
  append_own_memory(out, message, shared_body, is_body_apart ? 0 : message.body_bytes());
  if (is_body_apart && !shared_body) out.append(message.body());
}

void splice_message(SplicedBytes& out, const Message& message, BodyId shared_body) {
  if (shared_body || !message.has_large_body()) return append_message(out.buffer(), message, shared_body);
  append_message_head(out.buffer(), message);
  out.splice(message.large_body());
}

void append_message_head(ByteBuffer& out, const Message& message) { append_own_memory(out, message, {}, 0); }

std::size_t message_record_bytes(const Message& message) {
  std::array<char, kNumbersBytesMax> numbers;
  const auto number_bytes = static_cast<std::size_t>(put_numbers(numbers.data(), message, {}) - numbers.data());
  return number_bytes + message.encoded_names().size() + message.properties().size() + message.body_bytes();
}

bool read_message_parts(VarintReader& reader, MessageParts& parts) {
  read_head(reader, parts);
  if (!parts.shared_body) parts.body = reader.bytes(parts.body_bytes);
  return reader.ok();
}

bool read_message_head(VarintReader& reader, MessageParts& parts) {
  read_head(reader, parts);
  if (parts.shared_body) reader.mark_invalid();
  return reader.ok();
}

bool read_whole_message(VarintReader& reader, MessageParts& parts) {
  if (read_message_head(reader, parts)) parts.body = reader.bytes(parts.body_bytes);
  return reader.ok();
}

}  // namespace warren::broker
