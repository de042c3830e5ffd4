#include "server/peers/batch_stream.hpp"

#include <algorithm>
#include <utility>

namespace warren::server {

bool BatchStream::push(FrameBytes frame) {
  if (!unacked_frames_.empty() && unacked_bytes_ + frame->size() > unacked_bytes_max_) return false;
  unacked_bytes_ += frame->size();
  unacked_frames_.push_back(std::move(frame));
  return true;
}

void BatchStream::received(std::size_t bytes) {
  ++received_;
  bytes_since_ack_ += bytes;
  peer_confirmed_ = true;
}

bool BatchStream::on_ack(std::uint64_t up_to) {
  if (up_to < acked_ || up_to - acked_ > unacked_frames_.size()) return false;
  for (; acked_ < up_to; ++acked_) {
    unacked_bytes_ -= unacked_frames_.front()->size();
    unacked_frames_.pop_front();
  }
  peer_confirmed_ = true;
  return true;
}

bool BatchStream::reset() {
  const bool anything = is_established() || !unacked_frames_.empty();
  peer_incarnation_ = 0;
  peer_confirmed_ = false;
  unacked_frames_.clear();
  unacked_bytes_ = 0;
  acked_ = received_ = 0;
  on_ack_sent();
  return anything;
}

bool BatchStream::check_incarnation(std::uint64_t incarnation) {
  return is_established() && peer_incarnation_ != incarnation && reset();
}

cluster::StreamState BatchStream::stream_state(NodeId self, std::uint64_t incarnation) const {
  return {self, incarnation, stream_id_, peer_incarnation_, received_};
}

BatchStream::ResumeResult BatchStream::resume(const cluster::StreamState& local, const cluster::StreamState& remote) {
  ResumeResult result;
  const bool same_processes =
      local.peer_incarnation == remote.incarnation && remote.peer_incarnation == local.incarnation;
  if (same_processes && local.stream_id == remote.stream_id) {
    this->on_ack_sent();
    result.is_valid = on_ack(remote.received);
    return result;
  }
  result.is_new = true;
  // The peer never confirmed this stream id, so it has received nothing: the frames can move to the new stream.
  const bool only_waited =
      !peer_confirmed_ && local.peer_incarnation == remote.incarnation && remote.stream_id < local.stream_id;
  if (is_established() && !only_waited) result.was_reset = reset();
  stream_id_ = std::max(local.stream_id, remote.stream_id) + 1;
  peer_incarnation_ = remote.incarnation;
  peer_confirmed_ = false;
  acked_ = received_ = 0;
  last_ack_sent_ = bytes_since_ack_ = 0;
  return result;
}

}  // namespace warren::server
