// The arguments and policy keys of streams.
#pragma once

#include "broker/queue/queue_types.hpp"

namespace warren::broker {

extern const QueueTypeInfo kStreamQueue;

inline constexpr std::string_view kMaxAgeKey = "max-age";

// Adds the effect of a policy to the settings from the arguments. As in RabbitMQ, the policy wins.
void add_stream_policy(const amqp::Table& policy, QueueSettings& settings);

}  // namespace warren::broker
