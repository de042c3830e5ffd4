#include <algorithm>
#include <limits>

#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool parse_validator(V value, S settings) {
  using Kind = manage::PasswordRule::Kind;
  constexpr std::pair<std::string_view, Kind> kValidators[] = {
      {"rabbit_credential_validator_min_password_length", Kind::min_length},
      {"rabbit_credential_validator_password_regexp", Kind::pattern},
      {"rabbit_credential_validator_accept_everything", Kind::none}};
  return parse_choice(value, kValidators, settings.admin_rules.passwords.kind);
}

// ---- new vhosts ----

manage::VhostDefaults::Limits& default_limits(V value, S settings) {
  return settings.admin_rules.new_vhosts.limits[std::string(value.item)];
}

// A negative number means no limit.
bool parse_vhost_limit(V value, std::optional<std::uint32_t>& limit) {
  std::int64_t number = 0;
  if (!parse_number<std::int64_t>(value, -1, std::numeric_limits<std::uint32_t>::max(), number)) return false;
  limit = number < 0 ? std::nullopt : std::optional(static_cast<std::uint32_t>(number));
  return true;
}

manage::VhostDefaults::Policy& default_policy(V value, S settings) {
  const std::string name(value.item);
  const broker::PolicyDefinition empty{
      .vhost = {}, .kind = broker::PolicyKind::operators, .name = name, .pattern = ".*", .definition = {}};
  return settings.admin_rules.new_vhosts.policies.try_emplace(name, std::string(), empty).first->second;
}

// The whole policy is checked when all settings are read.
bool set_policy_key(std::string_view key, V value, S settings) {
  std::int64_t number = 0;
  const bool is_number = parse_number<std::int64_t>(value.text, INT64_MIN, INT64_MAX, number);
  amqp::Table& definition = default_policy(value, settings).policy.definition;
  definition.set(key, is_number ? amqp::Value(number) : amqp::Value(value.text));
  definition.sort_and_dedupe();
  return is_not_empty(value);
}

bool set_policy_number(std::string_view key, std::uint64_t number, V value, S settings) {
  amqp::Table& definition = default_policy(value, settings).policy.definition;
  definition.set(key, static_cast<std::int64_t>(number));
  definition.sort_and_dedupe();
  return number <= INT64_MAX;
}

bool set_policy_bytes(std::string_view key, V value, S settings) {
  std::uint64_t bytes = 0;
  return parse_bytes(value, bytes) && set_policy_number(key, bytes, value, settings);
}

// Milliseconds, or a sum such as 1h30m.
bool set_policy_duration(std::string_view key, V value, S settings) {
  constexpr std::pair<std::string_view, std::uint64_t> kUnits[] = {
      {"", 1}, {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}, {"w", 604'800'000}};
  constexpr std::string_view kDigits = "0123456789";
  constexpr std::uint64_t kNumberMax = 10'000'000'000;
  std::uint64_t total_ms = 0;
  for (std::string_view rest = value.text; !rest.empty();) {
    const std::string_view digits = rest.substr(0, rest.find_first_not_of(kDigits));
    rest.remove_prefix(digits.size());
    const std::string_view name = rest.substr(0, rest.find_first_of(kDigits));
    rest.remove_prefix(name.size());
    const auto* unit = std::ranges::find(kUnits, name, &std::pair<std::string_view, std::uint64_t>::first);
    std::uint64_t number = 0;
    if (unit == std::end(kUnits) || !parse_number<std::uint64_t>(digits, 0, kNumberMax, number)) return false;
    if ((total_ms += number * unit->second) > INT64_MAX) return false;
  }
  return !value.text.empty() && set_policy_number(key, total_ms, value, settings);
}

constexpr std::string_view kNumber = "integer";
constexpr std::string_view kPolicyBytes = "bytes, such as 1GB";
constexpr std::string_view kPolicyDuration = "milliseconds, or a duration such as 1h30m";

