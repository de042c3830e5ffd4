#include <algorithm>
#include <limits>

#include "base/limits.hpp"
#include "base/password.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/session/checks/placement.hpp"
#include "broker/session/mechanisms.hpp"
#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

constexpr std::uint32_t kMost = std::numeric_limits<std::uint32_t>::max();
constexpr std::string_view kOrInfinity = ", or 'infinity'";

// ---- authentication, and the first user ----

// In a numbered list, the value names the user.
bool parse_loopback_user(const SettingValue& value, Settings& settings) {
  std::set<std::string>& users = settings.session.logins.loopback_users;
  const bool is_numbered = value.item.find_first_not_of("0123456789") == value.item.npos;
  if (!is_numbered && !is_one_of(value, {"true", "false"})) return false;
  if (value.first) users.clear();
  if (value.text != "false") users.emplace(value.text == "true" ? value.item : value.text);
  return !value.text.empty();
}

bool parse_mechanism(const SettingValue& value, Settings& settings) {
  if (value.first) settings.session.auth_mechanisms.clear();
  if (value.text == "ANONYMOUS") {
    settings.notices.emplace_back(
        "the authentication mechanism ANONYMOUS has no effect: Warren does not support anonymous logins");
    return true;
  }
  settings.session.auth_mechanisms.emplace_back(value.text);
  return is_one_of(value, {"PLAIN", "AMQPLAIN", "EXTERNAL", broker::session::kChallengeMechanism});
}

bool parse_user_tag(const SettingValue& value, Settings& settings) {
  std::vector<std::string>& tags = settings.first_user.tags;
  if (value.first) tags.clear();
  if (value.text == "true") tags.emplace_back(value.item);
  return is_one_of(value, {"true", "false"});
}

bool parse_password_hashing(const SettingValue& value, Settings& settings) {
  settings.has_slow_password_hashes = value.text == kPasswordPbkdf2;
  if (value.text != kPasswordSha512 && value.text != kPasswordMd5)
    return is_one_of(value, {kPasswordSha256, kPasswordPbkdf2});
  settings.notices.emplace_back("password_hashing_module has no effect: new passwords are stored as SHA-256 hashes");
  return true;
}

constexpr SettingRow kAccountRows[] = {
    {"auth_mechanisms.N", "PLAIN, AMQPLAIN, EXTERNAL or RABBIT-CR-DEMO",
     "SASL authentication mechanism offered to clients (default: PLAIN, AMQPLAIN)", parse_mechanism},
    {"loopback_users.NAME", "true or false", "allows this user to connect from localhost only (default: guest = true)",
     parse_loopback_user},
    {"loopback_users", "none", "allows every user to connect from any host",
     [](V v, S s) {
       s.session.logins.loopback_users.clear();
       return v.text == "none";
     }},
    {"shard_poll_time", "microseconds",
     "how long a busy shard (worker thread) polls for work before it sleeps; 0 saves CPU time (default: 60)",
     [](V v, S s) { return parse_number(v, 0, 1000, s.poll_time_us, "microseconds"); }},
    {"shard_affinity", "true or false",
     "moves a connection to the shard (worker thread) of the first queue that it uses (default: true)",
     [](V v, S s) { return parse_flag(v, s.has_shard_affinity); }},
    {"default_vhost", "string", "virtual host created in a new cluster (default: /)",
     [](V v, S s) { return parse_text(v, s.first_user.vhost); }},
    {"default_user", "string", "user created in a new cluster (default: guest)",
     [](V v, S s) { return parse_text(v, s.first_user.name); }},
    {"default_pass", "string", "password of the default user (default: guest)",
     [](V v, S s) { return parse_text(v, s.first_user.password); }},
    {"default_user_tags.TAG", "true or false", "gives the default user this tag (default: administrator = true)",
     parse_user_tag},
    {"default_permissions.configure", "regular expression", "configure permission of the default user (default: .*)",
     [](V v, S s) { return parse_pattern(v, s.first_user.configure); }},
    {"default_permissions.write", "regular expression", "write permission of the default user (default: .*)",
     [](V v, S s) { return parse_pattern(v, s.first_user.write); }},
    {"default_permissions.read", "regular expression", "read permission of the default user (default: .*)",
     [](V v, S s) { return parse_pattern(v, s.first_user.read); }},
    ignored("anonymous_login_user", "Warren does not support anonymous logins"),
    ignored("anonymous_login_pass", "Warren does not support anonymous logins"),
    {"password_hashing_module", "rabbit_password_hashing_sha256 or warren_password_hashing_pbkdf2_sha256",
     "hash function for new passwords; PBKDF2 is deliberately slow, and RabbitMQ cannot import its hashes (default: "
     "rabbit_password_hashing_sha256)",
     parse_password_hashing},
    {"passive_declare_needs_permission", "true or false",
     "a passive declare requires at least one permission on the queue or exchange; false behaves like RabbitMQ 3.13 "
     "(default: true)",
     [](V v, S s) { return parse_flag(v, s.session.passive_declare_needs_permission); }},
    rejected("config_entry_decoder.*", "Warren cannot decrypt values"),
};

