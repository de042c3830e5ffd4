// Reads and rewrites the headers of a message as it enters, waits in and leaves a delayed queue.
//
// A delayed queue can hold two kinds of messages. Routing adds only messages with a valid x-delay. Any other message is
// a *retry*, which releases up to 0.6 stored when a target queue did not accept a due message. A client therefore
// cannot forge a retry.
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

// Returns the x-delay header in milliseconds, or zero if the message must be routed at once. `properties` may be null.
std::int64_t requested_delay_ms(const amqp::PropertiesView* properties);

// How long a message stays in a delayed queue.
struct Delay {
  std::int64_t duration_ms = 0;
  bool is_retry = false;
};
Delay delay_of(const Message& held);

// Returns a copy of the message with `keys` in its BCC header, so that it is also routed by these keys when it is due.
MessageRef with_blind_keys(const Message& message, std::span<const std::string> keys);

// A message that leaves a delayed queue.
struct DueMessage {
  MessageRef message = {};             // the message as the target queues receive it, with x-delay negated
  std::vector<std::string> keys = {};  // the routing keys; never empty
  // The target queues that did not accept the message earlier. If empty, the exchange routes the message.
  std::vector<QueueId> only_to = {};
};
DueMessage make_due(const Message& held);

}  // namespace warren::broker
