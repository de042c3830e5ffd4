// Rules for frames that do not depend on the channel's state.
#pragma once

#include <optional>
#include <string>

#include "amqp/methods/method_id.hpp"
#include "amqp/reply_codes.hpp"
#include "amqp/wire/frame.hpp"

namespace warren::amqp {

// The reason for closing a connection: the code, the text without the code's name, and the method that caused it (0/0:
// none).
struct ProtocolError {
  ReplyCode code = ReplyCode::frame_error;
  std::string text = {};
  MethodId method = {};
};

// Returns whether the type is known and the payload size is valid for it.
inline bool has_right_shape(const Frame& frame) {
  const std::size_t size = frame.payload.size();
  switch (static_cast<FrameType>(frame.type)) {
    case FrameType::method: return size >= kMethodHeadBytes;
    case FrameType::header: return size >= kContentHeadBytes;
    case FrameType::body: return true;
    case FrameType::heartbeat: return size == 0;
  }
  return false;
}

// Returns whether the frame is valid on its channel: methods on any channel, heartbeats on channel 0, content on all
// other channels.
inline bool is_well_placed(const Frame& frame) {
  if (!has_right_shape(frame)) [[unlikely]]
    return false;
  if (frame.is(FrameType::method)) return true;
  return frame.is(FrameType::heartbeat) == (frame.channel == 0);
}

// Returns the error for an invalid frame. FRAME_ERROR "...: unknown_frame": unknown types, heartbeats with a payload,
// methods and headers that are too short. UNEXPECTED_FRAME: heartbeats on a channel, content on channel 0. Requires:
// !is_well_placed(frame).
ProtocolError misplaced_frame(const Frame& frame);

}  // namespace warren::amqp
