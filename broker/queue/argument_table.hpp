// The table of queue x-arguments, with the validation, effect and help text of each, and the effect of policies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "broker/definitions/policy.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// The result of checking an argument: the detail for the error message, or none if the value is valid.
using ArgumentError = std::optional<std::string>;

// A bit set of queue types, with one bit for each type that clients can declare.
using QueueTypeSet = std::uint8_t;
constexpr QueueTypeSet set_of(QueueType type) { return static_cast<QueueTypeSet>(1u << static_cast<unsigned>(type)); }

// The help text that the management UI shows for a queue argument, and for the policy key of the same name without
// "x-".
struct ArgumentHelp {
  // The kind of value: "integer", "number", "text" or "boolean", or else the allowed values separated by spaces.
  std::string_view value;
  std::string_view meaning;
};
inline constexpr std::string_view kNotNeeded = "Accepted for compatibility with RabbitMQ; has no effect.";

// Describes one queue argument, as a row of the argument table. The table drives declarations, redeclarations, queue
// type conversions and the management UI.
struct ArgumentSpec {
  std::string_view name;
  // Validates the value. `all` is the complete argument table, because some arguments require others.
  ArgumentError (*check)(const amqp::Value& value, const amqp::Table& all);
  // Stores the value in the settings. Requires: `check` has accepted the value.
  void (*apply)(const amqp::Value& value, QueueSettings& settings);
  ArgumentHelp help;
  QueueTypeSet accepted_by = 0;
  QueueTypeSet ignored_by = 0;  // types that ignore the argument; types in neither set refuse it
  bool may_be_omitted = false;  // a redeclaration may omit the argument, which the node may have added as a default
  // Whether the error for an out-of-range, non-negative integer omits the prefix "invalid arg ...", as in RabbitMQ.
  bool has_own_range_error = false;
};

inline constexpr std::string_view kQueueTypeArgument = "x-queue-type";
inline constexpr std::string_view kClassicType = "classic";
// These two arguments enable a default delivery limit and message priorities, which every quorum queue has in RabbitMQ
// 4. A node's settings can add them to new quorum queues (QueueDefaults).
inline constexpr std::string_view kDefaultDeliveryLimitArgument = "x-default-delivery-limit";
inline constexpr std::string_view kQuorumPriorityArgument = "x-quorum-max-priority";

// Returns the specs of the arguments that a queue type accepts, in the order in which RabbitMQ checks and compares
// them. Streams define further specs of their own. Requires: clients can declare the type.
std::vector<ArgumentSpec> accepted_arguments(QueueType type);
// Returns the arguments that a queue type refuses because they belong to other types. Requires: clients can declare the
// type.
std::vector<std::string_view> refused_arguments(QueueType type);

// Arguments that only tune classic or quorum queues. Converting a queue to another type removes them, but clients may
// still pass them when they redeclare the converted queue.
inline constexpr std::string_view kTuningArguments[] = {
    "x-queue-mode",           "x-queue-version",       kMasterLocatorArgument,       "x-quorum-initial-group-size",
    "x-max-in-memory-length", "x-max-in-memory-bytes", kDefaultDeliveryLimitArgument};

// Checks the name of a queue type. Accepts types that only RabbitMQ supports, too.
ArgumentError check_queue_type_name(const amqp::Value& value);

// Checks that the value is an integer, of any width.
ArgumentError check_integer(const amqp::Value& value);

ArgumentError check_bool(const amqp::Value& value);

// Applies a policy on top of the settings derived from the queue's arguments. If both set a limit, the smaller one
// wins; for other keys, the argument takes precedence. Ignores unknown keys and invalid values.
void add_policy(const amqp::Table& policy, const amqp::Table& arguments, QueueSettings& settings);

// Applies the policy settings that are specific to quorum queues: the delivery limit (or else the default limit) and
// the overflow behavior. Requires: add_policy() has run, or there is no policy and `policy` is empty.
void add_quorum_rules(const amqp::Table& policy, const amqp::Table& arguments, QueueSettings& settings);

// Applies the policy's retry delay keys to `settings`, except where the queue sets the corresponding argument.
void add_retry_keys(const amqp::Table& policy, const amqp::Table& arguments, QueueSettings& settings);

// Decides whether the queue keeps a message whose dead letter reaches no queue. `policy`: null if there is none.
// Requires: all other settings are complete.
void add_dead_letter_rule(const amqp::Table* policy, const amqp::Table& arguments, QueueSettings& settings);

}  // namespace warren::broker
