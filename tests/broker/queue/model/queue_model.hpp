// A model of the queue that is simple instead of fast: ordered maps, full scans, everything in memory. It checks the
// real queue event by event. The event shows which of several equal consumers was chosen; the model predicts all else.
// Routing keys identify the messages.
#pragma once

#include <deque>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue/fifo/fifo_queue.hpp"

namespace warren::broker::testing {

using RejectedPublishes = std::vector<RejectedPublish>;

struct ModelMessage {
  MessageRef message;
  Instant deadline = kNever;
  bool redelivered = false;
};

struct ModelConsumer {
  Consume consume;
  ConsumerHandle handle;
  std::int64_t window = 0;
  std::uint32_t unacked = 0;
  // By consumer id: its deliveries while this consumer could have received.
  std::map<std::uint32_t, int> deliveries_to_others = {};
};

struct ModelUnacked {
  ModelMessage message;
  SessionRef session;
  ChannelRef channel;
  std::uint32_t consumer = 0;  // 0: delivered by get
};

class QueueModel {
 public:
  QueueModel(const QueueSettings& settings, Instant start) : settings_(settings), last_used_at_(start) {}

  // Checks the events of one command. Returns the first error, or an empty string.
  std::string check_command(const QueueCommand& command, Instant now, const std::vector<AddressedEvent>& events,
                            RejectedPublishes& rejected);
  std::string check_end_of_batch(Instant now, const std::vector<AddressedEvent>& events, RejectedPublishes& rejected);
  // Checks the events of the same batch that wait for the WAL. Returns the first error, or an empty string.
  std::string check_durable_events(const std::vector<AddressedEvent>& events);
  // Checks the events after a chunk was loaded: replies to waiting gets, and deliveries that had to wait.
  std::string check_loaded(Instant now, const std::vector<AddressedEvent>& events, RejectedPublishes& rejected);
  // Checks the events after these ready messages were removed out of order.
  std::string check_removed(Priority priority, std::span<const Removal> removals, Instant now,
                            const std::vector<AddressedEvent>& events, RejectedPublishes& rejected);
  std::string check_tick(Instant now, const std::vector<AddressedEvent>& events, RejectedPublishes& rejected);
  // Accepts that deliveries and replies to gets come later, because messages may be paged out.
  void allow_delays(bool patient) { allows_delays_ = patient; }
  // Checks the state between commands.
  std::string compare(const FifoQueue& queue) const;

  // Every one is refused, so the queue continues.
  std::size_t deletion_requests() const { return deletion_requests_; }
  const std::map<std::uint32_t, ModelConsumer>& consumers() const { return consumers_; }
  const std::map<Position, ModelUnacked>& unacked() const { return unacked_; }
  using ReadyKey = std::pair<int, Position>;  // the negative priority, then the position
  const std::map<ReadyKey, ModelMessage>& ready() const { return ready_; }
  // Checks a message that the dead-letter service has taken, from the waiting or the parked ones.
  std::string check_dead(const DeadMessage& dead, const Message& message, bool was_waiting);
  void finish_dead(Position position) { finished_dead_.push_back(position); }
  ReadyKey ready_key(Position position, const Message& message) const;
  Priority priority_of(const ModelMessage& message) const {
    return static_cast<Priority>(-ready_key(0, *message.message).first);
  }
  Instant next_deadline() const;

 private:
  using ConfirmLists = std::map<std::pair<SessionRef, ChannelRef>, std::vector<std::pair<std::uint64_t, bool>>>;

  void on(const Enqueue& enqueue);
  void on(const Consume& consume);
  void on(const Cancel& cancel);
  void on(const Get& get);
  void on(const Ack& ack);
  void on(const WindowUpdate& update);
  void on(const Pause& pause);
  void on(const Inspect& inspect);
  void on(const Purge& purge);
  void on(const Delete& del);
  // These change nothing in an ordinary queue.
  void on(const PartitionClaim&) {}
  void on(const RoutesFlushed&) {}
  void on(const Reclaim&) {}
  void on(const ReclaimsSent&) {}
  void on(const Barrier&) {}

