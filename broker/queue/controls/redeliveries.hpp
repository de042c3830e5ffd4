// The delivery rule that counts requeues, and decides where a requeued message goes (decision 64). Every quorum queue
// uses it, and so does a classic queue with a delivery limit or a retry delay.
//
// Each requeue raises the message's delivery count. Then the first of these that applies takes place:
//   - the count exceeds the delivery limit: the message is *spent*, and the queue discards it;
//   - the queue has a retry delay: the message waits for that time, and then goes to the head;
//   - it is a quorum queue without a delivery limit: the message goes to the tail, so that one which always fails does
//     not block the rest. This does not apply to the messages of a channel that has closed;
//   - otherwise it goes to the head.
// A partition must keep the order of each key. So it has no tail, and during a retry delay the message stays at the
// head and the whole partition waits. A queue with priorities has no single tail, so its messages go to the head of
// their priority, as in RabbitMQ 4.
//
// A requeued message keeps its position number, which identifies it in the WAL, the chunks and the mirrors. So it is
// not physically moved "to the tail": it is held back until the messages that were ready at its requeue have left the
// queue.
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
#include "broker/queue/fifo/delivery_rule.hpp"

namespace warren::broker {

// Counts how often each message is requeued, and applies the delivery limit and the retry delay. After
// on_head_changed(), a message is held back for the tail of the queue only if the queue has a ready message.
class Redeliveries final : public DeliveryRule {
 public:
  // Requires: both arguments outlive this.
  Redeliveries(FifoMessages& messages, HeldBack& held_back)
      : messages_(messages),
        tail_(held_back.group(HoldReason::behind_tail)),
        delayed_(held_back.group(HoldReason::retry_delay)) {}

  bool apply_settings(const QueueSettings& settings, const Now& now) override;
  // Returns all held-back messages to the head of the queue, and ends the retry delay of a partition.
  void release_all() override;

  bool prepare_head() override { return blocked_until_ == kNever; }
  // Releases the held-back messages whose turn at the tail has come, and discards messages that exceed the delivery
  // limit or were rejected.
  void on_head_changed(const DeadLettering& dead_lettering, QueueEffects& effects) override;
  std::uint32_t delivery_count(const QueuedMessage& queued) const override;

  bool take_requeued(UnackedMessage& message) override;
  // Increments the delivery count of each message from take_requeued(), and then requeues it at the head or the tail,
  // delays it, or marks it to be discarded. Requires: on_head_changed() follows.
  void end_requeue(RequeueCause cause, bool may_be_in_use, const Now& now) override;
  // Marks a rejected message of a quorum queue with a special delivery count. The message stays in the queue until its
  // dead letter is confirmed, and the mark makes a later owner dead-letter it again instead of delivering it.
  void on_rejected(Position position) override;

  // Releases a bounded number of the messages whose retry delay has passed. deadline() stays in the past if more are
  // due.
  bool begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now,
                             const QueueEffects& effects) override;
  Instant deadline() const override { return due_.empty() ? blocked_until_ : due_.top().first; }

  // Whether the first ready message must be in memory, because it may be over the delivery limit or marked as rejected.
  bool needs_head() const override { return (delivery_limit_ >= 0 || keeps_dead_letters_) && next_counted(0) != 0; }

  std::optional<bool> visit_ready(Priority priority, Position after, ReadyVisitor& visitor) const override;
  void release(std::span<const Removal> removals) override;
  void describe(QueueDescription& description) const override { description.awaits_retry = blocked_until_ != kNever; }
  std::size_t footprint_bytes() const override { return sizeof(Redeliveries); }
  void check_invariants() const override;

 private:
  struct TailEntry {
    Position position = 0;
    Position behind = 0;  // the message waits until all messages below this position have left
  };
  struct Spent {
    QueuedMessage queued;
    DeathReason reason = DeathReason::delivery_limit;
  };
  using Due = std::pair<Instant, Position>;
  class MergingVisitor;

  std::uint32_t count_of(Position position) const;
  Position next_counted(Position after) const;
  bool exceeds_limit(std::uint32_t count) const { return delivery_limit_ >= 0 && count > delivery_limit_; }
  std::int64_t delay_ms(RequeueCause cause, std::uint32_t count) const;
  // Whether no message is held back.
  bool empty() const { return tail_.size() + delayed_.size() == 0; }
  void release_held();
  void release_tail();
  // Returns a message that the queue must discard, if there is one.
  std::optional<Spent> take_spent();

  FifoMessages& messages_;
  std::int64_t delivery_limit_ = -1;  // how often a message may be requeued; negative: unlimited
  DelayedRetry retry_;
  // The messages held back for the tail (tail_) or for a retry delay (delayed_). All of them have a delivery count.
  // Both groups are empty if keeps_order_.
  HeldGroup& tail_;
  HeldGroup& delayed_;
  // The release order: tail_order_ has an entry for each message of tail_, and due_ for each message of delayed_. Both
  // may also contain entries for messages that an operator has removed.
  Ring<TailEntry> tail_order_;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due_;
  Ring<UnackedMessage> added_;      // the messages from take_requeued(); empty after end_requeue()
  Ring<QueuedMessage> spent_;       // messages over the delivery limit; on_head_changed() discards them
  Instant blocked_until_ = kNever;  // when the retry delay that blocks this partition ends; kNever if not blocked
  bool has_tail_ = false;           // whether a requeued message without a retry delay goes to the tail
  bool keeps_order_ = false;        // whether the queue is a partition, in which requeued messages return to the head
  // Whether a dead message stays until a target queue accepts its dead letter (DeadLetterTarget::is_mandatory).
  bool keeps_dead_letters_ = false;
};

}  // namespace warren::broker
