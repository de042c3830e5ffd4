// Checks and interprets the x-arguments of queues and consumers. The error texts are RabbitMQ's.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "amqp/table.hpp"
#include "base/result.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// Checks the arguments of a declaration that would create a queue and returns their settings. Ignores unknown
// arguments. Does not set `auto_delete` and `durable`. `default_type`: the vhost's default queue type.
Result<QueueSettings, ClientError> check_arguments(std::string_view queue, std::string_view vhost,
                                                   const amqp::Table& arguments,
                                                   QueueType default_type = QueueType::classic);

// Checks a queue's arguments, and the properties that its type requires. Accepts every queue that an earlier release
// could have stored, so imports and restores use this check.
std::optional<ClientError> check_queue_definition(const QueueDefinition& wanted, std::string_view vhost);
// Validates the queue's x-delivery-rate argument, which check_queue_definition() skips.
std::optional<ClientError> check_delivery_rate(const QueueDefinition& wanted, std::string_view vhost);
// Checks a queue that a client's declaration would create, including restrictions that earlier releases did not
// enforce.
std::optional<ClientError> check_new_queue(const QueueDefinition& wanted, std::string_view vhost);

// Returns the settings of a declared queue under its effective policy (null: none). Arguments that would fail the
// checks have no effect. Once the queue's epoch exceeds kLastEpochWithPositions, the settings make it reject all
// publishes.
QueueSettings settings_of(const QueueDefinition& definition, const amqp::Table* policy);

// Returns an error if this version has no implementation of the queue's type. Such a queue can only be deleted.
std::optional<ClientError> check_type_supported(const QueueDefinition& queue, std::string_view vhost);

// Returns an error if the declaration `wanted` does not match the `existing` queue. Former values of updated arguments
// also match. `wanted.exclusive_owner` is the declaring session for an exclusive queue, and otherwise empty. If
// `is_relaxed`, an existing quorum queue may be redeclared as a classic queue.
std::optional<ClientError> check_equivalence(const QueueDefinition& existing, const QueueDefinition& wanted,
                                             std::string_view vhost, bool is_relaxed = false);

struct ConsumerArguments {
  std::int32_t priority = 0;
  bool cancel_on_failover = false;  // the consumer is cancelled when the queue's owner changes
  // The consumer's x-consumer-timeout, which overrides the queue's and the node's timeout. 0 if it is not set.
  std::uint32_t ack_limit_ms = 0;
};
// The ack_limit_ms of a consumer that has asked for no limit, or for one of more than 49 days.
inline constexpr std::uint32_t kNoAckLimit = UINT32_MAX;
inline constexpr std::string_view kConsumerTimeoutArgument = "x-consumer-timeout";

// Checks the arguments of basic.consume. Clamps priorities to 32 bits.
Result<ConsumerArguments, ClientError> check_consumer_arguments(const QueueDefinition& queue, std::string_view vhost,
                                                                const amqp::Table& arguments);

}  // namespace warren::broker
