// Lets the broker's own publishes wait only for the nodes that their target queues depend on.
#pragma once

#include <functional>

#include "base/ids.hpp"

namespace warren::shard {

// A predicate that tells whether a queue is *busy*, meaning that a publish to it needs a node that is far behind, or a
// disk that does not respond. The function object is empty if no queue is busy.
using BusyTargets = std::function<bool(QueueId, bool is_persistent)>;

}  // namespace warren::shard
