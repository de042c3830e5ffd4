// The leader's view of one member's log (Raft thesis, 10.2.1; the states are those of etcd).
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <vector>

#include "cluster/raft/types.hpp"

namespace warren::raft {

class Progress {
 public:
  enum class State : std::uint8_t {
    probe,      // one AppendEntries at a time, until the logs match at some entry
    replicate,  // AppendEntries are pipelined
    snapshot,   // the member receives a snapshot in parts
  };

  explicit Progress(Index next) : next_(next) {}

  State state() const { return state_; }
  Index match() const { return match_; }  // the member's log matches the leader's up to this index
  Index next() const { return next_; }    // index of the next entry to send
  std::uint64_t incarnation() const { return incarnation_; }
  MemberId member_id() const { return member_id_; }

  // Records a response from the member. If its incarnation or member id has changed, resets the progress to start at
  // `next` and returns true.
  bool on_response(std::uint64_t incarnation, MemberId member_id, Index next);
  // Returns whether the member has responded since the last call.
  bool take_active();

  bool can_send() const;
  // Records that entries up to `last` were sent. In the states `probe` and `snapshot`, nothing more is sent until the
  // member responds.
  void on_sent(Index last);
  // The index of the last entry sent, including entries sent beyond the in-flight window.
  Index last_sent() const { return std::max(last_sent_, next_ - 1); }
  // Size of the entries sent beyond the in-flight window since the member last acknowledged new entries.
  std::size_t bytes_beyond_window() const { return bytes_beyond_window_; }
  // Records that entries up to `last` were sent although can_send() is false. They are sent again once the window
  // reopens.
  void on_sent_beyond_window(Index last, std::size_t bytes);
  // Records that the member has stored all entries up to `index`. Returns whether match() has grown.
  bool on_match(Index index);
  // Records that the member lacks the entry at `rejected`, and that the logs may match at `hint`. Returns false for an
  // outdated response.
  bool on_reject(Index rejected, Index hint);

  // Starts to send the snapshot at `index` from its first byte.
  void start_snapshot(Index index);
  Index snapshot_index() const { return snapshot_index_; }
  std::size_t snapshot_offset() const { return snapshot_offset_; }
  // Call it with every heartbeat during a snapshot transfer. If the member has acknowledged no bytes since the previous
  // heartbeat, its next response causes the last part to be sent again.
  void on_snapshot_heartbeat();
  // Records that the member has received `bytes` bytes of the snapshot. Returns whether to send the next part.
  bool on_snapshot_response(std::size_t bytes);

 private:
  State state_ = State::probe;
  Index match_ = 0;
  Index next_ = 0;
  std::deque<Index> in_flight_;  // last index of each unacknowledged AppendEntries
  Index last_sent_ = 0;          // the index of the last entry sent; 0 if nothing was sent since the last rejection
  std::size_t bytes_beyond_window_ = 0;
  bool paused_ = false;
  bool active_ = false;
  bool has_responded_ = false;  // at least one response has arrived
  std::uint64_t incarnation_ = 0;
  MemberId member_id_ = 0;
  Index snapshot_index_ = 0;
  std::size_t snapshot_offset_ = 0;
  std::size_t offset_at_heartbeat_ = 0;
  bool snapshot_stalled_ = false;
};

}  // namespace warren::raft
