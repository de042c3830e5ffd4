// The parts that make a classic queue behave as a quorum queue towards its clients (decision 64).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "broker/queue/quorum/returned_messages.hpp"
#include "broker/queue/quorum/takeover.hpp"

namespace warren::broker {

struct QuorumParts {
  // Requires: the messages outlive this.
  explicit QuorumParts(ClassicMessages& messages) : returned(messages) {}

  // Messages that count as unacked in ClassicMessages, but are ready to clients.
  std::size_t held_back() const {
    return returned.tail().size() + returned.delayed().size() +
           (takeover == nullptr ? 0 : takeover->unclaimed().size());
  }
  std::uint64_t held_back_bytes() const {
    return returned.tail().body_bytes() + returned.delayed().body_bytes() +
           (takeover == nullptr ? 0 : takeover->unclaimed().body_bytes());
  }
  // `consumers`: null if the queue has never had one.
  bool may_deliver(Consumers* consumers) const {
    return takeover == nullptr && (consumers == nullptr || consumers->yield_to_priority());
  }
  Instant deadline() const {
    return std::min(returned.deadline(), takeover == nullptr ? kNever : takeover->deadline());
  }

  // Requeues the messages that no channel has reclaimed.
  void end_takeover() {
    if (takeover != nullptr) takeover->unclaimed().release_all();
    takeover.reset();
  }
  // Makes all messages ready that are held back.
  void release_all() {
    end_takeover();
    returned.release_all();
  }

  ReturnedMessages returned;
  std::unique_ptr<Takeover> takeover;  // null: it is over, or the epoch has begun without one
};

}  // namespace warren::broker
