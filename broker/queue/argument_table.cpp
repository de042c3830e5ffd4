#include "broker/queue/argument_table.hpp"

#include <algorithm>
#include <initializer_list>

#include "base/limits.hpp"
#include "broker/definitions/deduplication_names.hpp"
#include "broker/definitions/slot_map.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::broker {
namespace {

using amqp::Table;
using amqp::Value;

constexpr std::int64_t kPriorityMax = 255;
constexpr std::string_view kStrategyArgument = "x-dead-letter-strategy";

// ---- error details, printed like RabbitMQ's Erlang terms ----

std::string quote_name(std::string text) { return '"' + text + '"'; }

std::string term(std::string_view name, std::int64_t number) {
  return '{' + std::string(name) + ',' + std::to_string(number) + '}';
}

std::string unacceptable_type(const Value& value) {
  return "{unacceptable_type," + std::string(amqp::type_name(value)) + '}';
}

bool is_one_of(const std::string& text, std::initializer_list<std::string_view> known) {
  return std::find(known.begin(), known.end(), text) != known.end();
}

// ---- checks ----

ArgumentError check_non_negative(const Value& value, const Table&) {
  if (ArgumentError error = check_integer(value)) return error;
  const std::int64_t number = *amqp::as_integer(value);
  return number < 0 ? ArgumentError(term("value_negative", number)) : ArgumentError();
}

ArgumentError check_ttl(const Value& value, const Table& all) {
  if (ArgumentError error = check_non_negative(value, all)) return error;
  const std::int64_t number = *amqp::as_integer(value);
  return number > limits::kExpiryMsMax ? ArgumentError(term("value_too_large", number)) : ArgumentError();
}

ArgumentError check_expires(const Value& value, const Table& all) {
  if (ArgumentError error = check_ttl(value, all)) return error;
  return *amqp::as_integer(value) == 0 ? ArgumentError(term("value_zero", 0)) : ArgumentError();
}

ArgumentError check_priority_levels(const Value& value, const Table& all) {
  if (ArgumentError error = check_non_negative(value, all)) return error;
  const std::int64_t number = *amqp::as_integer(value);
  return number > kPriorityMax ? ArgumentError(term("max_value_exceeded", number)) : ArgumentError();
}

ArgumentError check_text(const Value& value, const Table&) {
  return value.text() == nullptr ? ArgumentError(unacceptable_type(value)) : ArgumentError();
}

ArgumentError check_dead_letter_key(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  return all.find(kDeadLetterExchangeArgument) == nullptr ? ArgumentError("routing_key_but_no_dlx_defined")
                                                          : ArgumentError();
}

ArgumentError check_strategy(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  if (is_one_of(*value.text(), {"at-most-once", "at-least-once"})) return {};
  return "invalid_dlx_strategy";
}

ArgumentError check_overflow(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  if (is_one_of(*value.text(), {"drop-head", "reject-publish", "reject-publish-dlx"})) return {};
  return "invalid_overflow";
}

ArgumentError check_mode(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  if (is_one_of(*value.text(), {"default", "lazy"})) return {};
  return quote_name("unsupported queue mode '" + *value.text() + "'");
}

ArgumentError check_version(const Value& value, const Table& all) {
  if (ArgumentError error = check_non_negative(value, all)) return error;
  const std::int64_t number = *amqp::as_integer(value);
  if (number == 1 || number == 2) return {};
  return quote_name("unsupported queue version '" + std::to_string(number) + "'");
}

ArgumentError check_partitions(const Value& value, const Table&) {
  if (ArgumentError error = check_integer(value)) return error;
  if (partition_count(&value) != 0) return {};
  return quote_name("the number of partitions must be from 1 to " + std::to_string(kPartitionsMax));
}

ArgumentError check_single_active(const Value& value, const Table&) { return check_bool(value); }

ArgumentError check_type(const Value& value, const Table&) { return check_queue_type_name(value); }

ArgumentError check_leader_locator(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  if (is_one_of(*value.text(), {"client-local", "balanced", "random", "least-leaders"})) return {};
  return "invalid_queue_locator_arg";
}

// RabbitMQ 3.10 closes the connection on unknown names; a plain error is the intended reply.
ArgumentError check_master_locator(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  if (is_one_of(*value.text(), {"client-local", "min-masters", "random"})) return {};
  return "invalid_queue_locator_arg";
}

ArgumentError check_group_size(const Value& value, const Table& all) {
  if (ArgumentError error = check_non_negative(value, all)) return error;
  return *amqp::as_integer(value) == 0 ? ArgumentError(term("value_zero", 0)) : ArgumentError();
}

ArgumentError check_delivery_limit(const Value& value, const Table&) { return check_integer(value); }

ArgumentError check_retry_type(const Value& value, const Table& all) {
  if (ArgumentError error = check_text(value, all)) return error;
  if (*value.text() == "disabled") return {};
  if (!is_one_of(*value.text(), {"all", "failed", "returned"})) return "invalid_delayed_retry_type";
  return all.find(kRetryMinArgument) == nullptr ? ArgumentError(quote_name("x-delayed-retry-min is missing"))
                                                : ArgumentError();
}

// See deduplication_arguments.hpp and control_arguments.hpp.
ArgumentError checked_before_proposal(const Value&, const Table&) { return {}; }

// ---- effects; they require that the check has passed ----

void no_effect(const Value&, QueueSettings&) {}
// The argument decides where the queue is, which is no setting of the queue.
void applied_by_catalog(const Value&, QueueSettings&) {}
// The effect depends on the policy, so add_quorum_rules() or deduplication_of() applies it.
void applied_with_policy(const Value&, QueueSettings&) {}

void set_expires(const Value& value, QueueSettings& settings) { settings.expires_ms = amqp::as_integer(value); }
void set_ttl(const Value& value, QueueSettings& settings) { settings.message_ttl_ms = amqp::as_integer(value); }
void set_length(const Value& value, QueueSettings& settings) { settings.max_length = amqp::as_integer(value); }
void set_bytes(const Value& value, QueueSettings& settings) { settings.max_length_bytes = amqp::as_integer(value); }

void set_dead_letter_exchange(const Value& value, QueueSettings& settings) {
  settings.dead_letter = DeadLetterTarget{*value.text(), {}};
}

// Requires: the exchange was applied before. Its row precedes this one.
void set_dead_letter_key(const Value& value, QueueSettings& settings) {
  if (settings.dead_letter) settings.dead_letter->routing_key = *value.text();
}

void set_strategy(const Value& value, QueueSettings& settings) {
  settings.dead_letters_at_most_once = *value.text() == "at-most-once";
}

// 0 behaves as 1.
void set_priorities(const Value& value, QueueSettings& settings) {
  settings.max_priority = static_cast<std::uint8_t>(std::max<std::int64_t>(*amqp::as_integer(value), 1));
}

// 0 means none, as in the node's setting.
void set_quorum_priorities(const Value& value, QueueSettings& settings) {
  if (*amqp::as_integer(value) != 0) set_priorities(value, settings);
}

void read_overflow(std::string_view word, QueueSettings& settings) {
  settings.overflow = word == "reject-publish"       ? Overflow::reject_publish
                      : word == "reject-publish-dlx" ? Overflow::reject_publish_dlx
                                                     : Overflow::drop_head;
}

void set_overflow(const Value& value, QueueSettings& settings) { read_overflow(*value.text(), settings); }

void set_single_active(const Value& value, QueueSettings& settings) {
  settings.single_active_consumer = *value.get<bool>();
}

void set_delivery_limit(const Value& value, QueueSettings& settings) {
  settings.delivery_limit = *amqp::as_integer(value);
}

void set_retry_type(const Value& value, QueueSettings& settings) {
  settings.retry.after_failure = is_one_of(*value.text(), {"all", "failed"});
  settings.retry.after_return = is_one_of(*value.text(), {"all", "returned"});
}

void set_retry_min(const Value& value, QueueSettings& settings) { settings.retry.min_ms = *amqp::as_integer(value); }
void set_retry_max(const Value& value, QueueSettings& settings) { settings.retry.max_ms = *amqp::as_integer(value); }

void set_delivery_rate(const Value& value, QueueSettings& settings) {
  settings.delivery_rate = delivery_rate_in(value);
}

// ---- tables ----

constexpr QueueTypeSet kClassic = set_of(QueueType::classic);
constexpr QueueTypeSet kQuorum = set_of(QueueType::quorum);
constexpr QueueTypeSet kStream = set_of(QueueType::stream);

// In the order in which RabbitMQ checks and compares them, which decides the error if several are wrong.
constexpr ArgumentSpec kRows[] = {
    {.name = "x-expires",
     .check = check_expires,
     .apply = set_expires,
     .help = {"integer", "Deletes the queue when it has not been used for this many milliseconds."},
     .accepted_by = kClassic | kQuorum},
    {.name = "x-message-ttl",
     .check = check_ttl,
     .apply = set_ttl,
     .help = {"integer", "Messages expire after this many milliseconds in the queue."},
     .accepted_by = kClassic | kQuorum},
    {.name = kDeadLetterExchangeArgument,
     .check = check_text,
     .apply = set_dead_letter_exchange,
     .help = {"text", "The exchange that receives messages that expire, are rejected or exceed a limit."},
     .accepted_by = kClassic | kQuorum},
    {.name = "x-dead-letter-routing-key",
     .check = check_dead_letter_key,
     .apply = set_dead_letter_key,
     .help = {"text", "Replaces the routing key of dead-lettered messages."},
     .accepted_by = kClassic | kQuorum},
    {.name = kStrategyArgument,
     .check = check_strategy,
     .apply = set_strategy,
     .help = {"at-least-once at-most-once",
              "Whether a dead-lettered message is kept until its target queue confirms it."},
     .accepted_by = kClassic | kQuorum},
    {.name = "x-max-length",
     .check = check_non_negative,
     .apply = set_length,
     .help = {"integer",
              "The maximum number of ready messages. The overflow setting determines what happens at the limit."},
     .accepted_by = kClassic | kQuorum},
    {.name = "x-max-length-bytes",
     .check = check_non_negative,
     .apply = set_bytes,
     .help = {"integer", "The maximum total body size of ready messages, or the maximum size of a stream, in bytes."},
     .accepted_by = kClassic | kQuorum | kStream},
    {.name = "x-max-in-memory-length",
     .check = check_non_negative,
     .apply = no_effect,
     .help = {"integer", kNotNeeded},
     .accepted_by = kQuorum},
    {.name = "x-max-in-memory-bytes",
     .check = check_non_negative,
     .apply = no_effect,
     .help = {"integer", kNotNeeded},
     .accepted_by = kQuorum},
    {.name = "x-max-priority",
     .check = check_priority_levels,
     .apply = set_priorities,
     .help = {"integer", "The maximum message priority, up to 255."},
     .accepted_by = kClassic},
    {.name = "x-overflow",
     .check = check_overflow,
     .apply = set_overflow,
     .help = {"drop-head reject-publish reject-publish-dlx",
              "Whether a full queue drops its oldest message or nacks the new one. Quorum queues treat "
              "reject-publish-dlx as drop-head."},
     .accepted_by = kClassic | kQuorum},
    {.name = "x-queue-mode",
     .check = check_mode,
     .apply = no_effect,
     .help = {"default lazy", kNotNeeded},
     .accepted_by = kClassic},
    {.name = "x-queue-version",
     .check = check_version,
     .apply = no_effect,
     .help = {"integer", kNotNeeded},
     .accepted_by = kClassic},
    {.name = "x-single-active-consumer",
     .check = check_single_active,
     .apply = set_single_active,
     .help = {"boolean", "Delivers to one consumer at a time."},
     .accepted_by = kClassic | kQuorum},
    {.name = kQueueTypeArgument,
     .check = check_type,
     .apply = no_effect,
     .help = {"classic quorum stream", "The queue type."},
     .accepted_by = kClassic | kQuorum | kStream},
    {.name = "x-quorum-initial-group-size",
     .check = check_group_size,
     .apply = applied_by_catalog,
     .help = {"integer", "The initial number of replicas (default: 3)."},
     .accepted_by = kQuorum},
    {.name = kDeliveryLimitArgument,
     .check = check_delivery_limit,
     .apply = set_delivery_limit,
     .help = {"integer", "A message that is requeued more than this many times is dead-lettered or dropped."},
     .accepted_by = kClassic | kQuorum},
    {.name = kMasterLocatorArgument,
     .check = check_master_locator,
     .apply = no_effect,
     .help = {"client-local min-masters random", "Chooses the node that owns a new classic queue."},
     .accepted_by = kClassic},
    {.name = "x-queue-leader-locator",
     .check = check_leader_locator,
     .apply = no_effect,
     .help = {"client-local balanced", "Chooses the node that owns a new queue."},
     .accepted_by = kClassic | kQuorum | kStream},
    {.name = kRetryTypeArgument,
     .check = check_retry_type,
     .apply = set_retry_type,
     .help = {"all failed returned disabled", "Which requeued messages are delayed before they are redelivered."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kRetryMinArgument,
     .check = check_ttl,
     .apply = set_retry_min,
     .help = {"integer", "The first retry delay, in milliseconds. It is multiplied by the message's delivery count."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kRetryMaxArgument,
     .check = check_ttl,
     .apply = set_retry_max,
     .help = {"integer", "The maximum retry delay, in milliseconds."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kDeliveryRateArgument,
     .check = checked_before_proposal,
     .apply = set_delivery_rate,
     .help = {"number",
              "The maximum number of deliveries per second, to all consumers together. It may be a fraction."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kPartitionsArgument,
     .check = check_partitions,
     .apply = applied_by_catalog,
     .help = {"integer", "Splits the queue into 1 to 256 partitions. Messages with the same key stay in order."},
     .accepted_by = kClassic | kQuorum},
    {.name = kDefaultDeliveryLimitArgument,
     .check = check_non_negative,
     .apply = applied_with_policy,
     .help = {"integer", "The delivery limit that applies if neither an argument nor a policy sets one."},
     .accepted_by = kQuorum,
     .may_be_omitted = true},
    {.name = kQuorumPriorityArgument,
     .check = check_priority_levels,
     .apply = set_quorum_priorities,
     .help = {"integer", "The maximum message priority in a quorum queue, up to 255; 0 disables priorities."},
     .accepted_by = kQuorum,
     .may_be_omitted = true},
    {.name = kDeduplicationSwitch,
     .check = checked_before_proposal,
     .apply = applied_with_policy,
     .help = {"boolean",
              "Drops a publish whose key belongs to a message in the queue, or to one in the window that x-cache-ttl "
              "or x-cache-size sets."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kCacheTtl,
     .check = checked_before_proposal,
     .apply = applied_with_policy,
     .help = {"integer", "Remembers each deduplication key for this many milliseconds, even after the ack."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kCacheSize,
     .check = checked_before_proposal,
     .apply = applied_with_policy,
     .help = {"integer", "Remembers this many of the latest deduplication keys, even after the ack."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kDeduplicationHeader,
     .check = checked_before_proposal,
     .apply = applied_with_policy,
     .help = {"text", "The header that contains the deduplication key (default: x-deduplication-header)."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
    {.name = kDeduplicationProperty,
     .check = checked_before_proposal,
     .apply = applied_with_policy,
     .help = {"message-id", "Uses the message_id property as the deduplication key."},
     .accepted_by = kClassic | kQuorum,
     .ignored_by = kStream},
};

// stream/stream_type.cpp has their rows.
constexpr std::string_view kOnlyForStreams[] = {
    "x-max-age",
    "x-stream-max-segment-size-bytes",
    "x-initial-cluster-size",
    "x-stream-filter-size-bytes",
};

// ---- policies ----

using Limit = std::optional<std::int64_t> QueueSettings::*;

struct LimitRow {
  std::string_view key;
  Limit limit;
};

constexpr LimitRow kLimits[] = {
    {"message-ttl", &QueueSettings::message_ttl_ms},
    {"expires", &QueueSettings::expires_ms},
    {"max-length", &QueueSettings::max_length},
    {"max-length-bytes", &QueueSettings::max_length_bytes},
};

constexpr std::string_view kOverflow = "overflow";
constexpr std::string_view kOverflowArgument = "x-overflow";

const std::string* text(const Table& policy, std::string_view key) {
  const amqp::Value* value = policy.find(key);
  return value == nullptr ? nullptr : value->text();
}

// Each key applies by itself. A routing key or strategy without an exchange has no effect.
void add_dead_letter(const Table& policy, const Table& arguments, QueueSettings& settings) {
  const std::string* exchange = text(policy, "dead-letter-exchange");
  if (!settings.dead_letter && exchange != nullptr) settings.dead_letter = DeadLetterTarget{*exchange, {}};
  const std::string* key = text(policy, "dead-letter-routing-key");
  if (settings.dead_letter && !settings.dead_letter->routing_key && key != nullptr)
    settings.dead_letter->routing_key = *key;
  const std::string* strategy = text(policy, "dead-letter-strategy");
  if (strategy != nullptr && arguments.find(kStrategyArgument) == nullptr)
    settings.dead_letters_at_most_once = *strategy == "at-most-once";
}

}  // namespace

std::vector<ArgumentSpec> accepted_arguments(QueueType type) {
  std::vector<ArgumentSpec> accepted;
  for (const ArgumentSpec& row : kRows)
    if ((row.accepted_by & set_of(type)) != 0) accepted.push_back(row);
  return accepted;
}

std::vector<std::string_view> refused_arguments(QueueType type) {
  std::vector<std::string_view> refused;
  for (const ArgumentSpec& row : kRows)
    if (((row.accepted_by | row.ignored_by) & set_of(type)) == 0) refused.push_back(row.name);
  if (type != QueueType::stream) refused.insert(refused.end(), std::begin(kOnlyForStreams), std::end(kOnlyForStreams));
  return refused;
}

ArgumentError check_queue_type_name(const Value& value) {
  if (value.text() == nullptr) return unacceptable_type(value);
  if (queue_type_named(*value.text()) != QueueType::unknown) return {};
  return quote_name("unsupported queue type '" + *value.text() + "'");
}

ArgumentError check_integer(const Value& value) {
  if (amqp::as_integer(value)) return {};
  return quote_name("expected integer, got " + std::string(amqp::type_name(value)));
}

ArgumentError check_bool(const Value& value) {
  return value.get<bool>() == nullptr ? ArgumentError(unacceptable_type(value)) : ArgumentError();
}

void add_policy(const Table& policy, const Table& arguments, QueueSettings& settings) {
  for (const LimitRow& row : kLimits) {
    const amqp::Value* value = policy.find(row.key);
    const std::optional<std::int64_t> number = value == nullptr ? std::nullopt : amqp::as_integer(*value);
    if (!number || *number < 0) continue;
    std::optional<std::int64_t>& limit = settings.*row.limit;
    limit = limit ? std::min(*limit, *number) : *number;
  }
  add_dead_letter(policy, arguments, settings);
  const std::string* overflow = text(policy, kOverflow);
  if (overflow != nullptr && arguments.find(kOverflowArgument) == nullptr) read_overflow(*overflow, settings);
}

void add_quorum_rules(const Table& policy, const Table& arguments, QueueSettings& settings) {
  std::int64_t& limit = settings.delivery_limit;
  if (const Value* value = policy.find("delivery-limit")) {
    const std::int64_t other = amqp::as_integer(*value).value_or(-1);
    limit = limit < 0 || other < 0 ? std::max(limit, other) : std::min(limit, other);
  } else if (const Value* by_default = arguments.find(kDefaultDeliveryLimitArgument);
             by_default != nullptr && arguments.find(kDeliveryLimitArgument) == nullptr) {
    limit = amqp::as_integer(*by_default).value_or(-1);
  }
  if (const std::string* overflow = text(policy, kOverflow)) read_overflow(*overflow, settings);
}

void add_retry_keys(const Table& policy, const Table& arguments, QueueSettings& settings) {
  const auto find = [&](std::string_view key) {
    const Value* value = policy.find(key);
    return value != nullptr && arguments.find("x-" + std::string(key)) == nullptr ? value : nullptr;
  };
  if (const Value* type = find(kRetryTypeKey); type != nullptr && type->text()) set_retry_type(*type, settings);
  if (const Value* min = find(kRetryMinKey); min != nullptr && amqp::as_integer(*min)) set_retry_min(*min, settings);
  if (const Value* max = find(kRetryMaxKey); max != nullptr && amqp::as_integer(*max)) set_retry_max(*max, settings);
}

void add_dead_letter_rule(const Table* policy, const Table& arguments, QueueSettings& settings) {
  if (!settings.dead_letter) return;
  const bool names_strategy = arguments.find(kStrategyArgument) != nullptr ||
                              (policy != nullptr && policy->find("dead-letter-strategy") != nullptr);
  // Only a queue that rejects publishes can bound the messages that it keeps.
  settings.dead_letter->is_mandatory =
      names_strategy && !settings.dead_letters_at_most_once && settings.overflow == Overflow::reject_publish;
}

}  // namespace warren::broker