constexpr SettingRow kAdminRows[] = {
    {"credential_validator.validation_backend",
     "rabbit_credential_validator_min_password_length, rabbit_credential_validator_password_regexp or "
     "rabbit_credential_validator_accept_everything",
     "rule that new passwords must satisfy (default: none)", parse_validator},
    {"credential_validator.min_length", "integer",
     "minimum password length in bytes, for the min_password_length validator (default: 5)",
     [](V v, S s) { return parse_number<std::size_t>(v, 0, 4096, s.admin_rules.passwords.min_length); }},
    {"credential_validator.regexp", "regular expression",
     "pattern that new passwords must match, for the password_regexp validator",
     [](V v, S s) { return parse_pattern(v, s.admin_rules.passwords.pattern); }},
    {"default_limits.vhosts.NAME.pattern", "regular expression",
     "new vhosts whose names match get these limits (default: all)",
     [](V v, S s) { return parse_pattern(v, default_limits(v, s).vhost_pattern); }},
    {"default_limits.vhosts.NAME.max_connections", "integer",
     "connection limit for each matching new vhost (default: no limit)",
     [](V v, S s) { return parse_vhost_limit(v, default_limits(v, s).limits.connections); }},
    {"default_limits.vhosts.NAME.max_queues", "integer", "queue limit for each matching new vhost (default: no limit)",
     [](V v, S s) { return parse_vhost_limit(v, default_limits(v, s).limits.queues); }},
    {"default_policies.operator.NAME.vhost_pattern", "regular expression",
     "new vhosts whose names match get this operator policy (default: all)",
     [](V v, S s) { return parse_pattern(v, default_policy(v, s).vhost_pattern); }},
    {"default_policies.operator.NAME.queue_pattern", "regular expression",
     "queue names that the operator policy matches (default: .*)",
     [](V v, S s) { return parse_pattern(v, default_policy(v, s).policy.pattern); }},
    {"default_policies.operator.NAME.apply_to", "all, queues, classic_queues, quorum_queues or streams",
     "queue types that the operator policy applies to (default: all)",
     [](V v, S s) { return broker::parse_apply_to(v.text, default_policy(v, s).policy.apply_to); }},
    {"default_policies.operator.NAME.max_length", kNumber,
     "max-length of the operator policy; set other keys in the same way: max_length_bytes, message_ttl, expires, "
     "delivery_limit, classic_queues.ha_mode, ...",
     [](V v, S s) { return set_policy_key("max-length", v, s); }},
    {"default_policies.operator.NAME.max_length_bytes",
     kPolicyBytes,
     {},
     [](V v, S s) { return set_policy_bytes("max-length-bytes", v, s); }},
    {"default_policies.operator.NAME.message_ttl",
     kPolicyDuration,
     {},
     [](V v, S s) { return set_policy_duration("message-ttl", v, s); }},
    {"default_policies.operator.NAME.expires",
     kPolicyDuration,
     {},
     [](V v, S s) { return set_policy_duration("expires", v, s); }},
    {"default_policies.operator.NAME.delivery_limit",
     kNumber,
     {},
     [](V v, S s) { return set_policy_key("delivery-limit", v, s); }},
    {"default_policies.operator.NAME.max_in_memory_length",
     kNumber,
     {},
     [](V v, S s) { return set_policy_key("max-in-memory-length", v, s); }},
    {"default_policies.operator.NAME.max_in_memory_bytes",
     kPolicyBytes,
     {},
     [](V v, S s) { return set_policy_bytes("max-in-memory-bytes", v, s); }},
    {"default_policies.operator.NAME.target_group_size",
     kNumber,
     {},
     [](V v, S s) { return set_policy_key("target-group-size", v, s); }},
    {"default_policies.operator.NAME.max_delayed_messages",
     kNumber,
     {},
     [](V v, S s) { return set_policy_key("max-delayed-messages", v, s); }},
    {"default_policies.operator.NAME.classic_queues.queue_version",
     kNumber,
     {},
     [](V v, S s) { return set_policy_key("queue-version", v, s); }},
    {"default_policies.operator.NAME.classic_queues.ha_params",
     kNumber,
     {},
     [](V v, S s) { return set_policy_key("ha-params", v, s); }},
    {"default_policies.operator.NAME.classic_queues.ha_mode",
     "all or exactly",
     {},
     [](V v, S s) { return set_policy_key("ha-mode", v, s); }},
    {"default_policies.operator.NAME.classic_queues.ha_sync_mode",
     "manual or automatic",
     {},
     [](V v, S s) { return set_policy_key("ha-sync-mode", v, s); }},
    rejected("default_users.*", "Warren does not create users for new vhosts; use load_definitions"),
    {"management.restrictions.operator_policy_changes.disabled", "true or false",
     "forbids changing operator policies through the HTTP API (default: false)",
     [](V v, S s) { return parse_flag(v, s.admin_rules.locks_operator_policies); }},
    {"management.restrictions.quorum_queue_replica_operations.disabled", "true or false",
     "forbids adding and removing queue replicas through the HTTP API (default: false)",
     [](V v, S s) { return parse_flag(v, s.admin_rules.locks_members); }},
};

}  // namespace

std::span<const SettingRow> admin_rules() { return kAdminRows; }

}  // namespace warren::server::rows
