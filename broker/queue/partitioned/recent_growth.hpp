// Measures how much a counter has grown lately, in constant memory.
#pragma once

#include <cstdint>

#include "base/time.hpp"

namespace warren::broker {

// Measures a counter's growth over the last 100 to 200 ms: the current 100 ms interval and the previous one.
class RecentGrowth {
 public:
  // Records the counter's current value, `total`. The counter starts at zero. Requires: `now` never decreases.
  void record(std::int64_t total, Instant now) {
    if (const Instant age = now / kInterval_ms - interval_; age != 0) {
      before_ = age == 1 ? present_ : 0;
      present_ = 0;
      interval_ += age;
    }
    present_ += total - total_;
    total_ = total;
  }

  // Returns the counter's growth in the last 100 to 200 ms; negative if the counter has fallen.
  std::int64_t recent(Instant now) const {
    const Instant age = now / kInterval_ms - interval_;
    if (age == 0) return before_ + present_;
    return age == 1 ? present_ : 0;
  }

 private:
  static constexpr Instant kInterval_ms = 100;

  std::int64_t total_ = 0;    // the counter's value at the last record()
  Instant interval_ = 0;      // the time of the last record(), divided by kInterval_ms
  std::int64_t present_ = 0;  // the growth during interval_
  std::int64_t before_ = 0;   // the growth during the interval before interval_
};

}  // namespace warren::broker
