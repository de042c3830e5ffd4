// The stream of batches between this node and one peer: keeps sent frames until they are acknowledged, and resumes
// after a reconnect. No sockets here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "cluster/peer_protocol.hpp"
#include "server/peers/frame_socket.hpp"

namespace warren::server {

// Two processes establish a stream. While both run and neither resets it, it resumes after the last received frame,
// whatever happens to connections. Frames pushed before it is established wait for it.
class BatchStream {
 public:
  // Bytes of each shard that may wait for an acknowledgement. One frame alone may be longer. The windows of a shard
  // hold it back long before.
  static constexpr std::size_t kUnackedBytesMax = 256 << 20;

  BatchStream() = default;
  // `shards`: of this node.
  explicit BatchStream(std::size_t shards) : unacked_bytes_max_(shards * kUnackedBytesMax) {}

  // False: the limit would be exceeded.
  [[nodiscard]] bool push(FrameBytes frame);
  // Counts one received frame.
  void received(std::size_t bytes);
  std::uint64_t received() const { return received_; }
  // Bytes received since the last acknowledgement.
  std::size_t bytes_since_ack() const { return bytes_since_ack_; }
  bool needs_ack() const { return last_ack_sent_ != received_; }
  void on_ack_sent() {
    last_ack_sent_ = received_;
    bytes_since_ack_ = 0;
  }
  // False: the peer acknowledges frames that were never sent.
  [[nodiscard]] bool on_ack(std::uint64_t up_to);
  const std::deque<FrameBytes>& unacked_frames() const { return unacked_frames_; }

  // Drops all state of both directions. Returns whether there was any.
  bool reset();
  // The peer's process has this incarnation. Another one than before resets the stream. Returns as above.
  bool check_incarnation(std::uint64_t incarnation);

  // Returns the first frame of a connection.
  cluster::StreamState stream_state(NodeId self, std::uint64_t incarnation) const;
  struct ResumeResult {
    bool is_valid = true;    // false: the peer acknowledges frames that were never sent
    bool was_reset = false;  // the former stream was reset
    bool is_new = false;     // a new stream begins; otherwise unacked_frames() must be sent again
  };
  // Resumes the stream or begins a new one. Requires: no frame was received since stream_state().
  ResumeResult resume(const cluster::StreamState& local, const cluster::StreamState& remote);

 private:
  bool is_established() const { return peer_incarnation_ != 0; }

  std::size_t unacked_bytes_max_ = kUnackedBytesMax;
  std::uint64_t stream_id_ = 0;
  std::uint64_t peer_incarnation_ = 0;
  bool peer_confirmed_ = false;  // the peer has accepted this stream id
  std::deque<FrameBytes> unacked_frames_;
  std::size_t unacked_bytes_ = 0;
  std::uint64_t acked_ = 0;  // frames before the first of unacked_frames_
  std::uint64_t received_ = 0;
  std::uint64_t last_ack_sent_ = 0;
  std::size_t bytes_since_ack_ = 0;
};

}  // namespace warren::server
