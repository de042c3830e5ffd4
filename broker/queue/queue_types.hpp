// The list of queue types. A client selects one with the argument x-queue-type.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/queue/argument_table.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

struct QueueTypeInfo {
  std::string_view erlang_name;                 // the type's name in RabbitMQ's error messages
  std::vector<ArgumentSpec> arguments;          // the queue arguments that the type accepts
  std::vector<std::string_view> not_arguments;  // queue arguments that are refused, as they belong to other types
  std::span<const std::string_view> not_consumer_arguments;  // basic.consume arguments that are refused
  std::unique_ptr<Queue> (*make)(QueueRef ref, const QueueSettings& settings, const Now& now);
};

// Returns the type's name as clients spell it, or "unknown" for a type that only a newer Warren version knows.
std::string_view queue_type_name(QueueType type);
// Returns the queue type with this name, even a RabbitMQ type that is not implemented here. Any other name gives
// QueueType::unknown.
QueueType queue_type_named(std::string_view name);

// Whether this version implements the type.
bool is_supported(QueueType type);
// Returns the implementation of the type, or kUnavailableQueue (unavailable_queue.hpp) if this version has none.
const QueueTypeInfo& queue_type_info(QueueType type);

// Returns the vhost's default type for queues declared without x-queue-type, or `otherwise` if the vhost sets none.
QueueType default_type_of(const VhostMetadata& vhost, QueueType otherwise = QueueType::classic);
// Returns the type that a declaration with these arguments asks for.
QueueType declared_type(const amqp::Table& arguments, QueueType default_type);

}  // namespace warren::broker
