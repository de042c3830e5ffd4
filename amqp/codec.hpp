// Encodes and decodes methods.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/methods.hpp"
#include "amqp/wire/field_io.hpp"
#include "amqp/wire/frame.hpp"
#include "base/bytes.hpp"
#include "base/fields.hpp"
#include "base/ids.hpp"

namespace warren::amqp {

// Returns the class and method at the start of a payload. Requires: at least kMethodHeadBytes.
inline MethodId method_id(std::string_view payload) {
  return {load_big<std::uint16_t>(payload.data()), load_big<std::uint16_t>(payload.data() + 2)};
}

// Returns the encoded arguments, which follow the class and method ids. Requires: at least kMethodHeadBytes.
inline std::string_view method_arguments(std::string_view payload) { return payload.substr(kMethodHeadBytes); }

// Decodes the arguments of a method, which must fill `arguments` exactly. Strings in `out` are views into `arguments`.
// Allocates only for non-empty tables. Unless ok, `out` is unspecified.
template <class M>
inline DecodeStatus decode(std::string_view arguments, M& out) {
  FieldReader reader(arguments);
  visit_fields(out, reader);
  return reader.finish();
}

// Returns the encoded size of the method's ids and arguments. Aborts if a short string is longer than 255 bytes.
template <class M>
inline std::size_t encoded_size(const M& method) {
  FieldSizer sizer;
  visit_fields(method, sizer);
  return kMethodHeadBytes + sizer.size();
}

// Encodes the method's ids and arguments at `to`, and returns a pointer past them. Requires: room for encoded_size()
// bytes.
template <class M>
inline char* write_method(const M& method, char* to) {
  store_big<std::uint32_t>(to, M::id.packed());
  FieldWriter writer(to + kMethodHeadBytes);
  visit_fields(method, writer);
  return writer.end();
}

// Appends the method's class id, method id and arguments, without a frame around them.
template <class M>
inline void encode(const M& method, ByteBuffer& out) {
  write_method(method, out.extend(encoded_size(method)));
}

// Appends a whole method frame.
template <class M>
inline void append_method_frame(ByteBuffer& out, ChannelNumber channel, const M& method) {
  const std::size_t size = encoded_size(method);
  char* to = out.extend(kFrameOverheadBytes + size);
  to = write_frame_head(to, FrameType::method, channel, static_cast<std::uint32_t>(size));
  *write_method(method, to) = kFrameEnd;
}
void append_method_frame(ByteBuffer& out, ChannelNumber channel, const Method& method);

// Decodes a method frame's payload, which starts with the class and method ids. After an error, the fields of `out` are
// unspecified, but it holds the right method type unless the status is unknown_method.
DecodeStatus decode_method(std::string_view payload, Method& out);

// Appends the method's class id, method id and arguments, without a frame around them.
void encode(const Method& method, ByteBuffer& out);

MethodId method_id(const Method& method);
std::string_view method_name(const Method& method);
// Returns a name such as "queue.declare", or an empty string for an unknown method.
std::string_view method_name(MethodId id);

// Prints a method for logs and transcripts: "queue.declare queue='q' passive=0 ... arguments={}". Omits reserved
// fields.
std::string print(const Method& method);

}  // namespace warren::amqp
