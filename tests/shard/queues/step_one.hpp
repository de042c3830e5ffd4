// Gives a single command to a host of queues.
#pragma once

#include <utility>

#include "shard/queues/queue_host.hpp"

namespace warren::shard::testing {

inline bool step_one(QueueHost& host, QueueRef to, broker::QueueCommand command, const Now& now, HostEffects effects) {
  broker::AddressedCommand addressed{to, std::move(command)};
  return host.step({&addressed, 1}, now, effects);
}

}  // namespace warren::shard::testing
