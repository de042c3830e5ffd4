// Messages of purged and deleted queues that are still in memory. Freeing a million messages takes too long for one
// step, so the shard frees a bounded number per step.
#pragma once

#include "base/ring.hpp"
#include "base/work_budget.hpp"
#include "broker/queue/fifo/priority_level.hpp"

namespace warren::broker {

class DroppedMessages {
 public:
  bool empty() const { return levels_.empty(); }
  // Takes ownership of a queue's messages of one priority. Frees them at once if they are few and small, and otherwise
  // leaves them to free_some().
  void add(PriorityLevel priority);
  // Frees messages until the budget is spent.
  void free_some(WorkBudget& work);

 private:
  Ring<PriorityLevel> levels_;
};

}  // namespace warren::broker
