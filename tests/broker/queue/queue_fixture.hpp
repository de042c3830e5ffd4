// A queue with short functions for its commands, which returns its effects as text.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "broker/queue/fifo/fifo_queue.hpp"

namespace warren::broker::testing {

inline constexpr SessionRef kPublisherSession{SessionId(100), NodeId(1), 0};
inline constexpr SessionRef kConsumerSession{SessionId(200), NodeId(1), 0};
inline constexpr ChannelRef kChannel{1, 1};

// Returns a message that a test can recognise by its routing key.
inline MessageRef message(std::string_view key, std::size_t body_bytes = 0, const MessageTraits& traits = {}) {
  MessageBuilder builder("", key, std::string_view("\0\0", 2), body_bytes, traits);
  builder.append(std::string(body_bytes, 'x'));
  return builder.finish();
}

inline MessageRef expiring_message(std::string_view key, std::int64_t expiration_ms) {
  return message(key, 0, {.expiration_ms = expiration_ms});
}

inline MessageRef priority_message(std::string_view key, std::uint8_t priority) {
  return message(key, 0, {.priority = priority});
}

// Options of a consumer.
struct ConsumerOptions {
  std::int32_t priority = 0;
  std::uint16_t prefetch = 0;
  bool no_ack = false;
  bool exclusive = false;
  bool paused = false;
};

// Runs a single command.
inline void step_one(Queue& queue, QueueCommand command, const Now& now, QueueEffects& effects) {
  AddressedCommand addressed{queue.messages().ref(), std::move(command)};
  queue.step({&addressed, 1}, now, effects);
}

struct QueueFixture {
  explicit QueueFixture(const QueueSettings& settings = {}, Epoch epoch = Epoch(1))
      : queue({QueueId(7), epoch}, settings, Now{}) {}

  // Runs one command as a batch of its own.
  void run(QueueCommand command) {
    step(std::move(command));
    end_batch();
  }
  void step(QueueCommand command) { step_one(queue, std::move(command), now, effects); }
  void end_batch() { queue.end_batch(now, effects); }
  void apply_settings(const QueueSettings& settings) {
    queue.apply_settings(settings, now, effects);
    end_batch();
  }
  void advance(Instant ms) {
    now.instant_ms += ms;
    if (queue.next_deadline() <= now.instant_ms) queue.tick(now, effects);
  }

  void publish(MessageRef what, std::uint64_t sequence = 0) {
    run(Enqueue{std::move(what), kPublisherSession, kChannel, sequence});
  }
  void publish(std::string_view key) { publish(message(key)); }
  void publish_all(std::initializer_list<std::string_view> keys) {
    for (const std::string_view key : keys) publish(key);
  }

  // Adds a consumer on channel kChannel of the session. Returns its handle, or none if it was refused.
  ConsumerHandle consume(std::uint32_t id, const ConsumerOptions& options = {},
                         const SessionRef& session = kConsumerSession) {
    const std::size_t before = events.size();
    run(Consume{session,
                kChannel,
                ConsumerId(id),
                "",
                {},
                options.priority,
                options.prefetch,
                options.no_ack,
                options.exclusive,
                options.paused});
    const auto* attached = std::get_if<ConsumeOk>(&events.at(before).event);
    return attached == nullptr ? ConsumerHandle{} : attached->handle;
  }
  void cancel(std::uint32_t id, ConsumerHandle handle) {
    run(Cancel{kConsumerSession, kChannel, ConsumerId(id), handle});
  }
  void ack(Position first, Position last, AckOutcome outcome) {
    run(Ack{kConsumerSession, kChannel, first, last, outcome});
  }
  GetReply get(bool no_ack = true) {
    run(Get{kConsumerSession, kChannel, no_ack});
    return take_events<GetReply>().back();
  }

  // Returns the events of one type in order, and clears all events.
  template <class Event>
  std::vector<Event> take_events() {
    std::vector<Event> found;
    for (AddressedEvent& one : events)
      if (Event* event = std::get_if<Event>(&one.event)) found.push_back(std::move(*event));
    events.clear();
    return found;
  }
  // Returns the routing keys of the deliveries since the last call, with "*" after redelivered ones: "a b* c".
  std::string take_deliveries() {
    std::string keys;
    for (const Delivery& delivery : take_events<Delivery>()) append_key(keys, *delivery.message, delivery.redelivered);
    return keys;
  }
  // Returns the deliveries with the consumer's number first: "1:a 2:b".
  std::string take_deliveries_by_consumer() {
    std::string keys;
    for (const Delivery& delivery : take_events<Delivery>()) {
      if (!keys.empty()) keys += ' ';
      keys += std::to_string(delivery.consumer.value) + ':' + std::string(delivery.message->routing_key());
    }
    return keys;
  }
  // Takes all ready messages and returns their routing keys in order.
  std::string get_all() {
    std::string keys;
    while (queue.stats().ready > 0) {
      const GetReply reply = get();
      append_key(keys, *reply.message, reply.redelivered);
    }
    return keys;
  }
  // Acts as the dead-letter service, whose targets confirm at once, and ends the batch. Returns the routing keys and
  // reasons of the rejected publishes and of the dead messages up to a paged-out one: "a:maxlen b*:expired".
  std::string take_dead_letters() {
    static constexpr std::string_view kNames[] = {"rejected", "expired", "maxlen", "delivery_limit"};
    std::string keys;
    for (const RejectedPublish& rejected : std::exchange(rejected_publishes, {})) {
      append_key(keys, *rejected.message, false);
      keys += ":maxlen";
    }
    if (queue.dead_messages() == nullptr) return keys;
    end_batch();
    for (DeadMessages* dead = queue.dead_messages(); dead != nullptr && dead->can_take_waiting();) {
      const DeadMessages::Next next = dead->next();
      if (next.is_paged_out) break;
      const DeadMessage taken = dead->take();
      dead->end_claim(taken.position, DeadMessages::Outcome::confirmed);
      if (!next.message) continue;
      append_key(keys, *next.message, taken.is_repeated);
      keys += ':' + std::string(kNames[static_cast<std::size_t>(taken.reason)]);
    }
    end_batch();
    return keys;
  }
  static void append_key(std::string& keys, const Message& message, bool redelivered) {
    if (!keys.empty()) keys += ' ';
    keys += message.routing_key();
    if (redelivered) keys += '*';
  }

  std::vector<AddressedEvent> events;
  std::vector<RejectedPublish> rejected_publishes;
  std::vector<DeletionRequest> deletions;
  WalRecordWriter wal;
  std::vector<AddressedEvent> events_when_durable;
  std::vector<ChunkKey> erased_chunks;
  QueueEffects effects{events, rejected_publishes, deletions, wal, events_when_durable, erased_chunks};
  Now now{1000, 50};
  FifoQueue queue;
};

}  // namespace warren::broker::testing
