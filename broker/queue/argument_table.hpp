// The x-arguments of classic and quorum queues, each with its check and effect, and the effect of policies.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "amqp/table.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// The detail of an error text; none if the value is valid.
using ArgumentError = std::optional<std::string>;

struct ArgumentSpec {
  std::string_view name;
  // `all` is the table with the value, because some arguments require others.
  ArgumentError (*check)(const amqp::Value& value, const amqp::Table& all);
  // Requires: the check has passed.
  void (*apply)(const amqp::Value& value, QueueSettings& settings);
};

inline constexpr std::string_view kQueueTypeArgument = "x-queue-type";
inline constexpr std::string_view kClassicType = "classic";

// In the order in which RabbitMQ checks and compares them.
std::span<const ArgumentSpec> argument_specs();

// Arguments that are valid only for quorum queues and streams.
std::span<const std::string_view> non_classic_arguments();

// The arguments that quorum queues accept and reject. The effects require QueueSettings::quorum.
std::span<const ArgumentSpec> quorum_argument_specs();
std::span<const std::string_view> non_quorum_arguments();

// Arguments that only tune classic or quorum queues. A conversion removes them, and clients may still declare them.
inline constexpr std::string_view kTuningArguments[] = {"x-queue-mode",           "x-queue-version",
                                                        kMasterLocatorArgument,   "x-quorum-initial-group-size",
                                                        "x-max-in-memory-length", "x-max-in-memory-bytes"};

// Checks the name of a queue type. Accepts types that only RabbitMQ supports, too.
ArgumentError check_queue_type_name(const amqp::Value& value);

// Accepts integers of any width.
ArgumentError check_integer(const amqp::Value& value);

ArgumentError check_bool(const amqp::Value& value);

// Adds the effect of a policy to the settings from the arguments. The smaller limit counts; for other keys an argument
// precedes the policy. Ignores unknown keys and invalid values.
void add_policy(const amqp::Table& policy, const amqp::Table& arguments, QueueSettings& settings);

// Adds the rules of quorum queues: the policy's delivery limit and overflow. Requires: add_policy() has run, if there
// is a policy; otherwise the table is empty.
void add_quorum_rules(const amqp::Table& policy, QueueSettings& settings);

// Decides whether the queue keeps a message whose dead letter reaches no queue. `policy`: null if there is none.
// Requires: all other settings are complete.
void add_dead_letter_rule(const amqp::Table* policy, const amqp::Table& arguments, QueueSettings& settings);

}  // namespace warren::broker
