// Splits the bytes from a client into frames.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "amqp/wire/erlang_text.hpp"
#include "amqp/wire/frame.hpp"
#include "base/bytes.hpp"
#include "base/limits.hpp"

namespace warren::amqp {

// Reads frames from input in pieces of any size. It returns body frames in parts as they arrive, so that it never
// buffers a large body, and all other frames whole. A frame that lies whole in the input is not copied. The buffer for
// a partial frame grows with the bytes that arrive, not with the announced size.
class FrameReader {
 public:
  enum class ReadStatus : std::uint8_t { frame, need_input, error };

  // Sets the maximum frame size; 0 means no limit. Applies to frames whose header has not been read yet. Payloads up to
  // `frame_max` pass: RabbitMQ tolerates eight octets more than the limit.
  void set_frame_max(std::uint32_t frame_max) {
    payload_max_ = frame_max == 0 ? std::numeric_limits<std::uint32_t>::max() : frame_max;
  }

  // Sets the next piece of input, which the caller keeps alive. Requires: next() has returned need_input since the last
  // piece. After an error, input is ignored.
  void feed(std::string_view input) {
    at_ = input.data();
    end_ = input.data() + input.size();
  }

  // Reads the next frame, or the next part of a body frame, into `out`. The payload is valid until the next call, and
  // only while the input is alive. The reader does not recover from ReadStatus::error. The last part of a body frame
  // sets Frame::last, and is empty if the end octet arrived separately.
  ReadStatus next(Frame& out) {
    if (state_ == State::between_frames) [[likely]] {
      const std::size_t have = static_cast<std::size_t>(end_ - at_);
      if (have >= kFrameOverheadBytes) [[likely]] {
        const std::uint32_t size = load_big<std::uint32_t>(at_ + kFrameSizeAt);
        const char* payload = at_ + kFrameHeadBytes;
        if (size <= payload_max_ && size <= have - kFrameOverheadBytes && payload[size] == kFrameEnd) [[likely]] {
          out.type = static_cast<std::uint8_t>(*at_);
          out.first = true;
          out.last = true;
          out.channel = load_big<std::uint16_t>(at_ + kFrameChannelAt);
          out.payload = {payload, size};
          at_ = payload + size + 1;
          return ReadStatus::frame;
        }
      }
    }
    return next_buffered(out);
  }

  // The reason for the error, for a FRAME_ERROR reply, without the name of the code: "type 1, all octets = <<>>:
  // {frame_too_large,9000,4088}". Empty without an error.
  const std::string& error() const { return error_; }

  // Takes back the unread input, for a caller that must pause. The caller feeds it again later.
  std::string_view take_unread() {
    const std::string_view unread(at_, static_cast<std::size_t>(end_ - at_));
    at_ = end_;
    return unread;
  }

  // Appends the last frame and the unread input to `to`, for a caller that cannot process the frame now. The caller
  // feeds them again later. Requires: next() has just returned that frame, whole.
  void take_unprocessed(const Frame& frame, ByteBuffer& to);

  // Return the number of payload bytes that the current body frame still lacks (0 outside a body frame), and that
  // frame's channel.
  std::size_t missing_body_bytes() const { return state_ == State::in_body ? body_left_ : 0; }
  ChannelNumber body_channel() const { return body_channel_; }

  // Returns the number of bytes that are buffered for an incomplete frame.
  std::size_t buffered_bytes() const { return buffer_.size(); }

 private:
  enum class State : std::uint8_t {
    between_frames,  // nothing is buffered; the input begins with a frame
    buffering,       // the start of a frame is buffered
    frame_in_use,    // the caller uses a frame that is stored in the buffer
    in_body,         // within a body frame
    failed,
  };
  static constexpr std::size_t kErrorOctets = 16;

  ReadStatus next_buffered(Frame& out);
  ReadStatus begin_frame(Frame& out);
  ReadStatus buffer_frame(Frame& out);
  bool check_header(const char* head);
  bool buffer_up_to(std::size_t bytes);
  ReadStatus stream_body(Frame& out);
  void save_body_start(std::string_view part);
  ReadStatus fail(std::string text);
  ReadStatus fail_end_marker(std::uint8_t type, std::string_view start, std::size_t payload_bytes, char marker);
  std::size_t unread_bytes() const { return static_cast<std::size_t>(end_ - at_); }

  const char* at_ = nullptr;
  const char* end_ = nullptr;
  std::uint32_t payload_max_ = limits::kFrameBytesMin;
  State state_ = State::between_frames;

  bool body_first_ = false;
  ChannelNumber body_channel_ = 0;
  std::uint32_t body_bytes_ = 0;
  std::uint32_t body_left_ = 0;
  std::size_t body_start_bytes_ = 0;
  std::array<char, kErrorOctets> body_start_ = {};  // start of the current body frame, for error texts

  std::size_t frame_bytes_ = 0;  // the total size of the partly buffered frame
  ByteBuffer buffer_;
  std::string error_;
};

}  // namespace warren::amqp
