#include "broker/catalog/control_commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/words.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/deduplication_arguments.hpp"
#include "broker/queue/former_arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::broker {
namespace {

// An argument that cannot be updated.
struct FixedArgument {
  std::string_view name;
  std::string_view reason;
};

constexpr std::string_view kStoredByPriority =
    "its messages are stored by priority; declare a new queue, and fill it with move_messages";

constexpr FixedArgument kFixedArguments[] = {
    {kQueueTypeArgument, "use convert_queue to change the queue type"},
    {"x-max-priority", kStoredByPriority},
    {kQuorumPriorityArgument, kStoredByPriority},
    {kPartitionsArgument, "use set_partitions to change the number of partitions"},
    {"x-single-active-consumer", "its consumers rely on it; declare a new queue, and fill it with move_messages"},
    {"x-quorum-initial-group-size", "use add_member or delete_member to change the number of replicas"},
    {"x-initial-cluster-size", "use add_replica or delete_replica to change the number of replicas"},
};

bool accepts(QueueType type, std::string_view name) {
  const std::vector<ArgumentSpec>& rows = queue_type_info(type).arguments;
  return std::ranges::find(rows, name, &ArgumentSpec::name) != rows.end();
}

std::string unknown_argument_reason(QueueType type, std::string_view name) {
  constexpr std::size_t kTyposMax = 3;
  if (accepts(QueueType::classic, name) || accepts(QueueType::quorum, name) || accepts(QueueType::stream, name))
    return fmt::format("a {} queue does not support it", queue_type_name(type));
  if (name == "durable" || name == "auto_delete" || name == "exclusive") return "it is fixed when a queue is declared";
  if (name.starts_with("ha-")) return "it is a policy key; use set_policy";
  const auto distance = [name](const ArgumentSpec& row) { return edit_distance(name, row.name); };
  const ArgumentSpec nearest = std::ranges::min(queue_type_info(type).arguments, {}, distance);
  if (distance(nearest) > kTyposMax) return "there is no such argument";
  return fmt::format("there is no such argument; did you mean '{}'?", nearest.name);
}

// Changes one argument, or returns why it cannot be changed. `value`: null removes the argument.
ArgumentError change_argument(QueueDefinition& queue, std::string_view name, const amqp::Value* value) {
  const amqp::Value* current = queue.arguments.find(name);
  const bool is_known = accepts(queue.type, name) || name == kConsumerTimeoutArgument;
  const bool names_own_type =
      name == kQueueTypeArgument && value != nullptr && *value == amqp::Value(queue_type_name(queue.type));
  if (names_own_type || ((is_known || current != nullptr) && is_same_argument(name, value, current))) return {};
  if (!is_known && (value != nullptr || current == nullptr)) return unknown_argument_reason(queue.type, name);
  if (const auto* fixed = std::ranges::find(kFixedArguments, name, &FixedArgument::name);
      fixed != std::end(kFixedArguments))
    return std::string(fixed->reason);
  if (name == kConsumerTimeoutArgument && value != nullptr && amqp::as_integer(*value).value_or(-1) < 0)
    return "the value must be a non-negative number of milliseconds";
  if (accepts(queue.type, name)) add_former_argument(queue.controls.edit().former_arguments, name, current);
  queue.arguments.erase(name);
  if (value != nullptr) queue.arguments.set(name, *value);
  return {};
}

// A declaration gets RabbitMQ's error terms. An operator gets this sentence instead, if it can say as much.
ArgumentError explain_invalid_value(const ArgumentSpec& row, const amqp::Table& arguments) {
  const amqp::Value* value = arguments.find(row.name);
  if (value == nullptr || !row.check(*value, arguments)) return {};
  const std::string shown = value->text() == nullptr ? amqp::print(*value) : fmt::format("\"{}\"", amqp::print(*value));
  if (row.help.value == "integer")
    return amqp::as_integer(*value)
               ? fmt::format("{} is out of range", shown)
               : fmt::format("the value must be an integer without quotes or a unit, but is {}", shown);
  const std::vector<std::string_view> choices = words_of(row.help.value);
  if (choices.size() > 1 && (value->text() == nullptr || std::ranges::count(choices, *value->text()) == 0))
    return fmt::format("the value must be one of {}, but is {}", fmt::join(choices, ", "), shown);
  if (value->text() == nullptr) return fmt::format("the value must be a string, but is {}", shown);
  if (row.name == kRetryTypeArgument) return fmt::format("it requires {}", kRetryMinArgument);
  if (row.name == "x-dead-letter-routing-key") return fmt::format("it requires {}", kDeadLetterExchangeArgument);
  return {};
}

ClientError queue_is_gone() { return {amqp::ReplyCode::not_found, "the queue no longer exists"}; }

}  // namespace

