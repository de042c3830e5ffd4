// Lets the broker's own publishes wait only for the nodes that they need.
#pragma once

#include <functional>

#include "base/ids.hpp"

namespace warren::shard {

// Returns whether a queue is *busy*: a publish to it needs a node that is far behind. Empty if no queue is.
using BusyTargets = std::function<bool(QueueId)>;

}  // namespace warren::shard
