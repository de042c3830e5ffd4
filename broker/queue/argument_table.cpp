#include "broker/queue/argument_table.hpp"

#include <algorithm>
#include <initializer_list>

#include "base/limits.hpp"
#include "broker/definitions/slot_map.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::broker {
namespace {

using amqp::Table;
using amqp::Value;

constexpr std::int64_t kPriorityMax = 255;
constexpr std::string_view kStrategyArgument = "x-dead-letter-strategy";
constexpr std::string_view kRetryMinArgument = "x-delayed-retry-min";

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
  return quote_name("a queue has 1 to " + std::to_string(kPartitionsMax) + " partitions");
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
  if (all.find(kPartitionsArgument) != nullptr) return quote_name("a partitioned queue keeps the order of its keys");
  return all.find(kRetryMinArgument) == nullptr ? ArgumentError(quote_name("x-delayed-retry-min is missing"))
                                                : ArgumentError();
}

// ---- effects; they require that the check has passed ----

void no_effect(const Value&, QueueSettings&) {}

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
  settings.quorum->delivery_limit = *amqp::as_integer(value);
}

void set_retry_type(const Value& value, QueueSettings& settings) {
  settings.quorum->retry.after_failure = is_one_of(*value.text(), {"all", "failed"});
  settings.quorum->retry.after_return = is_one_of(*value.text(), {"all", "returned"});
}

void set_retry_min(const Value& value, QueueSettings& settings) {
  settings.quorum->retry.min_ms = *amqp::as_integer(value);
}
void set_retry_max(const Value& value, QueueSettings& settings) {
  settings.quorum->retry.max_ms = *amqp::as_integer(value);
}

// ---- tables ----

// Arguments of classic queues.
constexpr ArgumentSpec kRows[] = {
    {"x-expires", check_expires, set_expires},
    {"x-message-ttl", check_ttl, set_ttl},
    {kDeadLetterExchangeArgument, check_text, set_dead_letter_exchange},
    {"x-dead-letter-routing-key", check_dead_letter_key, set_dead_letter_key},
    {kStrategyArgument, check_strategy, set_strategy},
    {"x-max-length", check_non_negative, set_length},
    {"x-max-length-bytes", check_non_negative, set_bytes},
    {"x-max-priority", check_priority_levels, set_priorities},
    {"x-overflow", check_overflow, set_overflow},
    {"x-queue-mode", check_mode, no_effect},
    {"x-queue-version", check_version, no_effect},
    {"x-single-active-consumer", check_single_active, set_single_active},
    {kQueueTypeArgument, check_type, no_effect},
    {kMasterLocatorArgument, check_master_locator, no_effect},
    {"x-queue-leader-locator", check_leader_locator, no_effect},
    {kPartitionsArgument, check_partitions, no_effect},  // the catalog applies it
};

// Arguments that are valid only for quorum queues and streams.
constexpr std::string_view kForeign[] = {
    "x-max-in-memory-length",
    "x-max-in-memory-bytes",
    "x-quorum-initial-group-size",
    "x-delivery-limit",
    "x-delayed-retry-type",
    "x-max-age",
    "x-stream-max-segment-size-bytes",
    "x-initial-cluster-size",
    "x-stream-filter-size-bytes",
};

constexpr ArgumentSpec kQuorumRows[] = {
    {"x-expires", check_expires, set_expires},
    {"x-message-ttl", check_ttl, set_ttl},
    {kDeadLetterExchangeArgument, check_text, set_dead_letter_exchange},
    {"x-dead-letter-routing-key", check_dead_letter_key, set_dead_letter_key},
    {kStrategyArgument, check_strategy, set_strategy},
    {"x-max-length", check_non_negative, set_length},
    {"x-max-length-bytes", check_non_negative, set_bytes},
    {"x-max-in-memory-length", check_non_negative, no_effect},
    {"x-max-in-memory-bytes", check_non_negative, no_effect},
    {"x-overflow", check_overflow, set_overflow},
    {"x-single-active-consumer", check_single_active, set_single_active},
    {kQueueTypeArgument, check_type, no_effect},
    {"x-quorum-initial-group-size", check_group_size, no_effect},  // the catalog applies it
    {"x-delivery-limit", check_delivery_limit, set_delivery_limit},
    {"x-queue-leader-locator", check_leader_locator, no_effect},
    {"x-delayed-retry-type", check_retry_type, set_retry_type},
    {kRetryMinArgument, check_ttl, set_retry_min},
    {"x-delayed-retry-max", check_ttl, set_retry_max},
    {kPartitionsArgument, check_partitions, no_effect},
};

constexpr std::string_view kForeignToQuorum[] = {
    "x-max-priority",
    "x-queue-mode",
    "x-queue-version",
    kMasterLocatorArgument,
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

std::span<const ArgumentSpec> argument_specs() { return kRows; }

std::span<const std::string_view> non_classic_arguments() { return kForeign; }

std::span<const ArgumentSpec> quorum_argument_specs() { return kQuorumRows; }

std::span<const std::string_view> non_quorum_arguments() { return kForeignToQuorum; }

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

void add_quorum_rules(const Table& policy, QueueSettings& settings) {
  if (const Value* value = policy.find("delivery-limit")) {
    const std::int64_t other = amqp::as_integer(*value).value_or(-1);
    std::int64_t& limit = settings.quorum->delivery_limit;
    limit = limit < 0 || other < 0 ? std::max(limit, other) : std::min(limit, other);
  }
  if (const std::string* overflow = text(policy, kOverflow)) read_overflow(*overflow, settings);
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