Result<QueueDefinition, ClientError> updated_queue(const ReplicatedCatalog& catalog, const QueueDefinition& queue,
                                                   const amqp::Table& changes) {
  const std::string& vhost = catalog.vhost(queue.vhost)->name;
  const auto refusal = [&](std::string_view name, std::string_view reason) {
    return precondition_failed(
        fmt::format("cannot change '{}' of {}: {}", name, describe_queue(queue.name, vhost), reason));
  };
  if (CheckError error = check_feature(catalog, kQueueControls)) return *std::move(error);
  if (CheckError error = check_type_supported(queue, vhost)) return *std::move(error);
  if (CheckError error = check_argument_count(changes)) return *std::move(error);
  QueueDefinition next = queue;
  for (const auto& [name, value] : changes.entries)
    if (const ArgumentError reason = change_argument(next, name, value.get<amqp::Void>() == nullptr ? &value : nullptr))
      return refusal(name, *reason);
  for (const ArgumentSpec& row : queue_type_info(queue.type).arguments)
    if (const ArgumentError reason = explain_invalid_value(row, next.arguments)) return refusal(row.name, *reason);
  if (CheckError error = check_new_queue(next, vhost)) return *std::move(error);
  if (!queue.is_partition()) return next;
  if (next.arguments.find("x-expires") != nullptr) return refusal("x-expires", "a partitioned queue cannot expire");
  if (asks_for_deduplication(next.arguments) && !asks_for_deduplication(queue.arguments))
    return refusal(kDeduplicationSwitch, "partitioned queues do not support deduplication");
  return next;
}

CheckError check_pausable(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  const std::string& vhost = catalog.vhost(queue.vhost)->name;
  if (queue.type == QueueType::stream)
    return precondition_failed(describe_queue(queue.name, vhost) + " is a stream, and streams cannot be paused");
  if (CheckError error = check_type_supported(queue, vhost)) return error;
  return check_feature(catalog, kQueueControls);
}

CheckError check_controls_supported(const ReplicatedCatalog& catalog, const QueueDefinition& wanted) {
  if (catalog.has_feature(kQueueControls) || !uses_queue_controls(wanted)) return {};
  return check_feature(catalog, kQueueControls);
}

CheckError ReplicatedCatalog::ControlCommands::execute(const UpdateQueue& command) {
  const QueueDefinition* queue = find(command.queue);
  if (queue == nullptr) return queue_is_gone();
  const Result<QueueDefinition, ClientError> next = updated_queue(catalog_, *queue, command.changes);
  if (!next) return next.error();
  if (next->arguments != queue->arguments) apply(*queue, *next);
  return {};
}

CheckError ReplicatedCatalog::ControlCommands::execute(const SetPaused& command) {
  const QueueDefinition* queue = find(command.queue);
  if (queue == nullptr) return queue_is_gone();
  if (CheckError error = check_pausable(catalog_, *queue)) return error;
  if (queue->is_paused() == (command.since_s != 0)) return {};
  QueueDefinition next = *queue;
  next.controls.edit().paused_at_s = command.since_s;
  apply(*queue, next);
  return {};
}

const QueueDefinition* ReplicatedCatalog::ControlCommands::find(QueueId id) const {
  const QueueDefinition* queue = catalog_.queue(id);
  return queue == nullptr || queue->is_hidden() ? nullptr : queue;
}

void ReplicatedCatalog::ControlCommands::apply(const QueueDefinition& queue, const QueueDefinition& next) {
  for_each_partition(catalog_, queue, [&](const QueueDefinition& one) {
    catalog_.topology_.set_arguments(*catalog_.topology_.queue(one.ref.id), next.arguments, next.controls);
    changes_.push_back(QueueUpdated{one.ref.id});
  });
}

}  // namespace warren::broker
