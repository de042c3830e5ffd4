// Measures how much a counter has grown lately, in constant memory.
#pragma once

#include <cstdint>

#include "base/time.hpp"

namespace warren::broker {

// Time is divided into intervals. *Recent* means the present interval and the one before it: the last 100 to 200 ms.
class RecentGrowth {
 public:
  // The counter has this value now. It starts at zero. Requires: `now` is not before that of an earlier call.
  void record(std::int64_t total, Instant now) {
    if (const Instant age = now / kInterval_ms - interval_; age != 0) {
      before_ = age == 1 ? present_ : 0;
      present_ = 0;
      interval_ += age;
    }
    present_ += total - total_;
    total_ = total;
  }

  // Negative if the counter has fallen.
  std::int64_t recent(Instant now) const {
    const Instant age = now / kInterval_ms - interval_;
    if (age == 0) return before_ + present_;
    return age == 1 ? present_ : 0;
  }

 private:
  static constexpr Instant kInterval_ms = 100;

  std::int64_t total_ = 0;    // at the last record()
  Instant interval_ = 0;      // the time of that call, divided by kInterval_ms
  std::int64_t present_ = 0;  // the growth in that interval
  std::int64_t before_ = 0;   // and in the one before it
};

}  // namespace warren::broker
