// The frame format (0-9-1 spec 4.2.3).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"

namespace warren::amqp {

// The size of a frame's header. A frame consists of type:octet, channel:short, size:long, the payload and end:octet.
inline constexpr std::size_t kFrameHeadBytes = 7;
inline constexpr std::size_t kFrameChannelAt = 1;
inline constexpr std::size_t kFrameSizeAt = 3;
inline constexpr std::size_t kFrameOverheadBytes = kFrameHeadBytes + 1;
inline constexpr char kFrameEnd = static_cast<char>(0xCE);

// The size of a content header's fixed part (class:short weight:short body-size:longlong); the properties follow it.
inline constexpr std::size_t kContentHeadBytes = 12;

// The size of the ids (class:short method:short) that precede a method's arguments.
inline constexpr std::size_t kMethodHeadBytes = 4;

enum class FrameType : std::uint8_t { method = 1, header = 2, body = 3, heartbeat = 8 };

// A frame, or a part of a body frame. The type is the received octet, which may be unknown.
struct Frame {
  std::uint8_t type = 0;
  bool first = true;  // whether this part starts its frame; false only for later parts of a body frame
  bool last = true;   // whether this part ends its frame, whose end octet has then been checked
  ChannelNumber channel = 0;
  std::string_view payload = {};

  bool is(FrameType wanted) const { return type == static_cast<std::uint8_t>(wanted); }
};

// Writes the seven-octet frame header, and returns the address at which the payload starts.
inline char* write_frame_head(char* to, FrameType type, ChannelNumber channel, std::uint32_t payload_bytes) {
  to[0] = static_cast<char>(type);
  store_big<std::uint16_t>(to + kFrameChannelAt, channel);
  store_big<std::uint32_t>(to + kFrameSizeAt, payload_bytes);
  return to + kFrameHeadBytes;
}

}  // namespace warren::amqp
