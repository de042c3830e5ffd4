// The hidden queue of a delayed exchange. A message that is due becomes a dead message, which the dead-letter service
// routes through the exchange (docs/internals/dead-letters.md).
#pragma once

#include "broker/queue/queue_types.hpp"

namespace warren::broker {

extern const QueueTypeInfo kDelayedQueue;

inline constexpr std::string_view kMaxDelayedArgument = "x-max-delayed-messages";
inline constexpr std::string_view kMaxDelayedKey = "max-delayed-messages";

// Returns how many messages an exchange with these arguments may hold, or nullopt if there is no limit. `policy` may be
// null.
std::optional<std::int64_t> delayed_limit(const amqp::Table& arguments, const amqp::Table* policy);

}  // namespace warren::broker
