// Limits the work of one step of a shard. It counts work instead of measuring time, so that the same inputs end a step
// at the same point.
#pragma once

#include <cstdint>
#include <limits>

namespace warren {

// The work that a step may still do. One unit is about 10 ns: visiting a node of a topic trie, or acking a message.
class WorkBudget {
 public:
  // Budget of one step, about 3 ms. One client's input from one read normally costs less.
  static constexpr std::int64_t kStepUnits = 300'000;

  // Resets the budget to `units`. Before the first refill, the budget is unlimited.
  void refill(std::int64_t units = kStepUnits) { limit_ = spent_by_thread_ + units; }
  void spend(std::uint64_t units) {
    limit_ -= static_cast<std::int64_t>(units);
    spent_singly_ += static_cast<std::int64_t>(units);
  }
  bool spent() const { return limit_ <= spent_by_thread_; }
  // The remaining units; negative if the budget was exceeded.
  std::int64_t units_left() const { return limit_ - spent_by_thread_; }

  // Charges every budget of this thread. Use it for work whose cost the callers cannot know, such as a regular
  // expression search or the cells of a row, so that each loop with a budget still stops in time.
  static void spend_from_all(std::uint64_t units) { spent_by_thread_ += static_cast<std::int64_t>(units); }
  // Returns the total units passed to spend_from_all() on this thread. Only differences within one step are meaningful.
  static std::int64_t spent_by_thread() { return spent_by_thread_; }
  // Returns the total units passed to spend() and spend_from_all() on this thread, for comparison with the CPU time
  // (server/stalls/work_audit.hpp).
  static std::int64_t charged_by_thread() { return spent_by_thread_ + spent_singly_; }

 private:
  static inline constinit thread_local std::int64_t spent_singly_ = 0;
  static inline constinit thread_local std::int64_t spent_by_thread_ = 0;
  // The value of spent_by_thread_ at which this budget is used up.
  std::int64_t limit_ = std::numeric_limits<std::int64_t>::max();
};

}  // namespace warren
