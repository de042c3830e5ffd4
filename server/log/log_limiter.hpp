// Limits the number of log lines, so that a storm of clients cannot fill the disk.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/log_line.hpp"
#include "base/time.hpp"

namespace warren::server {

// A rate limiter per category: it allows a burst of lines, and then a steady rate. Counts the dropped lines. Requires:
// `now` never decreases.
class LogLimiter {
 public:
  static constexpr std::int64_t kLinesAtOnce = 5000;
  static constexpr std::int64_t kLinesPerSecond = 200;

  // Whether a line may be written now. If not, it is counted as dropped.
  bool admits(LogCategory category, Instant now) {
    constexpr std::int64_t kCost_ms = 1000 / kLinesPerSecond;
    Instant& full_at = full_at_ms_[static_cast<std::size_t>(category)];
    if (full_at - now > (kLinesAtOnce - 1) * kCost_ms) {
      leave_out(category);
      return false;
    }
    full_at = std::max(full_at, now) + kCost_ms;
    return true;
  }

  void leave_out(LogCategory category) { ++left_out_[static_cast<std::size_t>(category)]; }

  // Returns the number of lines dropped since the last call.
  std::uint64_t take_left_out(LogCategory category) {
    return std::exchange(left_out_[static_cast<std::size_t>(category)], 0);
  }

 private:
  // When each category may write a full burst of kLinesAtOnce lines again.
  std::array<Instant, kLogCategories> full_at_ms_{};
  std::array<std::uint64_t, kLogCategories> left_out_{};
};

}  // namespace warren::server
