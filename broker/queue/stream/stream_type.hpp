// The arguments and policy keys of streams.
#pragma once

#include "broker/queue/queue_types.hpp"

namespace warren::broker {

extern const QueueTypeInfo kStreamQueue;

inline constexpr std::string_view kMaxAgeKey = "max-age";

// Applies a policy to the settings that were read from the stream's arguments. As in RabbitMQ, the policy wins.
void add_stream_policy(const amqp::Table& policy, QueueSettings& settings);

}  // namespace warren::broker
