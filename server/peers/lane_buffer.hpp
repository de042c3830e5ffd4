// Keeps a lane's unacknowledged frames, and counts the received ones. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "server/peers/frame_socket.hpp"

namespace warren::server {

// Stores unacknowledged frames, so that a lane can resume after the last received frame when it reconnects. One
// LaneBuffer serves one batch stream; the frame counts start at zero on both sides.
class LaneBuffer {
 public:
  // The limit on unacknowledged bytes, which a single frame may exceed. Flow control stops a shard long before it
  // reaches this limit. Large bodies do not count: a frame only refers to them, and many frames may refer to the same
  // body.
  static constexpr std::size_t kUnackedBytesMax = 512 << 20;

  // ---- sending ----

  // Keeps a frame until the peer acknowledges it. Returns false if that would exceed kUnackedBytesMax.
  [[nodiscard]] bool push(FrameBytes frame);
  // Records that the peer has received `up_to` frames in total. Returns false if that is more than were sent, or fewer
  // than it reported before.
  [[nodiscard]] bool on_ack(std::uint64_t up_to);
  const std::deque<FrameBytes>& unacked_frames() const { return unacked_frames_; }

  // ---- receiving ----

  void on_received(std::size_t bytes) {
    ++received_;
    bytes_since_ack_ += bytes;
  }
  std::uint64_t received() const { return received_; }
  // Bytes received since the last acknowledgement.
  std::size_t bytes_since_ack() const { return bytes_since_ack_; }
  bool needs_ack() const { return last_ack_sent_ != received_; }
  void on_ack_sent() {
    last_ack_sent_ = received_;
    bytes_since_ack_ = 0;
  }

 private:
  std::deque<FrameBytes> unacked_frames_;
  std::size_t unacked_bytes_ = 0;  // the size of unacked_frames_, without large bodies
  std::uint64_t acked_ = 0;        // the number of frames acknowledged so far
  std::uint64_t received_ = 0;
  std::uint64_t last_ack_sent_ = 0;  // the value of received_ in the last acknowledgement sent
  std::size_t bytes_since_ack_ = 0;
};

}  // namespace warren::server
