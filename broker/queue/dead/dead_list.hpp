// A list of the messages that wait to be dead-lettered, without their contents.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/effects.hpp"

namespace warren::broker {

struct DeadMessage {
  Position position = 0;
  DeathReason reason = DeathReason::rejected;
  bool is_repeated = false;  // a target queue may have received the dead letter before
  bool is_shared = false;    // the dead letter was routed to more than one target queue
};

// A list of dead messages that stores consecutive positions as one run, so a backlog that expires or overflows needs
// almost no memory.
class DeadList {
 public:
  struct Run {
    Position first = 0;
    std::uint32_t count = 1;
    DeathReason reason = DeathReason::rejected;
    bool is_repeated = false;
    bool is_shared = false;
  };

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  const Ring<Run>& runs() const { return runs_; }
  // An upper bound on the list's memory use, independent of the ring buffer's current capacity.
  std::size_t record_bytes() const { return 2 * runs_.size() * sizeof(Run); }

  // front() returns the first message, and pop_front() also removes it. Both require !empty().
  DeadMessage front() const {
    const Run& run = runs_.front();
    return {run.first, run.reason, run.is_repeated, run.is_shared};
  }
  DeadMessage pop_front() {
    const DeadMessage dead = front();
    --size_;
    ++runs_.front().first;
    if (--runs_.front().count == 0) runs_.pop_front();
    return dead;
  }

  void push_back(const DeadMessage& dead) {
    ++size_;
    if (!runs_.empty() && can_join(runs_.back(), dead) && runs_.back().first + runs_.back().count == dead.position)
      ++runs_.back().count;
    else
      runs_.push_back(run_of(dead));
  }

  void push_front(const DeadMessage& dead) {
    ++size_;
    if (runs_.empty() || !can_join(runs_.front(), dead) || dead.position + 1 != runs_.front().first)
      return runs_.push_front(run_of(dead));
    --runs_.front().first;
    ++runs_.front().count;
  }

  // Puts all messages of `earlier` before those of this list.
  void prepend(DeadList earlier) {
    size_ += earlier.size_;
    while (!earlier.runs_.empty()) runs_.push_front(earlier.runs_.pop_back());
  }

 private:
  static Run run_of(const DeadMessage& dead) {
    return {dead.position, 1, dead.reason, dead.is_repeated, dead.is_shared};
  }
  static bool can_join(const Run& run, const DeadMessage& dead) {
    return run.reason == dead.reason && run.is_repeated == dead.is_repeated && run.is_shared == dead.is_shared &&
           run.count < std::numeric_limits<std::uint32_t>::max();
  }

  Ring<Run> runs_;
  std::size_t size_ = 0;  // the sum of the runs' counts
};

}  // namespace warren::broker
