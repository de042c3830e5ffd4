#include "broker/queue/dropped_messages.hpp"

#include <utility>

namespace warren::broker {

void DroppedMessages::add(PriorityLevel priority) {
  constexpr std::size_t kFewMessages = 256;
  constexpr std::size_t kFewBytes = 1 << 20;
  if (priority.size() > kFewMessages || priority.in_memory().bytes > kFewBytes) levels_.push_back(std::move(priority));
}

void DroppedMessages::free_some(WorkBudget& work) {
  while (!levels_.empty() && !work.spent())
    if (levels_.front().free_some(work)) levels_.pop_front();
}

}  // namespace warren::broker
