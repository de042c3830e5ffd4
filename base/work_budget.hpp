// Limits the work of one step of a shard. It counts work instead of measuring time, so that the same inputs end a step
// at the same point.
#pragma once

#include <cstdint>
#include <limits>

namespace warren {

// One unit is about 10 ns: visiting a node of a topic trie, or acking a message.
class WorkBudget {
 public:
  // Budget of one step, about 3 ms. One client's input from one read normally costs less.
  static constexpr std::int64_t kStepUnits = 300'000;

  // Before the first refill the budget is unlimited.
  void refill(std::int64_t units = kStepUnits) { limit_ = spent_by_thread_ + units; }
  void spend(std::uint64_t units) {
    limit_ -= static_cast<std::int64_t>(units);
    spent_singly_ += static_cast<std::int64_t>(units);
  }
  bool spent() const { return limit_ <= spent_by_thread_; }
  // Negative if the budget was exceeded.
  std::int64_t units_left() const { return limit_ - spent_by_thread_; }

  // Counts against every budget of this thread. For work whose cost its callers cannot know, such as the search for a
  // regular expression or the cells of a row: each loop that has a budget then stops in time.
  static void spend_from_all(std::uint64_t units) { spent_by_thread_ += static_cast<std::int64_t>(units); }
  // The sum of spend_from_all() on this thread. Only differences within one step have a meaning.
  static std::int64_t spent_by_thread() { return spent_by_thread_; }
  // The same with the units of spend(), for the comparison with CPU time (server/stalls/work_audit.hpp).
  static std::int64_t charged_by_thread() { return spent_by_thread_ + spent_singly_; }

 private:
  static inline constinit thread_local std::int64_t spent_singly_ = 0;
  static inline constinit thread_local std::int64_t spent_by_thread_ = 0;
  std::int64_t limit_ = std::numeric_limits<std::int64_t>::max();  // spent when spent_by_thread_ reaches it
};

}  // namespace warren
