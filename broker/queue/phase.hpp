// The phases of a queue on its owner. shard/queues/queue_gate defines how each input is handled in each phase.
#pragma once

#include <cstdint>

namespace warren::broker {

// The state of a queue on its owner. If several phases apply, the first one in this list wins.
enum class QueuePhase : std::uint8_t {
  candidate,     // the queue's election is not decided, so its messages may be outdated
  suspended,     // an operator suspended the queue at node startup, because serving it crashes the process
  deleting,      // the queue has proposed its deletion, or vetoed one, and awaits the controller's result
  transferring,  // the queue is quiescing, so that a mirror can take over
  no_majority,   // a majority of the queue's members is not reachable
  serving,
};

// Whether the queue is frozen in this phase: it must neither change its messages on its own (by expiring them, for
// example) nor base any decision on them.
constexpr bool is_at_rest(QueuePhase phase) {
  return phase == QueuePhase::candidate || phase == QueuePhase::suspended || phase == QueuePhase::transferring;
}

}  // namespace warren::broker
