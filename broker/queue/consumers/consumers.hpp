// The consumers of one queue, and the round-robin order in which they receive messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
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
  ConsumerHandle handle;  // the queue's id for this consumer; empty if the entry is unused
  ConsumerIdentity identity = 0;
  std::int64_t window_bytes = 0;  // the flow-control window: bytes that may still be delivered, including `loan`
  WindowReserve::Loan loan = {};
  std::int32_t priority = 0;
  std::uint32_t unacked = 0;
  std::uint32_t unacked_max = 0;
  // Property bytes delivered since the last add_window(), in messages for which has_long_properties() is true.
  std::uint32_t long_property_bytes = 0;
  // How many more deliveries may precede the session's first window update; unset if they are not limited.
  std::optional<std::uint8_t> first_deliveries = {};
  bool no_ack = false;
  bool exclusive = false;
  bool paused = false;
  bool is_deferred = false;  // held back by DeferredConsumers until the next add_window()
  bool is_in_line = false;   // the consumer is in the round-robin line of its priority

  // Whether the consumer may receive a delivery now. Any positive byte window suffices, so the last delivery may exceed
  // the window.
  bool can_receive() const {
    const bool has_window = window_bytes > 0 && long_property_bytes < limits::kConsumerWindowBytes;
    return !paused && !is_deferred && has_window && unacked < unacked_max && first_deliveries != 0;
  }
  // Charges a delivery to the consumer's flow-control window and unacked count. If the window is used up, borrows extra
  // window from `reserve`, unless that is null.
  void on_delivered(const Message& message, WindowReserve* reserve, bool is_mirrored) {
    window_bytes -= delivery_window_bytes(message);
    if (window_bytes <= 0 && reserve != nullptr && !loan) {
      loan = reserve->borrow(session, is_mirrored);
      if (loan) window_bytes += limits::kWindowLoanBytes;
    }
    if (has_long_properties(message)) [[unlikely]]
      long_property_bytes += static_cast<std::uint32_t>(message.properties().size());
    if (!no_ack) ++unacked;
    if (first_deliveries) --*first_deliveries;
  }
  // Adds `bytes` to the flow-control window and clears is_deferred. Returns any borrowed window (`loan`) to the reserve
  // once the window is positive without it.
  void add_window(std::int64_t bytes) {
    is_deferred = false;
    long_property_bytes = 0;
    window_bytes += bytes;
    if (bytes != 0) first_deliveries.reset();
    if (!loan || window_bytes <= limits::kWindowLoanBytes) return;
    window_bytes -= limits::kWindowLoanBytes;
    loan.reset();
  }
};

// Chooses the consumer for each delivery: round-robin among those that can receive, higher priorities first. A consumer
// that cannot receive leaves the round-robin line and later rejoins at the end, so next() needs no search. A turn is
// one message, except under heavy load; see end_batch().
class Consumers {
 public:
  // With `single_active`, only one consumer receives: the first one, and after it leaves, the oldest one of the highest
  // priority. Handles are numbered from `first_serial`, which must differ between process runs, so that a handle from
  // before a restart cannot match a new consumer.
  explicit Consumers(bool single_active, std::uint32_t first_serial = 0)
      : last_serial_(first_serial), single_active_(single_active) {}

  std::size_t size() const { return size_; }
  // Whether a new consumer, exclusive or not, can be added without violating a consumer's exclusive access.
  bool can_add(bool exclusive) const;
  // Adds a consumer and returns its handle, which is never reused. `starts_slowly`: it gets only
  // limits::kFirstDeliveriesMax messages before its first window update. Requires: can_add().
  ConsumerHandle add(const Consume& consume, bool starts_slowly = false);
  // Removes a consumer, and returns whether it existed. If `cancel` carries no handle, the consumer is found by
  // session, channel and consumer id.
  bool erase(const Cancel& cancel);
  // Removes all consumers of a node's sessions. Returns whether there were any.
  bool remove_node(NodeId node);

  // Turns on or off the mode used by partitions, in which only one consumer receives and only activate() chooses it.
  // Requires: the object was not constructed with `single_active`.
  void set_chosen_outside(bool on);
  // Makes this consumer the only one that receives. Requires: set_chosen_outside(true) or `single_active`, and the
  // consumer exists.
  void activate(ConsumerHandle handle);
  // With `single_active`: makes a consumer of higher priority, if any, the active one. Returns false if the switch must
  // wait because the active consumer still has unacked messages; the caller must then deliver no more to it.
  bool yield_to_priority();
  // After a failover, adds the messages that the queue's former owner delivered to the consumer's unacked count. With
  // `single_active`, this consumer must have been the active one, so it becomes active again. Requires: the consumer
  // exists.
  void on_reclaimed(ConsumerHandle handle, std::uint32_t messages);
  // Finds a consumer by linear search. Returns null if there is no such consumer.
  const QueueConsumer* find(const SessionRef& session, ChannelRef channel, ConsumerId id) const;