  void start_check(Instant now, const std::vector<AddressedEvent>& events, RejectedPublishes& rejected);
  std::string finish_check();
  void set_error(const std::string& text) {
    if (error_.empty()) error_ = text;
  }
  // Returns the next event, which must be of this type.
  template <class Event>
  const Event& take_event(const char* kind);

  // Returns the confirms and rejections at the front of the remaining events.
  ConfirmLists take_confirms(const std::vector<AddressedEvent>& events);
  bool next_is_get_reply() const;
  void reply_to_get(const Get& get);
  void reply_to_pending_gets();
  bool can_receive(const ModelConsumer& consumer) const;
  bool has_ready_consumer() const;
  // Returns whether the consumer must ack the message.
  bool deliver(Position position, ModelMessage message);
  void deliver_ready(std::uint32_t most = ~0u);
  // A stored dead message counts as delivered, and one mark per priority records that. So an earlier message that has
  // returned undelivered is flagged if it is read from the disk.
  bool is_flag_right(bool redelivered, Position position, const ModelMessage& message) {
    return redelivered == message.redelivered || (redelivered && position < last_dead_[priority_of(message)]);
  }
  void discard(Position position, const ModelMessage& message, DeathReason reason);
  void remove_finished_dead();
  void expire();
  void enforce_length_limit();
  bool is_over_limit(std::size_t count, std::uint64_t bytes) const {
    return (settings_.max_length && static_cast<std::int64_t>(count) > *settings_.max_length) ||
           (settings_.max_length_bytes && static_cast<std::int64_t>(bytes) > *settings_.max_length_bytes);
  }
  std::uint64_t ready_bytes() const {
    std::uint64_t bytes = 0;
    for (const auto& [place, message] : ready_) bytes += message.message->body_bytes();
    return bytes;
  }
  void elect_active() {
    active_consumer_ = 0;
    for (const auto& [id, consumer] : consumers_)
      if (active_consumer_ == 0 || consumer.consume.priority > consumers_[active_consumer_].consume.priority)
        active_consumer_ = id;
  }
  // Returns which of the undelivered messages are late. Like the queue, it begins with the last one.
  std::set<Position> find_late(const Ack& ack) {
    std::set<Position> late;
    if (ack.outcome != AckOutcome::undelivered) return late;
    for (auto at = unacked_.upper_bound(ack.last); at != unacked_.begin() && std::prev(at)->first >= ack.first;) {
      const ModelUnacked& one = (--at)->second;
      if (one.session == ack.session && one.channel == ack.channel &&
          delivery_order_.undo_delivery(priority_of(one.message), at->first))
        late.insert(at->first);
    }
    return late;
  }
  Instant deletion_due() const;
  bool has_waiting_dead() const { return dead_count_ != 0; }
  void end_use_batch();
  void put_deletion_off();
  void request_deletion_if_due();

  QueueSettings settings_;
  std::map<ReadyKey, ModelMessage> ready_;
  std::map<Position, ModelUnacked> unacked_;
  DeliveryOrder delivery_order_;
  std::map<Position, ModelUnacked> discarded_;  // moves to unacked_ at the end of the command
  std::vector<Position> waiting_dead_;          // in the order of their death
  std::vector<Position> finished_dead_;         // until the end of the batch
  std::size_t dead_count_ = 0;
  std::map<Priority, Position> last_dead_;
  std::map<std::uint32_t, ModelConsumer> consumers_;  // by consumer id, which grows
  ConfirmLists confirms_;
  ConfirmLists durable_confirms_;
  std::deque<Get> pending_gets_;
  Position next_position_ = 1;
  std::uint32_t active_consumer_ = 0;
  Instant last_used_at_;
  bool has_requeued_ = false;
  bool has_had_consumers_ = false;
  bool allows_delays_ = false;
  std::size_t deletion_requests_ = 0;
  Instant asks_again_at_ = 0;
  bool is_deletion_put_off_ = false;

  Instant now_ = 0;
  const std::vector<AddressedEvent>* events_ = nullptr;
  std::size_t next_event_ = 0;
  RejectedPublishes* rejected_publishes_ = nullptr;
  std::vector<std::string> rejected_keys_;  // of the publishes that must be dead-lettered
  std::string error_;
};

}  // namespace warren::broker::testing
