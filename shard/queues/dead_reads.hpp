// Lets queues take turns to read the chunks that only expiry, a length limit or dead-lettering needs.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "base/ids.hpp"
#include "base/round_robin.hpp"

namespace warren::shard {

// No consumer's credit limits these reads. Without turns, a thousand queues whose first messages expire together would
// read a thousand chunks at once.
class DeadReads {
 public:
  static constexpr std::size_t kReadingQueuesMax = 4;

  void request_turn(QueueId queue) { waiting_.add(queue); }
  // None: none waits, or too many are reading.
  std::optional<QueueId> take_turn() {
    if (waiting_.empty() || reading_.size() >= kReadingQueuesMax) return std::nullopt;
    return waiting_.take();
  }
  // The queue has used its turn. end_read() must follow.
  void begin_read(QueueId queue) { reading_.insert(queue); }
  void end_read(QueueId queue) { reading_.erase(queue); }

 private:
  RoundRobin<QueueId> waiting_;
  std::set<QueueId> reading_;  // at most kReadingQueuesMax
};

}  // namespace warren::shard
