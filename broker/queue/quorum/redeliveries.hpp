// Decides where a message goes that a client has requeued to a quorum queue (decision 64).
//
// Each requeue raises the message's delivery count. Then the first of these that applies takes place:
//   - the count exceeds the delivery limit: the message is *spent*, and the queue discards it;
//   - the queue has a retry delay: the message waits for that time, and then goes to the head;
//   - the queue has no delivery limit: the message goes to the tail, so that one which always fails does not block the
//     rest. This does not apply to the messages of a channel that has closed;
//   - otherwise it goes to the head, as in a classic queue.
// A partition must keep the order of each key, so it has neither delay nor tail. A queue with priorities has no
// single tail, so its messages go to the head of their priority, as in RabbitMQ 4.
//
// A message never changes its position, because the WAL, the chunks and the mirrors know it by that. "At the tail"
// means that it is held back until the messages that were ready at its requeue have left the queue.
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
#include "broker/queue/fifo/held_back.hpp"

namespace warren::broker {

// Counts the requeues of a quorum queue's messages, and holds messages back for a retry delay or to move them to the
// tail. Invariant after advance(): while a message is held back for the tail, the queue has a ready message.
class Redeliveries {
 public:
  // Requires: both arguments outlive this.
  Redeliveries(FifoMessages& messages, HeldBack& held_back)
      : messages_(messages),
        tail_(held_back.group(HoldReason::behind_tail)),
        delayed_(held_back.group(HoldReason::retry_delay)) {}

  // Requires: `settings` belong to a quorum queue.
  void apply_settings(const QueueSettings& settings);
  // The value of x-delivery-count. Zero: no header.
  std::uint32_t delivery_count(const QueuedMessage& queued) const;

  // Takes a requeued message. It cannot be held back yet, because the caller is still iterating over the unacked
  // messages. Requires: requeue() follows the iteration.
  void add(UnackedMessage&& message) { added_.push_back(std::move(message)); }
  // Increments the delivery count of each message passed to add(), and then requeues it at the head or the tail, delays
  // it, or marks it to be discarded. Requires: advance() follows.
  void requeue(RequeueCause cause, Instant now);
  // A client has rejected the message without requeue. The message stays in the queue until its dead letter is
  // confirmed, which may take long. A special delivery count marks it, so that a later owner dead-letters it again
  // instead of delivering it.
  void on_rejected(Position position);

  struct Spent {
    QueuedMessage queued;
    DeathReason reason = DeathReason::delivery_limit;
  };
  // Releases the messages that have waited their turn at the tail. If it returns a message, the queue must discard that
  // message and call advance() again. Requires: called whenever the head of the queue has changed.
  std::optional<Spent> advance();
  // Whether the first message must be loaded into memory, so that advance() can check whether it has exceeded the
  // delivery limit or was rejected.
  bool needs_head() const { return (settings_.delivery_limit >= 0 || keeps_letters_) && next_counted(0) != 0; }
  // Releases a bounded number of the messages whose delay has passed. deadline() stays in the past if more are due.
  void release_due(Instant now);
  Instant deadline() const { return due_.empty() ? kNever : due_.top().first; }
  // Returns all held-back messages to the head of the queue.
  void release_all();

  // Whether no message is held back.
  bool empty() const { return tail_.size() + delayed_.size() == 0; }
  void check_invariants() const;

  // ---- for operators ----

  // Implements Queue::visit_ready(), and includes the messages that are held back.
  bool visit_ready(Level level, Position after, ReadyVisitor& visitor) const;
  // Makes the listed messages ready if they are held back, so that an operator can remove them.
  void release(std::span<const Removal> removals);

 private:
  struct TailEntry {
    Position position = 0;
    Position behind = 0;  // the message waits until all messages below this position have left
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

  FifoMessages& messages_;
  QuorumSettings settings_;
  // The messages held back for the tail (tail_) or for a retry delay (delayed_). All of them have a delivery count.
  // Both groups are empty if keeps_order_.
  HeldGroup& tail_;
  HeldGroup& delayed_;
  // The release order: tail_order_ has an entry for each message of tail_, and due_ for each message of delayed_. Both
  // may also contain entries for messages that an operator has removed.
  Ring<TailEntry> tail_order_;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due_;
  Ring<UnackedMessage> added_;  // the messages passed to add(); empty after requeue()
  Ring<QueuedMessage> spent_;   // over the delivery limit; empty when advance() returns none
  bool keeps_order_ = false;    // a partition: every message returns to the head
  bool keeps_letters_ = false;  // dead messages stay until a queue takes them (DeadLetterTarget::is_mandatory)
};

}  // namespace warren::broker
