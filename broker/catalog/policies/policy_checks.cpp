#include "broker/catalog/policies/policy_checks.hpp"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "base/limits.hpp"
#include "base/regex.hpp"
#include "broker/definitions/erlang_terms.hpp"
#include "broker/definitions/mirror_keys.hpp"
#include "broker/definitions/slot_map.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"
#include "broker/queue/deduplication_arguments.hpp"

namespace warren::broker {
namespace {

using amqp::Value;
using PolicyKeyError = std::optional<std::string>;

struct KeyRow {
  std::string_view key;
  bool (*valid)(const Value& value);
  std::string_view otherwise;  // error text after the value
  bool of_operators = false;   // operator policies may set it too
};

constexpr std::string_view kFederationKeys[] = {"federation-upstream", "federation-upstream-set",
                                                "federation-upstream-pattern"};

// ---- valid values ----

template <std::int64_t kLeast, std::int64_t kMost>
bool integer(const Value& value) {
  const std::optional<std::int64_t> number = amqp::as_integer(value);
  return number && *number >= kLeast && *number <= kMost;
}
constexpr auto kAnyCount = integer<0, INT64_MAX>;
constexpr auto kPositive = integer<1, INT64_MAX>;

bool text(const Value& value) { return value.text() != nullptr; }
bool name(const Value& value) { return text(value) && value.text()->size() <= limits::kShortStringBytesMax; }

bool one_of(const Value& value, std::initializer_list<std::string_view> words) {
  return text(value) && std::find(words.begin(), words.end(), *value.text()) != words.end();
}
bool queue_mode(const Value& value) { return one_of(value, {"default", "lazy"}); }
bool overflow(const Value& value) { return one_of(value, {"drop-head", "reject-publish", "reject-publish-dlx"}); }
bool strategy(const Value& value) { return one_of(value, {"at-most-once", "at-least-once"}); }
bool retry_type(const Value& value) { return one_of(value, {"all", "failed", "returned", "disabled"}); }
bool master_locator(const Value& value) { return one_of(value, {"client-local", "min-masters", "random"}); }
bool leader_locator(const Value& value) {
  return one_of(value, {"client-local", "balanced", "random", "least-leaders"});
}

// A number and a unit: years, months, days, hours, minutes or seconds.
bool max_age(const Value& value) {
  if (!text(value) || value.text()->size() < 2) return false;
  const std::string_view all = *value.text();
  return std::string_view("YMDhms").find(all.back()) != std::string_view::npos &&
         all.substr(0, all.size() - 1).find_first_not_of("0123456789") == std::string_view::npos;
}

// Like RabbitMQ, accepts keys that affect only quorum queues and streams: one policy may apply to several queue types.
constexpr KeyRow kPolicyKeys[] = {
    {kAlternateExchangeKey, name, "is not a valid alternate exchange name"},
    {"dead-letter-exchange", name, "is not a valid dead letter exchange name"},
    {"dead-letter-routing-key", name, "is not a valid dead letter routing key"},
    {"dead-letter-strategy", strategy, "is not a valid dead letter strategy"},
    {"message-ttl", integer<0, limits::kExpiryMsMax>, "is not a valid message TTL", true},
    {"expires", integer<1, limits::kExpiryMsMax>, "is not a valid queue expiry", true},
    {"max-length", kAnyCount, "is not a valid maximum length", true},
    {"max-length-bytes", kAnyCount, "is not a valid maximum length in bytes", true},
    {"max-in-memory-length", kAnyCount, "is not a valid maximum memory in messages", true},
    {"max-in-memory-bytes", kAnyCount, "is not a valid maximum memory in bytes", true},
    {"overflow", overflow, "is not a valid overflow value", true},
    {"delivery-limit", integer<INT64_MIN, INT64_MAX>, "is not a valid delivery limit", true},
    {kRetryTypeKey, retry_type, "is not a valid delayed retry type"},
    {kRetryMinKey, integer<0, limits::kExpiryMsMax>, "is not a valid minimum retry delay"},
    {kRetryMaxKey, integer<0, limits::kExpiryMsMax>, "is not a valid maximum retry delay"},
    {"queue-mode", queue_mode, "is not a valid queue mode"},
    {"queue-version", integer<1, 2>, "is not a valid queue version", true},
    {kMasterLocatorKey, master_locator, "invalid queue-master-locator value"},
    {kLeaderLocatorKey, leader_locator, "is not a valid queue leader locator value"},
    {kConsumerTimeoutKey, integer<0, limits::kExpiryMsMax>, "is not a valid consumer timeout"},
    {kPartitionsKey, integer<1, kPartitionsMax>, "is not a valid number of partitions (1 to 256)"},
    {"max-age", max_age, "is not a valid max age"},
    {"stream-max-segment-size-bytes", integer<0, 3'000'000'000>, "is not a valid segment size"},
    {"stream-filter-size-bytes", integer<16, 255>, "is not a valid filter size"},
    {"initial-cluster-size", kPositive, "is not a valid cluster size"},
    {kGroupSizeKey, kPositive, "is not a valid target group size", true},
    {kMaxDelayedKey, kAnyCount, "is not a valid maximum number of delayed messages", true},
    {kFederationKeys[0], text, "is not a valid federation upstream name"},
    {kFederationKeys[1], text, "is not a valid federation upstream set name"},
    {kFederationKeys[2], text, "is not a valid federation upstream pattern"},
};

const KeyRow* row_of(std::string_view key, PolicyKind kind) {
  const auto* found = std::ranges::find(kPolicyKeys, key, &KeyRow::key);
  if (found == std::end(kPolicyKeys)) return nullptr;
  return kind == PolicyKind::user || found->of_operators ? found : nullptr;
}

bool is_recognised(std::string_view key, PolicyKind kind) {
  if (row_of(key, kind) != nullptr) return true;
  if (std::ranges::count(kDeduplicationNames, key) != 0) return kind == PolicyKind::user;
  return kind == PolicyKind::user ? is_mirror_key(key) : is_operator_mirror_key(key);
}

PolicyKeyError check_deduplication_keys(const PolicyDefinition& policy) {
  if (const auto invalid = check_deduplication_values(policy.definition))
    return std::string(invalid->name) + ": " + invalid->reason;
  if (!asks_for_deduplication(policy.definition)) return {};
  if (policy.apply_to == ApplyTo::exchanges || policy.apply_to == ApplyTo::streams)
    return "exchanges and streams do not support deduplication; apply the policy to classic or quorum queues";
  if (policy.definition.find(kPartitionsKey) != nullptr)
    return "partitioned queues do not support deduplication: cannot specify partitions and x-message-deduplication "
           "together";
  return {};
}

// RabbitMQ reports invalid values before unknown keys.
PolicyKeyError check_definition(const PolicyDefinition& policy) {
  const amqp::Table& definition = policy.definition;
  if (definition.empty()) return "no policy provided";
  for (const auto& [key, value] : definition.entries) {
    const KeyRow* row = row_of(key, policy.kind);
    if (row != nullptr && !row->valid(value)) return erlang_term(value) + ' ' + std::string(row->otherwise);
  }
  if (PolicyKeyError error = check_mirror_keys(definition)) return error;
  if (std::ranges::count_if(kFederationKeys, [&](std::string_view key) { return definition.find(key) != nullptr; }) > 1)
    return "cannot specify federation-upstream, federation-upstream-set or federation-upstream-pattern together";
  if (definition.find(kPartitionsKey) != nullptr && definition.find("expires") != nullptr)
    return "a partitioned queue cannot expire: cannot specify partitions and expires together";
  if (const Value* retry = definition.find(kRetryTypeKey); retry != nullptr && *retry != Value("disabled")) {
    if (definition.find(kRetryMinKey) == nullptr) return "delayed-retry-type requires delayed-retry-min";
    if (definition.find(kPartitionsKey) != nullptr)
      return "delayed retries would break the per-key order of a partitioned queue";
  }
  const bool has_delay = definition.find(kRetryMinKey) != nullptr || definition.find(kRetryMaxKey) != nullptr;
  if (has_delay && definition.find(kRetryTypeKey) == nullptr)
    return "delayed-retry-min and delayed-retry-max require delayed-retry-type";
  if (PolicyKeyError error = check_deduplication_keys(policy)) return error;
  amqp::Table unknown;
  for (const auto& entry : definition.entries)
    if (!is_recognised(entry.first, policy.kind)) unknown.entries.push_back(entry);
  if (unknown.empty()) return {};
  const bool lacks_prefix = std::ranges::any_of(kDeduplicationNames, [&](std::string_view name) {
    return unknown.find(name.substr(std::string_view("x-").size())) != nullptr;
  });
  return erlang_term(unknown) + " are not recognised policy settings" +
         (lacks_prefix ? "; the keys for deduplication begin with 'x-'" : "");
}

PolicyKeyError check_fields(const PolicyDefinition& policy) {
  if (policy.name.empty() || policy.name.size() > limits::kPolicyNameBytesMax)
    return "the policy name must be 1 to " + std::to_string(limits::kPolicyNameBytesMax) + " bytes";
  if (!amqp::is_encodable(policy.definition) || amqp::encoded_size(policy.definition) > limits::kPolicyBytesMax)
    return "the policy definition can be at most " + std::to_string(limits::kPolicyBytesMax) + " bytes";
  return check_definition(policy);
}

}  // namespace

ClientError validation_failed(const std::string& reason) {
  return {amqp::ReplyCode::precondition_failed, "Validation failed\n\n" + reason};
}

std::string_view federation_key(const PolicyDefinition& policy) {
  for (const std::string_view key : kFederationKeys)
    if (policy.definition.find(key) != nullptr) return key;
  return {};
}

std::vector<std::string_view> policy_keys(PolicyKind kind) {
  std::vector<std::string_view> keys(mirror_keys().begin(), mirror_keys().end());
  for (const KeyRow& row : kPolicyKeys) keys.push_back(row.key);
  keys.insert(keys.end(), std::begin(kDeduplicationNames), std::end(kDeduplicationNames));
  std::erase_if(keys, [kind](std::string_view key) { return !is_recognised(key, kind); });
  return keys;
}

std::optional<ClientError> check_policy(const PolicyDefinition& policy) {
  if (PolicyKeyError error = check_fields(policy)) return validation_failed(*error);
  return {};
}

std::optional<ClientError> check_new_policy(const PolicyDefinition& policy) {
  if (Result<Regex, std::string> pattern = Regex::parse(policy.pattern); !pattern)
    return validation_failed("pattern should be regular expression but is invalid: " + pattern.error());
  return check_policy(policy);
}

}  // namespace warren::broker
