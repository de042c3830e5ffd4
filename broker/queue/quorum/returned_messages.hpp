// Handles the messages that clients return to a quorum queue: counts their deliveries, and puts them at its
// head or its tail, delays them, or gives them up (decision 64).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <queue>
#include <span>
#include <utility>
#include <vector>

#include "base/ring.hpp"
#include "broker/queue/quorum/held_back.hpp"

namespace warren::broker {

// A part of its queue. After advance() the queue has a ready message as long as one waits behind the tail.
class ReturnedMessages {
 public:
  // Requires: the messages outlive this.
  explicit ReturnedMessages(ClassicMessages& messages)
      : messages_(messages),
        tail_(messages, HeldBack::Reason::behind_tail),
        delayed_(messages, HeldBack::Reason::retry_delay) {}

  // Requires: they are those of a quorum queue.
  void apply_settings(const QueueSettings& settings);
  // The value of x-delivery-count. Zero: no header.
  std::uint32_t delivery_count(const QueuedMessage& queued) const;

  // Takes a message while UnackedMessages visits it. Requires: requeue() follows the visit.
  void add(UnackedMessage&& message) { added_.push_back(std::move(message)); }
  // Requires: advance() follows.
  void requeue(RequeueCause cause, Instant now);
  // A client has rejected the message for good. If its dead letter may wait long, later owners must know that.
  void on_rejected(Position position);

  struct Spent {
    QueuedMessage queued;
    DeathReason reason = DeathReason::delivery_limit;
  };
  // Makes the messages ready whose turn has come. Returns a message that the queue must discard, and must then be
  // called again. Requires: called whenever the head of the queue has changed.
  std::optional<Spent> advance();
  // Whether advance() needs the head of the queue in memory.
  bool needs_head() const { return (settings_.delivery_limit >= 0 || keeps_letters_) && next_counted(0) != 0; }
  // Ends some of the delays that are over.
  void release_due(Instant now);
  Instant deadline() const { return due_.empty() ? kNever : due_.top().first; }
  // Puts all messages at the head.
  void release_all();

  const HeldBack& tail() const { return tail_; }
  const HeldBack& delayed() const { return delayed_; }
  void check_invariants() const;

  // ---- for operators ----

  // Queue::visit_ready() with the messages that are held back.
  bool visit_ready(Position after, ReadyVisitor& visitor) const;
  // Makes these messages ready, so that they can be removed.
  void release(std::span<const Removal> removals);

 private:
  struct TailEntry {
    Position position = 0;
    Position behind = 0;  // it follows the messages below this position
  };
  using Due = std::pair<Instant, Position>;
  class MergingVisitor;

  std::uint32_t count_of(Position position) const;
  Position next_counted(Position after) const;
  bool exceeds_limit(std::uint32_t count) const {
    return settings_.delivery_limit >= 0 && count > settings_.delivery_limit;
  }
  std::int64_t delay_ms(RequeueCause cause, std::uint32_t count) const;
  void release_tail();

  ClassicMessages& messages_;
  QuorumSettings settings_;
  // The messages of both have a delivery count. Both are empty if keeps_order_.
  HeldBack tail_;
  HeldBack delayed_;
  // An entry for each message of tail_ and of delayed_. Both may also have messages that an operator has removed.
  Ring<TailEntry> tail_order_;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due_;
  Ring<UnackedMessage> added_;  // empty after requeue()
  Ring<QueuedMessage> spent_;   // beyond the limit; empty when advance() returns none
  bool keeps_order_ = false;    // a partition: every message returns to the head
  bool keeps_letters_ = false;  // see DeadLetterTarget::is_mandatory
};

}  // namespace warren::broker
