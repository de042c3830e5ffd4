#include "broker/queue/arguments.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/limits.hpp"
#include "broker/queue/argument_table.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/deduplication_arguments.hpp"
#include "broker/queue/delayed/delayed_queue.hpp"
#include "broker/queue/former_arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/storage/contents.hpp"
#include "broker/queue/stream/stream_type.hpp"

namespace warren::broker {
namespace {

using amqp::Table;
using amqp::Value;

// Arguments of consumers.
constexpr std::string_view kPriority = "x-priority";
constexpr std::string_view kCancelOnFailover = "x-cancel-on-ha-failover";

// ---- errors ----

std::string resource(std::string_view queue, std::string_view vhost) {
  return "queue '" + std::string(queue) + "' in vhost '" + std::string(vhost) + '\'';
}

std::string invalid(std::string_view name, const std::string& where) {
  return "invalid arg '" + std::string(name) + "' for " + where;
}

ClientError foreign(std::string_view name, const std::string& where, const QueueTypeInfo& type) {
  return precondition_failed(invalid(name, where) + " of queue type " + std::string(type.erlang_name));
}

ClientError inequivalent(std::string_view name, const std::string& where, const std::string& received,
                         const std::string& current) {
  return precondition_failed("inequivalent arg '" + std::string(name) + "' for " + where + ": received " + received +
                             " but current is " + current);
}

std::optional<ClientError> compare_flags(std::string_view name, const std::string& where, bool received, bool current) {
  if (received == current) return {};
  const auto shown = [](bool flag) { return flag ? "'true'" : "'false'"; };
  return inequivalent(name, where, shown(received), shown(current));
}

bool is_classic_type(std::string_view name, const Value* value) {
  return name == kQueueTypeArgument && value != nullptr && value->text() != nullptr && *value->text() == kClassicType;
}

// Compares a known argument of a redeclaration with that of the queue. Either may be absent.
std::optional<ClientError> compare_arguments(std::string_view name, const std::string& where, const Value* received,
                                             const Value* current) {
  // A queue without x-queue-type is classic.
  if (is_classic_type(name, current)) current = nullptr;
  if (is_classic_type(name, received) && current == nullptr) received = nullptr;
  if (received == nullptr && current == nullptr) return {};
  const auto alone = [](const Value* value) {
    if (value == nullptr) return std::string("none");
    return "the value '" + amqp::print(*value) + "' of type '" + std::string(amqp::type_name(*value)) + '\'';
  };
  if (received == nullptr || current == nullptr) return inequivalent(name, where, alone(received), alone(current));
  if (amqp::is_equivalent(*received, *current)) return {};
  return inequivalent(name, where, '\'' + amqp::print(*received) + '\'', '\'' + amqp::print(*current) + '\'');
}

// Like compare_arguments(), but also accepts a value that the queue had before it was updated.
std::optional<ClientError> compare_with_queue(std::string_view name, const std::string& where,
                                              const QueueDefinition& wanted, const QueueDefinition& existing) {
  const Value* received = wanted.arguments.find(name);
  const Value* current = existing.arguments.find(name);
  if (is_same_argument(name, received, current)) return {};
  if (is_former_argument(existing.controls->former_arguments, name, received)) return {};
  return compare_arguments(name, where, received, current);
}

std::optional<ClientError> check_queue_type(const std::string& where, const Table& arguments, QueueType type) {
  if (const Value* name = arguments.find(kQueueTypeArgument))
    if (ArgumentError error = check_queue_type_name(*name))
      return precondition_failed(invalid(kQueueTypeArgument, where) + ": " + *error);
  if (is_supported(type)) return {};
  return precondition_failed("queue type '" + std::string(queue_type_name(type)) +
                             "' is not supported by this server yet, for " + where);
}

// The stored type counts, not the argument: the vhost's default may have chosen it.
std::optional<ClientError> compare_types(const std::string& where, const QueueDefinition& wanted,
                                         const QueueDefinition& existing) {
  if (existing.group->is_converted && (wanted.type == QueueType::classic || wanted.type == QueueType::quorum))
    return {};
  const Value* given = wanted.arguments.find(kQueueTypeArgument);
  const Value by_default(queue_type_name(wanted.type));
  const Value current(queue_type_name(existing.type));
  return compare_arguments(kQueueTypeArgument, where,
                           given == nullptr && wanted.type != QueueType::classic ? &by_default : given, &current);
}

// Compares the arguments that a client which knows only classic queues can get right. The list is RabbitMQ's.
std::optional<ClientError> compare_relaxed(const std::string& where, const QueueDefinition& wanted,
                                           const QueueDefinition& existing) {
  for (const std::string_view name :
       {"x-expires", "x-message-ttl", "x-dead-letter-exchange", "x-dead-letter-routing-key", "x-max-length",
        "x-max-length-bytes", "x-single-active-consumer"})
    if (auto error = compare_with_queue(name, where, wanted, existing)) return error;
  return {};
}

// An exclusive queue is deleted with its connection, so its durability has no effect.
bool effectively_durable(const QueueDefinition& queue) { return queue.durable && !queue.exclusive(); }

// Most declarations are like this, and need no comparison of each known argument.
bool is_same_without_arguments(const QueueDefinition& a, const QueueDefinition& b) {
  return a.arguments.empty() && b.arguments.empty() && a.type == b.type && a.durable == b.durable &&
         a.auto_delete == b.auto_delete && a.exclusive_owner == b.exclusive_owner;
}

// These arguments become the exchange and the routing key of a message. They are not checked in the table of arguments,
// because a catalog from version 0.4.0 may contain longer ones, and all nodes must decide alike whether such a queue
// can be converted.
std::optional<ClientError> check_dead_letter_names(const QueueDefinition& wanted, std::string_view vhost) {
  for (const std::string_view name : {"x-dead-letter-exchange", "x-dead-letter-routing-key"}) {
    const Value* value = wanted.arguments.find(name);
    if (value == nullptr || value->text() == nullptr || value->text()->size() <= limits::kShortStringBytesMax) continue;
    return precondition_failed(invalid(name, resource(wanted.name, vhost)) + ": the value is " +
                               std::to_string(value->text()->size()) + " bytes long, but at most " +
                               std::to_string(limits::kShortStringBytesMax) + " are allowed");
  }
  return {};
}

void add_arguments(const QueueDefinition& definition, QueueSettings& settings) {
  for (const ArgumentSpec& row : queue_type_info(definition.type).arguments) {
    const Value* value = definition.arguments.find(row.name);
    if (value != nullptr && !row.check(*value, definition.arguments)) row.apply(*value, settings);
  }
}

}  // namespace

Result<QueueSettings, ClientError> check_arguments(std::string_view queue, std::string_view vhost,
                                                   const Table& arguments, QueueType default_type) {
  if (arguments.empty() && is_supported(default_type)) return QueueSettings();
  const std::string where = resource(queue, vhost);
  const Value* exchange = arguments.find(kDeadLetterExchangeArgument);
  if (exchange != nullptr && exchange->text() == nullptr)
    return precondition_failed("invalid type '" + std::string(amqp::type_name(*exchange)) + "' for arg '" +
                               std::string(kDeadLetterExchangeArgument) + "' in " + where);
  const QueueType declared = declared_type(arguments, default_type);
  if (std::optional<ClientError> error = check_queue_type(where, arguments, declared)) return std::move(*error);
  const QueueTypeInfo& type = queue_type_info(declared);
  QueueSettings settings;
  settings.is_quorum = declared == QueueType::quorum;
  for (const ArgumentSpec& row : type.arguments) {
    const Value* value = arguments.find(row.name);
    if (value == nullptr) continue;
    if (ArgumentError error = row.check(*value, arguments)) {
      const bool is_whole_text = row.has_own_range_error && amqp::as_integer(*value) >= 0;
      return precondition_failed(is_whole_text ? *error : invalid(row.name, where) + ": " + *error);
    }
    row.apply(*value, settings);
  }
  for (const std::string_view name : type.not_arguments)
    if (arguments.find(name) != nullptr) return foreign(name, where, type);
  return settings;
}

std::optional<ClientError> check_queue_definition(const QueueDefinition& wanted, std::string_view vhost) {
  if (auto settings = check_arguments(wanted.name, vhost, wanted.arguments, wanted.type); !settings)
    return settings.error();
  if (std::optional<ClientError> error = check_dead_letter_names(wanted, vhost)) return error;
  if (!wanted.has_members() || (effectively_durable(wanted) && !wanted.auto_delete)) return {};
  const std::string property = wanted.auto_delete   ? "auto-delete"
                               : wanted.exclusive() ? "exclusive-owner"
                                                    : "non-durable";
  return precondition_failed("invalid property '" + property + "' for " + resource(wanted.name, vhost));
}

std::optional<ClientError> check_delivery_rate(const QueueDefinition& wanted, std::string_view vhost) {
  const std::optional<std::string> reason = delivery_rate_error(wanted);
  if (!reason) return {};
  return precondition_failed(invalid(kDeliveryRateArgument, resource(wanted.name, vhost)) + ": " + *reason);
}

std::optional<ClientError> check_new_queue(const QueueDefinition& wanted, std::string_view vhost) {
  if (std::optional<ClientError> error = check_queue_definition(wanted, vhost)) return error;
  if (std::optional<ClientError> error = check_delivery_rate(wanted, vhost)) return error;
  const auto error = check_deduplication_of(wanted);
  if (!error) return {};
  return precondition_failed(invalid(error->name, resource(wanted.name, vhost)) + ": " + error->reason);
}

QueueSettings settings_of(const QueueDefinition& definition, const Table* policy) {
  QueueSettings settings;
  settings.is_quorum = definition.type == QueueType::quorum;
  settings.is_paused = definition.is_paused();
  settings.auto_delete = definition.auto_delete;
  settings.has_members = definition.has_members();
  settings.durable = definition.durable && !definition.exclusive();
  if (definition.is_delayed()) {
    settings.max_length = delayed_limit(definition.arguments, policy);
    return settings;
  }
  if (!definition.arguments.empty()) add_arguments(definition, settings);
  if (policy != nullptr && definition.type == QueueType::stream)
    add_stream_policy(*policy, settings);
  else if (policy != nullptr)
    add_policy(*policy, definition.arguments, settings);
  if (settings.is_quorum) add_quorum_rules(policy == nullptr ? Table() : *policy, definition.arguments, settings);
  // A retry delay holds up a whole partition, so only the queue's own arguments can ask for it.
  if (settings.is_quorum && policy != nullptr && !definition.is_partition())
    add_retry_keys(*policy, definition.arguments, settings);
  add_dead_letter_rule(policy, definition.arguments, settings);
  if (definition.type != QueueType::stream && !definition.is_partition())
    settings.deduplication = deduplication_of(definition, policy);
  // As in RabbitMQ. But neither a conversion nor a default may make a queue drop the messages that it has confirmed.
  const bool is_quorum_by_choice = !definition.group->is_converted && !definition.group->has_default_type;
  if (settings.is_quorum && settings.overflow == Overflow::reject_publish_dlx && is_quorum_by_choice)
    settings.overflow = Overflow::drop_head;
  // No positions are left: the queue rejects every publish, and consumers take the messages that it has.
  if (definition.ref.epoch > kLastEpochWithPositions) {
    settings.max_length = 0;
    settings.overflow = Overflow::reject_publish;
  }
  return settings;
}

std::optional<ClientError> check_type_supported(const QueueDefinition& queue, std::string_view vhost) {
  if (is_supported(queue.type)) return {};
  return precondition_failed(resource(queue.name, vhost) + " is unavailable: this version does not support its type '" +
                             std::string(queue_type_name(queue.type)) + "'; upgrade the node, or delete the queue");
}

std::optional<ClientError> check_equivalence(const QueueDefinition& existing, const QueueDefinition& wanted,
                                             std::string_view vhost, bool is_relaxed) {
  if (is_same_without_arguments(existing, wanted)) return {};
  const std::string where = resource(existing.name, vhost);
  if (existing.exclusive_owner != wanted.exclusive_owner)
    return ClientError{
        amqp::ReplyCode::resource_locked,
        "cannot obtain exclusive access to locked " + where +
            ". It could be originally declared on another connection or the exclusive property value does "
            "not match that of the original declaration."};
  if (is_relaxed && existing.type == QueueType::quorum && wanted.type == QueueType::classic)
    return compare_relaxed(where, wanted, existing);
  if (auto error = compare_flags("durable", where, effectively_durable(wanted), effectively_durable(existing)))
    return error;
  if (auto error = compare_flags("auto_delete", where, wanted.auto_delete, existing.auto_delete)) return error;
  for (const ArgumentSpec& row : queue_type_info(existing.type).arguments) {
    if (row.may_be_omitted && wanted.arguments.find(row.name) == nullptr) continue;
    if (existing.group->is_converted && std::ranges::count(kTuningArguments, row.name) != 0) continue;
    if (auto error = row.name == kQueueTypeArgument ? compare_types(where, wanted, existing)
                                                    : compare_with_queue(row.name, where, wanted, existing))
      return error;
  }
  return {};
}

Result<ConsumerArguments, ClientError> check_consumer_arguments(const QueueDefinition& queue, std::string_view vhost,
                                                                const Table& arguments) {
  const std::string where = resource(queue.name, vhost);
  ConsumerArguments meaning;
  if (const Value* value = arguments.find(kPriority)) {
    if (ArgumentError error = check_integer(*value))
      return precondition_failed(invalid(kPriority, where) + ": " + *error);
    using Priority = std::numeric_limits<std::int32_t>;
    meaning.priority = static_cast<std::int32_t>(
        std::clamp<std::int64_t>(*amqp::as_integer(*value), Priority::min(), Priority::max()));
  }
  if (const Value* value = arguments.find(kCancelOnFailover)) {
    if (ArgumentError error = check_bool(*value))
      return precondition_failed(invalid(kCancelOnFailover, where) + ": " + *error);
    meaning.cancel_on_failover = *value->get<bool>();
  }
  if (const Value* value = arguments.find(kConsumerTimeoutArgument)) {
    const std::int64_t limit_ms = amqp::as_integer(*value).value_or(-1);
    if (limit_ms < 0)
      return precondition_failed(invalid(kConsumerTimeoutArgument, where) +
                                 ": the value must be a non-negative number of milliseconds");
    meaning.ack_limit_ms = limit_ms == 0 || limit_ms > kNoAckLimit ? kNoAckLimit : static_cast<std::uint32_t>(limit_ms);
  }
  const QueueTypeInfo& type = queue_type_info(queue.type);
  for (const std::string_view name : type.not_consumer_arguments)
    if (arguments.find(name) != nullptr) return foreign(name, where, type);
  return meaning;
}

}  // namespace warren::broker
