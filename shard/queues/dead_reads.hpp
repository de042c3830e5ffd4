// Lets queues take turns to read the chunks that only expiry, a length limit or dead-lettering needs.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "base/ids.hpp"

namespace warren::shard {

// No consumer's credit limits these reads. Without turns, a thousand queues whose first messages expire together would
// read a thousand chunks at once.
class DeadReads {
 public:
  static constexpr std::size_t kReadingQueuesMax = 4;

  void request_turn(QueueId queue) { waiting_.insert(queue); }
  // Returns the waiting queues in the order of their ids, round and round. None: none waits, or too many are reading.
  std::optional<QueueId> take_turn() {
    if (waiting_.empty() || reading_.size() >= kReadingQueuesMax) return std::nullopt;
    const auto later = waiting_.upper_bound(last_turn_);
    last_turn_ = waiting_.extract(later == waiting_.end() ? waiting_.begin() : later).value();
    return last_turn_;
  }
  // The queue has used its turn. end_read() must follow.
  void begin_read(QueueId queue) { reading_.insert(queue); }
  void end_read(QueueId queue) { reading_.erase(queue); }

 private:
  std::set<QueueId> waiting_;
  std::set<QueueId> reading_;  // at most kReadingQueuesMax
  QueueId last_turn_;
};

}  // namespace warren::shard