// ---- limits and timeouts ----

bool parse_frame_max(const SettingValue& value, Settings& settings) {
  std::uint64_t bytes = 0;
  const bool is_unlimited = parse_bytes(value.text, bytes, 0, 0);
  if (!is_unlimited && !parse_bytes(value, bytes, limits::kFrameBytesMin, kMost))
    return value.add_to_expected(", or 0 for no limit");
  settings.session.frame_max = static_cast<std::uint32_t>(bytes);
  return true;
}

bool parse_channel_max(const SettingValue& value, Settings& settings) {
  return parse_number<std::uint16_t>(value, 0, 65535, settings.session.channel_max);
}

bool parse_default_type(const SettingValue& value, Settings& settings) {
  settings.session.queue_defaults.type = broker::default_type_of({.default_queue_type = std::string(value.text)});
  return !value.text.empty() && broker::is_supported(settings.session.queue_defaults.type);
}

bool parse_quorum_members(const SettingValue& value, Settings& settings) {
  return parse_number<std::uint8_t>(value, 1, 255, settings.session.queue_defaults.quorum_members);
}

bool parse_locator(const SettingValue& value, Settings& settings) {
  const std::string_view locator = broker::session::locator_named(value.text);
  settings.session.queue_master_locator = locator;
  return broker::session::is_locator(locator);
}

bool parse_limit(const ValueText& value, std::optional<std::uint32_t>& out) {
  if (value.text == "infinity") {
    out.reset();
    return true;
  }
  return parse_number(value, 0u, kMost, out.emplace()) || value.add_to_expected(kOrInfinity);
}

// RabbitMQ has two limits of connections, and the lower one counts.
bool parse_connection_max(const SettingValue& value, Settings& settings) {
  std::optional<std::uint32_t> limit;
  std::optional<std::uint32_t>& lowest = settings.session.connection_max;
  if (!parse_limit(value, limit)) return false;
  if (limit) lowest = std::min(*limit, lowest.value_or(*limit));
  return true;
}

bool parse_arrival_header(const ValueText& value, broker::session::ArrivalHeaders::Mode& out) {
  using Mode = broker::session::ArrivalHeaders::Mode;
  out = value.text == "true" ? Mode::overwrite : Mode::unless_present;
  return is_one_of(value, {"true", "false"});
}

