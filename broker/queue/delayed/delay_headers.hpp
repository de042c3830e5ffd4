// The headers of a message before, in and after a delayed queue.
//
// A delayed queue has two kinds of messages. Routing brings only those with a valid x-delay. All others are retries,
// which the broker has made for the queues that did not accept the message; so no client can forge one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "amqp/properties.hpp"
#include "base/ids.hpp"
#include "broker/message.hpp"

namespace warren::broker {

// Returns the milliseconds in x-delay. Zero: the message is routed at once. `properties` may be null.
std::int64_t requested_delay_ms(const amqp::PropertiesView* properties);

// How long a message stays in a delayed queue.
struct Delay {
  std::int64_t duration_ms = 0;
  bool is_retry = false;
};
Delay delay_of(const Message& held);

// Returns a copy that is routed by these further keys when it is due.
MessageRef with_blind_keys(const Message& message, std::span<const std::string> keys);

// A message that leaves a delayed queue.
struct DueMessage {
  MessageRef message = {};             // as queues get it: x-delay is negative
  std::vector<std::string> keys = {};  // to route by; never empty
  std::vector<QueueId> only_to = {};   // of a retry; empty: the exchange routes the message
  std::int64_t waited_ms = 0;          // of a retry
};
DueMessage make_due(const Message& held);

// Returns the retry of DueMessage::message for these queues. It waits about twice as long as the last one.
MessageRef make_retry(const Message& due, std::span<const QueueId> targets, std::int64_t waited_ms);

// The bytes that a due message counts against the two limits below.
inline std::size_t due_weight(const Message& message) { return message.footprint_bytes() + 1024; }
// The limit for the unconfirmed messages of one delayed queue.
inline constexpr std::size_t kDueWeightMax = 8 << 20;
// The limit for those that wait for refusing queues in the memory of one shard. The rest of the window is left to other
// queues.
inline constexpr std::size_t kRefusedWeightMax = kDueWeightMax / 2;

}  // namespace warren::broker
