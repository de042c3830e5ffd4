// Finds the queues of a shard whose settings may not be those of their effective policy, some in each step.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/work_budget.hpp"

namespace warren::shard {

enum class PolicyScope : std::uint8_t {
  changed,  // policies were set or cleared
  all,      // definitions may have changed too
  rest,     // nothing has changed: continues the sweep, with a new budget
};

// A sweep that has begun is completed before the next one, so that frequent changes starve no queue.
class PolicySweep {
 public:
  // Visiting a queue, and changing its settings, in units of WorkBudget. Searches in policies count by themselves.
  static constexpr std::uint64_t kVisitUnits = 30;
  static constexpr std::uint64_t kChangeUnits = 300;

  WorkBudget& work() { return work_; }
  // Whether the settings of all queues are current.
  bool idle() const { return unvisited_.empty() && !is_due_; }
  void add_all() { is_due_ = true; }
  void add(QueueId queue) { unvisited_.push_back(queue); }

  // Calls visit(QueueId) until the work is spent. `queues`: a FlatMap with the ids of all queues as keys.
  template <class Queues, class Visit>
  void run(const Queues& queues, const Visit& visit) {
    while (!idle() && !work_.spent()) {
      if (unvisited_.empty()) {
        is_due_ = false;
        queues.for_each([this](QueueId id, const auto&) { add(id); });
        work_.spend(unvisited_.size());
        continue;
      }
      const QueueId id = unvisited_.back();
      unvisited_.pop_back();
      work_.spend(kVisitUnits);
      visit(id);
    }
    if (idle()) unvisited_.shrink_to_fit();
  }

 private:
  WorkBudget work_;
  std::vector<QueueId> unvisited_;
  bool is_due_ = false;  // all queues must be visited after unvisited_
};

}  // namespace warren::shard
