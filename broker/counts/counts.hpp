// Counters of messages, bytes and events. They only grow.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace warren::broker {

// Message counters of a channel, queue, exchange or vhost, named as in RabbitMQ's `message_stats`.
struct MessageCounts {
  std::uint64_t publish = 0;             // messages received from publishers or, for a queue, accepted by it
  std::uint64_t publish_confirming = 0;  // the part of `publish` that came from channels in confirm mode
  std::uint64_t routed = 0;              // messages routed to queues, counted once for each queue
  std::uint64_t confirm = 0;             // publishes confirmed to their publisher
  std::uint64_t return_unroutable = 0;
  std::uint64_t drop_unroutable = 0;
  std::uint64_t deliver = 0;         // deliveries to consumers with manual acks
  std::uint64_t deliver_no_ack = 0;  // deliveries to no-ack consumers
  std::uint64_t get = 0;             // messages fetched by basic.get with manual acks
  std::uint64_t get_no_ack = 0;
  std::uint64_t get_empty = 0;
  std::uint64_t redeliver = 0;  // deliveries marked as redelivered
  std::uint64_t ack = 0;
  std::uint64_t disk_reads = 0;
  std::uint64_t disk_writes = 0;
  std::uint64_t requeued_again = 0;  // redelivered messages that clients requeued; counted only for queues

  std::uint64_t deliver_get() const { return deliver + deliver_no_ack + get + get_no_ack; }

  MessageCounts& operator+=(const MessageCounts& more);
  bool operator==(const MessageCounts&) const = default;
};

using MessageCounter = std::uint64_t MessageCounts::*;

// The number of messages in one or more queues.
struct QueueDepth {
  std::uint64_t ready = 0;
  std::uint64_t unacked = 0;

  QueueDepth& operator+=(const QueueDepth& more);
  QueueDepth& operator-=(const QueueDepth& less);
  bool operator==(const QueueDepth&) const = default;
};

// Bytes and packets of client connections. A packet is one read from or write to a socket.
struct SocketCounts {
  std::uint64_t recv_oct = 0;
  std::uint64_t recv_cnt = 0;
  std::uint64_t send_oct = 0;
  std::uint64_t send_cnt = 0;

  SocketCounts& operator+=(const SocketCounts& more);
  bool operator==(const SocketCounts&) const = default;
};

// Counts logins, and the connections, channels and queues that were created and closed.
struct ChurnCounts {
  std::uint64_t connection_created = 0;
  std::uint64_t connection_closed = 0;
  std::uint64_t closed_for_limit = 0;  // connections closed because of a limit
  std::uint64_t channel_created = 0;
  std::uint64_t channel_closed = 0;
  std::uint64_t queue_declared = 0;  // successful declarations, including those of existing queues
  std::uint64_t queue_created = 0;
  std::uint64_t queue_deleted = 0;
  std::uint64_t logins_accepted = 0;
  std::uint64_t logins_refused = 0;
};

// A histogram of the body sizes of published messages.
struct MessageSizes {
  static constexpr std::array<std::uint64_t, 8> kLimits_bytes{100,       1'000,      10'000,     100'000,
                                                              1'000'000, 10'000'000, 50'000'000, 100'000'000};

  // The number of messages up to each size limit, and then of larger messages.
  std::array<std::uint64_t, kLimits_bytes.size() + 1> counts{};
  std::uint64_t total_bytes = 0;

  void add(std::uint64_t bytes) {
    std::size_t at = 0;
    while (at < kLimits_bytes.size() && bytes > kLimits_bytes[at]) ++at;
    ++counts[at];
    total_bytes += bytes;
  }
};

// How a queue treats dead messages: drops them, publishes them once, or keeps them until their dead letter is
// confirmed.
enum class DeadLetterStrategy : std::uint8_t { disabled, at_most_once, at_least_once };

// Counters of all queues of a shard.
struct QueueHostCounts {
  std::array<std::array<std::uint64_t, 4>, 3> dead{};  // dead messages, by DeadLetterStrategy and DeathReason
  std::uint64_t dead_confirmed = 0;
  std::uint64_t disk_reads = 0;
  std::uint64_t disk_writes = 0;
  std::uint64_t deleted = 0;       // deleted queues
  std::uint64_t duplicates = 0;    // publishes that deduplication has dropped
  std::uint64_t evicted_keys = 0;  // deduplication keys that were forgotten early, for lack of memory
};

}  // namespace warren::broker
