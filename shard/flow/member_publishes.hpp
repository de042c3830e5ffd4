// The rules for publishes that all queue types with members have in common.
#pragma once

#include <span>
#include <vector>

#include "broker/queue/effects.hpp"

namespace warren::shard {

// Makes every message one that is stored, whatever its delivery mode. Without a majority it rejects the publishes
// instead, so that they do not pile up on one disk. Returns the commands that are left for the queue.
std::span<broker::AddressedCommand> admit_publishes(std::span<broker::AddressedCommand> commands, bool has_majority,
                                                    std::vector<broker::AddressedEvent>& events);

}  // namespace warren::shard
