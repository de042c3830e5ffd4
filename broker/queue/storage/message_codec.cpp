#include "broker/queue/storage/message_codec.hpp"

#include <cstring>

#include "base/limits.hpp"

namespace warren::broker {
namespace {

constexpr std::uint8_t kPersistent = 1;
constexpr std::uint8_t kDeadLettered = 2;
constexpr std::uint8_t kExpires = 4;
constexpr std::uint8_t kSharedBody = 8;
constexpr std::uint8_t kRecentDeaths = 16;

// Reads the parts of a message whose body is in the record.
bool read_whole(VarintReader& reader, MessageParts& parts) {
  if (!read_message_parts(reader, parts)) return false;
  if (parts.shared_body) reader.mark_invalid();
  return reader.ok();
}

}  // namespace

void append_message(ByteBuffer& out, const Message& message, BodyId shared_body) {
  const MessageTraits& traits = message.traits();
  const bool expires = traits.expiration_ms >= 0;
  const std::size_t most = message_record_bytes_max(message) - (shared_body ? message.body_bytes() : 0);
  char* const begin = out.extend(most);
  char* to = begin;
  *to++ = static_cast<char>((traits.persistent ? kPersistent : 0) | (traits.dead_lettered ? kDeadLettered : 0) |
                            (expires ? kExpires : 0) | (shared_body ? kSharedBody : 0) |
                            (traits.recent_deaths != 0 ? kRecentDeaths : 0));
  *to++ = static_cast<char>(traits.priority);
  if (traits.recent_deaths != 0) *to++ = static_cast<char>(traits.recent_deaths);
  if (expires) to = put_varint(to, static_cast<std::uint64_t>(traits.expiration_ms));
  to = put_varint(to, message.properties().size());
  to = put_varint(to, message.body_bytes());
  if (shared_body) to = put_varint(to, shared_body.value);
  // The message has names, properties and body in one piece of memory.
  const std::size_t head_bytes = message.encoded_names().size() + message.properties().size();
  const std::string_view rest(message.encoded_names().data(), head_bytes + (shared_body ? 0 : message.body_bytes()));
  std::memcpy(to, rest.data(), rest.size());
  to += rest.size();
  out.truncate(out.size() - (most - static_cast<std::size_t>(to - begin)));
}

bool read_message_parts(VarintReader& reader, MessageParts& parts) {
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
  if (!parts.shared_body) parts.body = reader.bytes(parts.body_bytes);
  if (parts.body_bytes > limits::kBodyBytesCeiling) reader.mark_invalid();
  return reader.ok();
}

MessageRef read_message(VarintReader& reader) {
  MessageParts parts;
  if (!read_whole(reader, parts)) return {};
  return make_message(parts.exchange, parts.routing_key, parts.properties, parts.body, parts.traits);
}

bool skip_message(VarintReader& reader, MessageSummary& summary) {
  MessageParts parts;
  if (!read_whole(reader, parts)) return false;
  summary = {parts.traits.priority, static_cast<std::uint32_t>(parts.body.size())};
  return true;
}

}  // namespace warren::broker
