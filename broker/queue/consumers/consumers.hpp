// The consumers of one queue, and their turns to receive messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/consumers/deferred_consumers.hpp"
#include "broker/queue/consumers/window_reserve.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

struct QueueConsumer {
  SessionRef session;
  ChannelRef channel;
  ConsumerId id;
  ConsumerHandle handle;  // none: this entry is free
  ConsumerIdentity identity = 0;
  std::int64_t window_bytes = 0;  // includes the loan
  WindowReserve::Loan loan = {};
  std::int32_t priority = 0;
  std::uint32_t unacked = 0;
  std::uint32_t unacked_max = 0;
  std::uint32_t long_property_bytes = 0;  // delivered since the last add_window()
  bool no_ack = false;
  bool exclusive = false;
  bool paused = false;
  bool is_deferred = false;  // by DeferredConsumers, until the next add_window()
  bool is_in_line = false;   // is in the line of its priority

  // The window must only be above zero, so the last delivery may exceed it.
  bool can_receive() const {
    const bool has_window = window_bytes > 0 && long_property_bytes < limits::kConsumerWindowBytes;
    return !paused && !is_deferred && has_window && unacked < unacked_max;
  }
  // Counts a delivery. A consumer that has used up its window borrows from `reserve`, if there is one.
  void on_delivered(const Message& message, WindowReserve* reserve, bool is_mirrored) {
    window_bytes -= delivery_window_bytes(message);
    if (window_bytes <= 0 && reserve != nullptr && !loan) {
      loan = reserve->borrow(session, is_mirrored);
      if (loan) window_bytes += limits::kWindowLoanBytes;
    }
    if (has_long_properties(message) && reserve != nullptr && reserve->has_property_window(session)) [[unlikely]]
      long_property_bytes += static_cast<std::uint32_t>(message.properties().size());
    if (!no_ack) ++unacked;
  }
  // See Consumers::add_window().
  void add_window(std::int64_t bytes) {
    is_deferred = false;
    long_property_bytes = 0;
    window_bytes += bytes;
    if (!loan || window_bytes <= limits::kWindowLoanBytes) return;
    window_bytes -= limits::kWindowLoanBytes;
    loan.reset();
  }
};

// Delivers in turn to the consumers that can receive, higher priorities first. A consumer that cannot receive leaves
// the line and rejoins it at the end, so next() needs no search. A turn is one message, except under the load that
// end_batch() describes.
class Consumers {
 public:
  // With single_active only one consumer receives: the first one, and when it leaves, the oldest one of the highest
  // priority. Handles are numbered from first_serial on. It must differ from run to run, because a handle from before a
  // restart must not match a new consumer.
  explicit Consumers(bool single_active, std::uint32_t first_serial = 0)
      : last_serial_(first_serial), single_active_(single_active) {}

  std::size_t size() const { return size_; }
  // Whether the rules for exclusive consumers allow one more.
  bool can_add(bool exclusive) const;
  // Requires: can_add(). The handle identifies the consumer and is never reused.
  ConsumerHandle add(const Consume& consume);
  // Returns whether the consumer existed. Without a handle, it is found by session, channel and consumer id.
  bool erase(const Cancel& cancel);
  // Removes all consumers of a node's sessions. Returns whether there were any.
  bool remove_node(NodeId node);

  // Starts or ends the mode of a partition: only one consumer receives, and activate() alone chooses it. Requires: not
  // single_active.
  void set_chosen_outside(bool on);
  // Requires: that mode or single_active, and the consumer exists.
  void activate(ConsumerHandle handle);
  // With single_active: a consumer of a higher priority replaces the active one. Returns false while that one still has
  // unacked messages; it must get no more then.
  bool yield_to_priority();
  // Counts messages that a former owner has delivered to the consumer. So it was the active one, and stays that.
  // Requires: the consumer exists.
  void on_reclaimed(ConsumerHandle handle, std::uint32_t messages);
  // Null: there is no such consumer. Visits all.
  const QueueConsumer* find(const SessionRef& session, ChannelRef channel, ConsumerId id) const;

  // Returns the consumer whose turn it is, or null. The pointer is valid until the next call. Consumers of
  // backlogged sessions are passed to `deferred`, if there is one, as those of `queue`.
  QueueConsumer* next(DeferredConsumers* deferred = nullptr, QueueId queue = {});
  // Counts a delivery, which may end the turn. A consumer that has used up its window borrows from `reserve`, if there
  // is one. Requires: next() has just returned this consumer.
  void on_delivered(QueueConsumer& consumer, const Message& message, WindowReserve* reserve = nullptr,
                    bool is_mirrored = false);

  // Chooses the length of the next turns. While a flood of messages is spread over many consumers, one message each
  // would cost a system call per message. Then a turn is a run, which is short compared to what each has got of the
  // flood.
  void end_batch(Instant now, bool has_backlog);
  // Must precede next(): after a pause a turn is one message again.
  void begin_deliveries(Instant now) {
    if (run_ > 1 && now - flood_seen_at_ > kFloodPause_ms) run_ = 1;
  }

  // A message of the consumer is no longer unacked. This and the next two functions ignore a handle without a consumer.
  void on_acked(ConsumerHandle handle);
  // Resumes a deferred consumer. Repays its loan once its own window covers all deliveries in transit.
  void add_window(ConsumerHandle handle, std::int64_t bytes);
  // Returns the consumer, or null.
  const QueueConsumer* pause(ConsumerHandle handle, bool paused);

  // Whether a consumer can receive now.
  bool can_receive() const;
  // Counts the consumers that can receive now, and have a priority of 0 or more.
  std::size_t count_waiting() const;
  // With single_active: the consumer that receives, or null.
  const QueueConsumer* active() const;

  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const QueueConsumer& consumer : entries_)
      if (consumer.handle) visit(consumer);
  }
  std::size_t heap_bytes() const { return entries_.capacity() * (sizeof(QueueConsumer) + sizeof(ConsumerHandle)); }

 private:
  static constexpr Instant kFloodPause_ms = 50;

  // The consumers of one priority. The line may have handles of consumers that were removed or cannot receive now.
  struct PriorityGroup {
    std::int32_t priority = 0;
    std::uint32_t members = 0;  // consumers of this priority, in line or not
    Ring<ConsumerHandle> line;
  };

  QueueConsumer* find(ConsumerHandle handle);
  void clear_lines();
  PriorityGroup& group_of(std::int32_t priority);
  // Appends the consumer to its line if it can receive.
  void make_eligible(QueueConsumer& consumer);
  void leave_group(const QueueConsumer& consumer);
  void remove(QueueConsumer& consumer);
  void elect_active();

  std::vector<QueueConsumer> entries_;
  std::vector<std::uint32_t> free_entries_;
  std::vector<PriorityGroup> groups_;  // highest priority first
  std::size_t first_group_ = 0;        // all lines before it are empty
  std::size_t size_ = 0;
  std::uint32_t last_serial_ = 0;
  ConsumerHandle active_;  // with single_active: the consumer that receives
  ConsumerHandle exclusive_;
  Instant flood_seen_at_ = 0;
  std::uint32_t flood_ = 0;     // deliveries of the present flood
  std::uint32_t in_batch_ = 0;  // deliveries since end_batch()
  std::uint8_t run_ = 1;        // the length of a turn
  std::uint8_t in_run_ = 0;     // deliveries of the present turn
  bool single_active_;
  bool is_chosen_outside_ = false;  // implies single_active_
};

}  // namespace warren::broker
