#include "cluster/raft/progress.hpp"

#include <algorithm>
#include <utility>

#include "cluster/raft/limits.hpp"

namespace warren::raft {

bool Progress::on_response(std::uint64_t incarnation, MemberId member_id, Index next) {
  const bool other = has_responded_ && (incarnation_ != incarnation || member_id_ != member_id);
  if (other) *this = Progress(next);
  has_responded_ = true;
  active_ = true;
  incarnation_ = incarnation;
  member_id_ = member_id;
  return other;
}

bool Progress::take_active() { return std::exchange(active_, false); }

bool Progress::can_send() const {
  return state_ == State::replicate ? in_flight_.size() < limits::kAppendsInFlightMax : !paused_;
}

void Progress::on_sent(Index last) {
  last_sent_ = std::max(last_sent_, last);
  if (state_ != State::replicate) {
    paused_ = true;
    return;
  }
  next_ = last + 1;
  in_flight_.push_back(last);
}

void Progress::on_sent_beyond_window(Index last, std::size_t bytes) {
  last_sent_ = last;
  bytes_beyond_window_ += bytes;
}

bool Progress::on_match(Index index) {
  while (!in_flight_.empty() && in_flight_.front() <= index) in_flight_.pop_front();
  paused_ = false;
  const bool has_advanced = index > match_;
  match_ = std::max(match_, index);
  if (has_advanced) bytes_beyond_window_ = 0;
  next_ = std::max(next_, match_ + 1);
  if (state_ == State::probe) {
    state_ = State::replicate;
    next_ = match_ + 1;
  } else if (state_ == State::snapshot && match_ >= snapshot_index_) {
    state_ = State::replicate;
    next_ = match_ + 1;
  }
  return has_advanced;
}

bool Progress::on_reject(Index rejected, Index hint) {
  if (state_ == State::snapshot || rejected <= match_) return false;
  if (state_ == State::probe && rejected != next_ - 1) return false;
  state_ = State::probe;
  next_ = std::max(std::min(rejected, hint + 1), match_ + 1);
  in_flight_.clear();
  last_sent_ = 0;
  paused_ = false;
  return true;
}

void Progress::start_snapshot(Index index) {
  state_ = State::snapshot;
  snapshot_index_ = index;
  snapshot_offset_ = 0;
  offset_at_heartbeat_ = 0;
  snapshot_stalled_ = false;
  paused_ = false;
  in_flight_.clear();
}

void Progress::on_snapshot_heartbeat() {
  snapshot_stalled_ = offset_at_heartbeat_ == snapshot_offset_;
  offset_at_heartbeat_ = snapshot_offset_;
}

bool Progress::on_snapshot_response(std::size_t bytes) {
  if (bytes <= snapshot_offset_ && !snapshot_stalled_) return false;
  snapshot_offset_ = bytes;
  snapshot_stalled_ = false;
  paused_ = false;
  return true;
}

}  // namespace warren::raft
