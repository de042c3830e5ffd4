// The phases of a queue on its owner. shard/queues/queue_gate says what happens to each input in each of them.
#pragma once

#include <cstdint>

namespace warren::broker {

// The first one that applies is the phase.
enum class QueuePhase : std::uint8_t {
  candidate,     // its election is open, so its messages may be outdated
  suspended,     // an operator has started the node so, because serving the queue ends the process
  deleting,      // it has proposed its deletion or a veto, and awaits the result
  transferring,  // it comes to rest, so that a mirror can take over
  no_majority,   // most of its members are down or unreachable
  serving,
};

// Whether the queue must neither change its messages by itself, as by their expiry, nor conclude anything from them.
constexpr bool is_at_rest(QueuePhase phase) {
  return phase == QueuePhase::candidate || phase == QueuePhase::suspended || phase == QueuePhase::transferring;
}

}  // namespace warren::broker
