// The encoding of a message, in the WAL and in chunks.
//
//   flags          1 octet: 1 persistent, 2 x-death written by this broker, 4 expiration follows, 8 shared body,
//                  16 recent_deaths follows
//   priority       1 octet
//   recent_deaths  1 octet, if the flag is set
//   expiration_ms  varint, if the flag is set
//   properties     varint: size in bytes
//   body           varint: size in bytes
//   shared_body    varint: id of the body in the store, if the flag is set; only in chunks
//   names          exchange and routing key, each with a length octet
//   properties, and the body unless it is shared
//
// The *head* of a message is its whole encoding except the body.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/spliced_bytes.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {

// Encodes a message's deadline as its value plus one, because 0 stands for no deadline.
inline std::uint64_t encode_deadline(WallMs deadline) {
  return deadline == kNever ? 0 : static_cast<std::uint64_t>(deadline < 0 ? 0 : deadline) + 1;
}
inline WallMs decode_deadline(std::uint64_t number) {
  return number == 0 || number > static_cast<std::uint64_t>(kNever) ? kNever : static_cast<WallMs>(number - 1);
}

// Appends an encoded message. If `shared_body` is set, the record contains that ID instead of the body's bytes.
void append_message(ByteBuffer& out, const Message& message, BodyId shared_body = {});
// Appends the same encoding as append_message(), but references a large body instead of copying it.
void splice_message(SplicedBytes& out, const Message& message, BodyId shared_body = {});
// Appends the head of a message: everything that append_message() writes before the body.
void append_message_head(ByteBuffer& out, const Message& message);

// Returns the bytes that append_message() adds without a shared body.
std::size_t message_record_bytes(const Message& message);
// Returns an upper bound of the bytes that append_message() adds.
inline std::size_t message_record_bytes_max(const Message& message) {
  return 3 + 4 * kVarintBytesMax + message.encoded_names().size() + message.properties().size() + message.body_bytes();
}

// The fields of an encoded message. Views point into the record.
struct MessageParts {
  MessageTraits traits;
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view properties;
  std::string_view body;         // the body's bytes; empty if the body is stored separately as `shared_body`
  std::uint64_t body_bytes = 0;  // size of the body, even if it is shared
  BodyId shared_body;
};

// Decodes a message without building it. If the bytes are invalid, returns false and marks the reader as invalid.
bool read_message_parts(VarintReader& reader, MessageParts& parts);
// Like read_message_parts(), but decodes a message without its body, which is in another record (and not a shared body
// in the store). `parts.body` stays empty.
bool read_message_head(VarintReader& reader, MessageParts& parts);
// Like read_message_parts(), but the body must be in the record itself: a shared body counts as invalid.
bool read_whole_message(VarintReader& reader, MessageParts& parts);

// Builds the message. Requires: `parts.body` is set.
inline MessageRef make_message(const MessageParts& parts) {
  return make_message(parts.exchange, parts.routing_key, parts.properties, parts.body, parts.traits);
}

}  // namespace warren::broker