  // Returns the consumer whose turn it is, or null. The pointer is valid until the next call. If `deferred` is given,
  // consumers of backlogged sessions are skipped and registered there under `queue`.
  QueueConsumer* next(DeferredConsumers* deferred = nullptr, QueueId queue = {});
  // Counts a delivery, which may end the consumer's round-robin turn. If its flow-control window is used up, the
  // consumer borrows from `reserve`, unless that is null. Requires: next() has just returned this consumer.
  void on_delivered(QueueConsumer& consumer, const Message& message, WindowReserve* reserve = nullptr,
                    bool is_mirrored = false);

  // Chooses how many messages a consumer receives per turn from now on. When a burst (flood) of messages is spread over
  // many consumers, one message per turn would cost a system call per message. A turn then covers several messages, but
  // few compared to each consumer's share of the burst.
  void end_batch(Instant now, bool has_backlog);
  // Resets the round-robin turn length to one message if a burst of deliveries has paused. Must be called before
  // next().
  void begin_deliveries(Instant now) {
    if (run_ > 1 && now - flood_seen_at_ > kFloodPause_ms) run_ = 1;
  }

  // Decrements the consumer's unacked count. on_acked(), add_window() and pause() ignore an unknown handle.
  void on_acked(ConsumerHandle handle);
  // Adds `bytes` to the consumer's flow-control window, and resumes the consumer if it was deferred. Repays its loan
  // from the WindowReserve once its own window covers all deliveries in transit.
  void add_window(ConsumerHandle handle, std::int64_t bytes);
  // Pauses or resumes deliveries to the consumer. Returns the consumer, or null if the handle is unknown.
  const QueueConsumer* pause(ConsumerHandle handle, bool paused);

  // Whether at least one consumer can receive a message now.
  bool can_receive() const;
  // Counts the consumers that can receive now, and have a priority of 0 or more.
  std::size_t count_waiting() const;
  // Returns the single active consumer, or null if there is none.
  const QueueConsumer* active() const;

  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const QueueConsumer& consumer : entries_)
      if (consumer.handle) visit(consumer);
  }
  std::size_t heap_bytes() const { return entries_.capacity() * (sizeof(QueueConsumer) + sizeof(ConsumerHandle)); }

 private:
  static constexpr Instant kFloodPause_ms = 50;

  // The consumers of one priority. `line` is their round-robin order, and may still contain handles of consumers that
  // were removed or cannot receive now.
  struct PriorityGroup {
    std::int32_t priority = 0;
    std::uint32_t members = 0;  // consumers of this priority, in line or not
    Ring<ConsumerHandle> line;
  };

  QueueConsumer* find(ConsumerHandle handle);
  void clear_lines();
  PriorityGroup& group_of(std::int32_t priority);
  // Appends the consumer to the round-robin line of its priority, if it can receive messages.
  void make_eligible(QueueConsumer& consumer);
  void leave_group(const QueueConsumer& consumer);
  void remove(QueueConsumer& consumer);
  void elect_active();

  std::vector<QueueConsumer> entries_;
  std::vector<std::uint32_t> free_entries_;
  std::vector<PriorityGroup> groups_;  // the consumers grouped by priority, highest first
  std::size_t first_group_ = 0;        // index into groups_; the round-robin lines of all earlier groups are empty
  std::size_t size_ = 0;
  std::uint32_t last_serial_ = 0;
  ConsumerHandle active_;  // the single active consumer, if single_active_ is set
  ConsumerHandle exclusive_;
  Instant flood_seen_at_ = 0;
  std::uint32_t flood_ = 0;     // deliveries in the current burst
  std::uint32_t in_batch_ = 0;  // deliveries since end_batch()
  std::uint8_t run_ = 1;        // the number of messages per turn
  std::uint8_t in_run_ = 0;     // deliveries in the current turn
  bool single_active_;
  bool is_chosen_outside_ = false;  // only activate() chooses the active consumer; implies single_active_
};

}  // namespace warren::broker
