#include "server/peers/lane_buffer.hpp"

#include <utility>

namespace warren::server {

bool LaneBuffer::push(FrameBytes frame) {
  if (!unacked_frames_.empty() && unacked_bytes_ + frame->bytes().size() > kUnackedBytesMax) return false;
  unacked_bytes_ += frame->bytes().size();
  unacked_frames_.push_back(std::move(frame));
  return true;
}

bool LaneBuffer::on_ack(std::uint64_t up_to) {
  if (up_to < acked_ || up_to - acked_ > unacked_frames_.size()) return false;
  for (; acked_ < up_to; ++acked_) {
    unacked_bytes_ -= unacked_frames_.front()->bytes().size();
    unacked_frames_.pop_front();
  }
  return true;
}

}  // namespace warren::server
