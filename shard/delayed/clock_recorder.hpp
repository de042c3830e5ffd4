// Writes readings of the clocks of one shard's delayed queues and their mirrors (broker::DelayClock).
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// Gives the recovered copy of a delayed queue an estimated reading, if it has messages but no reading: damage has taken
// that, or the first one was not synced. The estimate makes the messages late rather than early.
void replace_lost_reading(broker::RecoveredQueue& copy, const Now& now);

// Each copy gets a reading in the step that creates it, and after each step of the wall clock. It also
// gets one every minute, which is all that it loses if the next process starts with a wall clock that is behind.
class ClockRecorder {
 public:
  // The shard may have a new copy of this delayed queue.
  void add(QueueId queue) { added_.push_back(queue); }
  bool idle() const { return added_.empty() && copies_.empty(); }
  // Must be called at the end of each step, unless this is idle.
  void record(QueueHost& queues, const Now& now, broker::WalRecordWriter& wal);
  Instant deadline() const { return copies_.empty() ? kNever : deadline_; }

 private:
  std::vector<QueueId> added_;
  std::set<QueueId> copies_;       // may have dropped ones until the next round
  std::vector<QueueId> round_;     // the copies that the current round has not visited
  std::int64_t wall_lead_ms_ = 0;  // of the wall clock over the monotonic one, after its last step
  Instant next_round_ = 0;
  Instant deadline_ = 0;
};

}  // namespace warren::shard
