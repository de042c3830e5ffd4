// The deadlines of sessions and queues, the earliest first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/time.hpp"

namespace warren::shard {

// A heap of the times at which sessions and queues must be checked for expired deadlines. Deadlines mostly move to a
// later time, so an entry is added only if a deadline has become earlier; an entry may therefore fire early.
class Timers {
 public:
  enum class Kind : std::uint8_t { session, queue };
  struct TimerEntry {
    Instant at_ms;
    std::uint64_t number;
    Kind kind;
  };

  Instant next_ms() const { return heap_.empty() ? kNever : heap_.front().at_ms; }

  void schedule(Instant at_ms, Kind kind, std::uint64_t number) {
    heap_.push_back({at_ms, number, kind});
    std::push_heap(heap_.begin(), heap_.end(), later);
  }

  // Removes and returns the earliest timer. Requires: next_ms() is not kNever.
  TimerEntry take() {
    std::pop_heap(heap_.begin(), heap_.end(), later);
    const TimerEntry entry = heap_.back();
    heap_.pop_back();
    return entry;
  }

 private:
  static bool later(const TimerEntry& a, const TimerEntry& b) { return a.at_ms > b.at_ms; }

  std::vector<TimerEntry> heap_;
};

}  // namespace warren::shard
