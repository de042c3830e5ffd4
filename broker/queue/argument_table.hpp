// The x-arguments of queues, each with its check, effect and help text, and the effect of policies.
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

// The detail of an error text; none if the value is valid.
using ArgumentError = std::optional<std::string>;

// One bit for each type that clients can declare.
using QueueTypeSet = std::uint8_t;
constexpr QueueTypeSet set_of(QueueType type) { return static_cast<QueueTypeSet>(1u << static_cast<unsigned>(type)); }

// The web interface shows this beside the field for an argument, and for the policy key of the same name without "x-".
struct ArgumentHelp {
  std::string_view value;  // "integer", "text" or "boolean", or the choices with spaces between them
  std::string_view meaning;
};
inline constexpr std::string_view kNotNeeded = "Accepted for RabbitMQ's clients; Warren does not need it.";

// Everything about one argument. Declarations, redeclarations, conversions and the web interface follow from the rows.
struct ArgumentSpec {
  std::string_view name;
  // `all` is the table with the value, because some arguments require others.
  ArgumentError (*check)(const amqp::Value& value, const amqp::Table& all);
  // Requires: the check has passed.
  void (*apply)(const amqp::Value& value, QueueSettings& settings);
  ArgumentHelp help;
  QueueTypeSet accepted_by = 0;
  QueueTypeSet ignored_by = 0;  // treat it like an unknown argument; all remaining types refuse it
  bool may_be_omitted = false;  // in a redeclaration: the node can add it, and clients cannot know of that
  // For a non-negative integer that is out of range, RabbitMQ sends the error of `check` without "invalid arg ...".
  bool has_own_range_error = false;
};

inline constexpr std::string_view kQueueTypeArgument = "x-queue-type";
inline constexpr std::string_view kClassicType = "classic";
// Two features that every quorum queue of RabbitMQ 4 has. A node's settings can add them to new ones (QueueDefaults).
inline constexpr std::string_view kDefaultDeliveryLimitArgument = "x-default-delivery-limit";
inline constexpr std::string_view kQuorumPriorityArgument = "x-quorum-max-priority";

// Returns the rows of the arguments that a type accepts, in the order in which RabbitMQ checks and compares them.
// Streams have further rows of their own. The effects for quorum queues require QueueSettings::quorum. Requires, like
// the next function: clients can declare the type.
std::vector<ArgumentSpec> accepted_arguments(QueueType type);
// Returns the arguments that a type refuses, because they belong to other ones.
std::vector<std::string_view> refused_arguments(QueueType type);

// Arguments that only tune classic or quorum queues. A conversion removes them, and clients may still declare them.
inline constexpr std::string_view kTuningArguments[] = {
    "x-queue-mode",           "x-queue-version",       kMasterLocatorArgument,       "x-quorum-initial-group-size",
    "x-max-in-memory-length", "x-max-in-memory-bytes", kDefaultDeliveryLimitArgument};

// Checks the name of a queue type. Accepts types that only RabbitMQ supports, too.
ArgumentError check_queue_type_name(const amqp::Value& value);

// Accepts integers of any width.
ArgumentError check_integer(const amqp::Value& value);

ArgumentError check_bool(const amqp::Value& value);

// Adds the effect of a policy to the settings from the arguments. The smaller limit counts; for other keys an argument
// precedes the policy. Ignores unknown keys and invalid values.
void add_policy(const amqp::Table& policy, const amqp::Table& arguments, QueueSettings& settings);

// Adds the rules of quorum queues: the policy's delivery limit or else the default one, and the policy's overflow.
// Requires: add_policy() has run, if there is a policy; otherwise the table is empty.
void add_quorum_rules(const amqp::Table& policy, const amqp::Table& arguments, QueueSettings& settings);

// Decides whether the queue keeps a message whose dead letter reaches no queue. `policy`: null if there is none.
// Requires: all other settings are complete.
void add_dead_letter_rule(const amqp::Table* policy, const amqp::Table& arguments, QueueSettings& settings);

}  // namespace warren::broker