constexpr SettingRow kSessionRows[] = {
    {"frame_max", "bytes, at least 4096", "maximum frame size; 0 means no limit (default: 131072)", parse_frame_max},
    {"channel_max", "integer", "maximum number of channels per connection; 0 means no limit (default: 2047)",
     parse_channel_max},
    {"max_channels_per_connection", "integer", {}, parse_channel_max},
    {"heartbeat", "seconds", "heartbeat timeout proposed to clients; 0 disables heartbeats (default: 60)",
     [](V v, S s) { return parse_number<std::uint16_t>(v, 0, 65535, s.session.heartbeat_s, "seconds"); }},
    {"handshake_timeout", "milliseconds or 'infinity'",
     "time allowed for a client to complete the AMQP handshake (default: 10000)",
     [](V v, S s) { return parse_timeout(v, "infinity", kForever_ms, s.session.handshake_timeout_ms); }},
    {"max_message_size", "bytes, at most 536870912", "maximum size of a message body (default: 134217728)",
     [](V v, S s) {
       return parse_number<std::uint64_t>(v, 1, limits::kBodyBytesCeiling, s.session.max_message_size, "bytes");
     }},
    {"consumer_timeout", "milliseconds or 'undefined'",
     "time allowed for a consumer to acknowledge a delivery (default: 1800000)",
     [](V v, S s) { return parse_timeout(v, "undefined", 0, s.session.consumer_timeout_ms); }},
    {"consumer_max_per_channel", "integer or 'infinity'", "maximum number of consumers per channel (default: infinity)",
     [](V v, S s) {
       if (v.text == "infinity") {
         s.session.consumer_max_per_channel = 0;
         return true;
       }
       return parse_number(v, 1u, kMost, s.session.consumer_max_per_channel) || v.add_to_expected(kOrInfinity);
     }},
    {"default_consumer_prefetch", "integer",
     "prefetch count for consumers whose channel has not sent basic.qos; 0 means no limit (default: 0)",
     [](V v, S s) { return parse_number<std::uint16_t>(v, 0, 65535, s.session.default_consumer_prefetch); }},
    {"queue_master_locator", "client-local, min-masters or random",
     "how the owner of a new queue is chosen, unless an argument or policy specifies it (default: client-local)",
     parse_locator},
    {"queue_leader_locator", "client-local or balanced", {}, parse_locator},
    {"default_queue_type", "classic, quorum or stream",
     "type of a durable queue if neither its arguments nor its vhost specify one (default: classic)",
     parse_default_type},
    {"quorum_queue.initial_cluster_size", "integer", "number of replicas of a new quorum queue (default: 3)",
     parse_quorum_members},
    {"quorum_cluster_size", "integer", {}, parse_quorum_members},
    {"quorum_queue.default_delivery_limit", "integer or 'infinity'",
     "delivery limit of new quorum queues that do not set one; RabbitMQ 4 uses 20 (default: infinity)",
     [](V v, S s) { return parse_limit(v, s.session.queue_defaults.quorum_delivery_limit); }},
    {"quorum_queue.max_priority", "integer, at most 255",
     "highest message priority in new quorum queues; 0 disables priorities (default: 0)",
     [](V v, S s) { return parse_number<std::uint8_t>(v, 0, 255, s.session.queue_defaults.quorum_max_priority); }},
    {"quorum_queue.property_equivalence.relaxed_checks_on_redeclaration", "true or false",
     "allows clients to redeclare an existing quorum queue as a classic queue (default: false)",
     [](V v, S s) { return parse_flag(v, s.session.queue_defaults.relaxes_redeclaration); }},
    {"message_interceptors.incoming.set_header_timestamp.overwrite", "true or false",
     "if set, stores each message's arrival time in its timestamp property and timestamp_in_ms header; false keeps "
     "values set by the publisher (default: not set)",
     [](V v, S s) { return parse_arrival_header(v, s.session.arrival_headers.timestamp); }},
    {"message_interceptors.incoming.set_header_routing_node.overwrite", "true or false",
     "if set, stores the name of the receiving node in each message's x-routed-by header; false keeps a value set by "
     "the publisher (default: not set)",
     [](V v, S s) { return parse_arrival_header(v, s.session.arrival_headers.routing_node); }},
    ignored("initial_frame_max", "frames during the handshake are limited to 4096 bytes, plus 64 KiB for a token"),
    ignored("channel_operation_timeout", "channels do not wait for other processes"),
    {"connection_max", "integer or 'infinity'", "maximum number of client connections to this node (default: infinity)",
     parse_connection_max},
    {"max_connections", "integer or 'infinity'", {}, parse_connection_max},
    {"ranch_connection_max", "integer or 'infinity'", {}, parse_connection_max},
    {"channel_max_per_node", "integer or 'infinity'",
     "maximum number of client channels on this node (default: infinity)",
     [](V v, S s) { return parse_limit(v, s.session.channel_max_per_node); }},
    {"vhost_max", "integer or 'infinity'", "maximum number of virtual hosts in the cluster (default: infinity)",
     [](V v, S s) { return parse_limit(v, s.definition_limits.vhosts); }},
    {"vhost_definitions_max", "bytes (at least 1, unit optional) or 'infinity'",
     "memory limit for the definitions of each virtual host (default: half of the memory watermark, divided by the "
     "number of shards plus one)",
     [](V v, S s) {
       std::uint64_t& bytes = s.definition_limits.vhost_bytes.emplace(INT64_MAX);
       return v.text == "infinity" || parse_bytes(v, bytes, 1) || v.add_to_expected(kOrInfinity);
     }},
    {"cluster_queue_limit", "integer or 'infinity'", "maximum number of queues in the cluster (default: infinity)",
     [](V v, S s) { return parse_limit(v, s.definition_limits.queues); }},
    {"cluster_exchange_limit", "integer or 'infinity'",
     "maximum number of exchanges in the cluster, including the predeclared ones (default: infinity)",
     [](V v, S s) { return parse_limit(v, s.definition_limits.exchanges); }},
    {"runtime_parameters.limits.NAME",
     "infinity (Warren does not limit the number of runtime parameters)",
     {},
     is_infinity},
    ignored("session_max_per_connection", "Warren does not support AMQP 1.0"),
    ignored("link_max_per_session", "Warren does not support AMQP 1.0"),
};

}  // namespace

std::span<const SettingRow> accounts() { return kAccountRows; }
std::span<const SettingRow> sessions() { return kSessionRows; }

}  // namespace warren::server::rows
