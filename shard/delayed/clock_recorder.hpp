// Writes clock readings (broker::DelayClock) of a shard's delayed queues and their mirrors to the WAL, so that due
// times survive a restart.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// Estimates a clock reading for a recovered replica of a delayed queue that contains messages but no reading. That
// happens if the reading was lost to damage, or the first reading was not fsynced. The estimate makes the messages late
// rather than early.
void replace_lost_reading(broker::RecoveredQueue& replica, const Now& now);

// Records a clock reading for each replica when the replica is created, whenever the wall clock jumps, and once a
// minute. So if the next process starts with a wall clock that is behind, the replica's clock loses at most a minute.
class ClockRecorder {
 public:
  // Call when the shard may host a new replica of this delayed queue. The next record() writes a reading for it.
  void add(QueueId queue) { added_.push_back(queue); }
  bool idle() const { return added_.empty() && replicas_.empty(); }
  // Writes the clock readings that are due. Must be called at the end of each step, unless idle().
  void record(QueueHost& queues, const Now& now, broker::WalRecordWriter& wal);
  Instant deadline() const { return replicas_.empty() ? kNever : deadline_; }

 private:
  std::vector<QueueId> added_;
  std::set<QueueId> replicas_;     // known replicas; dropped ones remain until the next round
  std::vector<QueueId> round_;     // replicas that still need a reading in the current round
  std::int64_t wall_lead_ms_ = 0;  // wall clock minus monotonic clock, as of the last wall-clock jump
  Instant next_round_ = 0;
  Instant deadline_ = 0;
};

}  // namespace warren::shard
