// A message and its position in the queue.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"

namespace warren::broker {

struct QueuedMessage {
  MessageRef message;
  std::uint64_t position : 63 = 0;
  std::uint64_t redelivered : 1 = 0;  // whether the message may have been delivered before
  Instant deadline = kNever;          // when the message expires
};
static_assert(sizeof(QueuedMessage) <= 24, "a backlog of a hundred million messages must fit in memory");

// Totals of messages in memory.
struct MessageTotals {
  std::size_t bytes = 0;             // sum of the messages' memory footprints
  std::size_t large_body_bytes = 0;  // the part of `bytes` that is in large bodies
  std::size_t messages = 0;
  std::size_t persistent = 0;  // number of persistent messages

  void add(const Message& message) {
    bytes += message.footprint_bytes();
    large_body_bytes += message.has_large_body() ? message.body_bytes() : 0;
    ++messages;
    persistent += message.traits().persistent ? 1 : 0;
  }
  void remove(const Message& message) {
    bytes -= message.footprint_bytes();
    large_body_bytes -= message.has_large_body() ? message.body_bytes() : 0;
    --messages;
    persistent -= message.traits().persistent ? 1 : 0;
  }
  MessageTotals& operator+=(const MessageTotals& more) {
    bytes += more.bytes;
    large_body_bytes += more.large_body_bytes;
    messages += more.messages;
    persistent += more.persistent;
    return *this;
  }
  friend bool operator==(const MessageTotals&, const MessageTotals&) = default;
};

}  // namespace warren::broker
