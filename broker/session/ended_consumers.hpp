// The consumers of a closed channel, if they are too many to be freed in one step.
#pragma once

#include <cstdint>

#include "base/work_budget.hpp"
#include "broker/session/channel/channel.hpp"

namespace warren::broker::session {

// Consumers that wait to be freed; their queues were already sent the cancellations. Invariant: `tags` lists every
// element of `consumers`, except subscriptions to partitions other than partition 0.
struct EndedConsumers {
  decltype(Channel::consumers) consumers;
  decltype(Channel::consumer_tags) tags;

  // Frees consumers until the budget is spent. Returns whether none is left.
  bool free_some(WorkBudget& work) {
    constexpr std::uint64_t kConsumerUnits = 50;
    for (; !tags.empty() && !work.spent(); tags.erase(tags.begin()), work.spend(kConsumerUnits))
      consumers.erase(tags.begin()->second);
    return tags.empty();
  }
};

}  // namespace warren::broker::session
