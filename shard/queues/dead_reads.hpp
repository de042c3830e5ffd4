// Limits how many queues at a time read paged-out chunks only to expire, drop or dead-letter their messages.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "base/ids.hpp"
#include "base/round_robin.hpp"

namespace warren::shard {

// Schedules the store reads for dead messages round-robin, because no consumer's credit limits them. Otherwise, a
// thousand queues whose first messages expire together would read a thousand chunks at once.
class DeadReads {
 public:
  static constexpr std::size_t kReadingQueuesMax = 4;

  void request_turn(QueueId queue) { waiting_.add(queue); }
  // Returns the next queue that may read. Returns nothing if no queue is waiting, or too many are already reading.
  std::optional<QueueId> take_turn() {
    if (waiting_.empty() || reading_.size() >= kReadingQueuesMax) return std::nullopt;
    return waiting_.take();
  }
  // Records that the queue has started a read. end_read() must follow.
  void begin_read(QueueId queue) { reading_.insert(queue); }
  void end_read(QueueId queue) { reading_.erase(queue); }

 private:
  RoundRobin<QueueId> waiting_;
  std::set<QueueId> reading_;  // at most kReadingQueuesMax
};

}  // namespace warren::shard
