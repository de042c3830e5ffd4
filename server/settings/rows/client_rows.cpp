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

// ---- authentication, and the first user ----

// A value other than true and false names the user.
bool parse_loopback_user(const SettingValue& value, Settings& settings) {
  std::set<std::string>& users = settings.session.logins.loopback_users;
  if (value.first) users.clear();
  if (value.text != "false") users.emplace(value.text == "true" ? value.item : value.text);
  return !value.text.empty();
}

bool parse_mechanism(const SettingValue& value, Settings& settings) {
  if (value.first) settings.session.auth_mechanisms.clear();
  if (value.text == "ANONYMOUS") {
    settings.notices.emplace_back("the authentication mechanism ANONYMOUS has no effect: every client needs a user");
    return true;
  }
  settings.session.auth_mechanisms.emplace_back(value.text);
  return value.text == "PLAIN" || value.text == "AMQPLAIN" || value.text == "EXTERNAL" ||
         value.text == broker::session::kChallengeMechanism;
}

bool parse_user_tag(const SettingValue& value, Settings& settings) {
  std::vector<std::string>& tags = settings.first_user.tags;
  if (value.first) tags.clear();
  if (value.text == "true") tags.emplace_back(value.item);
  return value.text == "true" || value.text == "false";
}

bool parse_password_hashing(const SettingValue& value, Settings& settings) {
  settings.has_slow_password_hashes = value.text == kPasswordPbkdf2;
  if (value.text != kPasswordSha512 && value.text != kPasswordMd5)
    return settings.has_slow_password_hashes || value.text == kPasswordSha256;
  settings.notices.emplace_back("password_hashing_module has no effect: new passwords are stored as SHA-256 hashes");
  return true;
}

constexpr SettingRow kAccountRows[] = {
    {"auth_mechanisms.N", "PLAIN, AMQPLAIN, EXTERNAL or RABBIT-CR-DEMO", "allowed SASL mechanism (PLAIN, AMQPLAIN)",
     parse_mechanism},
    {"loopback_users.NAME", "true or false", "this user may connect from the node's host only (guest = true)",
     parse_loopback_user},
    {"loopback_users", "none", "every user may connect from any host",
     [](V v, S s) {
       s.session.logins.loopback_users.clear();
       return v.text == "none";
     }},
    {"shard_poll_time", "microseconds", "for which a busy shard polls before it sleeps; 0 saves processor time (60)",
     [](V v, S s) { return parse_number(v.text, 0, 1000, s.poll_time_us); }},
    {"shard_affinity", "true or false", "a connection moves to the shard of the first queue that it uses (true)",
     [](V v, S s) { return parse_flag(v.text, s.has_shard_affinity); }},
    {"default_vhost", "string", "the vhost of a new cluster (/)",
     [](V v, S s) { return parse_text(v.text, s.first_user.vhost); }},
    {"default_user", "string", "the user of a new cluster (guest)",
     [](V v, S s) { return parse_text(v.text, s.first_user.name); }},
    {"default_pass", "string", "password of this user (guest)",
     [](V v, S s) { return parse_text(v.text, s.first_user.password); }},
    {"default_user_tags.TAG", "true or false", "whether this user has the tag (administrator = true)", parse_user_tag},
    {"default_permissions.configure", "regular expression", "what this user may declare and delete (.*)",
     [](V v, S s) { return parse_pattern(v.text, s.first_user.configure); }},
    {"default_permissions.write", "regular expression", "where this user may publish (.*)",
     [](V v, S s) { return parse_pattern(v.text, s.first_user.write); }},
    {"default_permissions.read", "regular expression", "what this user may consume (.*)",
     [](V v, S s) { return parse_pattern(v.text, s.first_user.read); }},
    ignored("anonymous_login_user", "every client needs a user"),
    ignored("anonymous_login_pass", "every client needs a user"),
    {"password_hashing_module", "rabbit_password_hashing_sha256 or warren_password_hashing_pbkdf2_sha256",
     "hash of new passwords; the second is slow, and RabbitMQ cannot import it (the first)", parse_password_hashing},
    {"passive_declare_needs_permission", "true or false",
     "a passive declare needs some permission on its queue or exchange; false: as RabbitMQ 3.13 (true)",
     [](V v, S s) { return parse_flag(v.text, s.session.passive_declare_needs_permission); }},
    rejected("config_entry_decoder.*", "Warren cannot decrypt values"),
};

// ---- limits and timeouts ----

bool parse_frame_max(const SettingValue& value, Settings& settings) {
  std::uint64_t bytes = 0;
  if (!parse_bytes(value.text, bytes) || bytes > kMost || (bytes != 0 && bytes < limits::kFrameBytesMin)) return false;
  settings.session.frame_max = static_cast<std::uint32_t>(bytes);
  return true;
}

bool parse_channel_max(const SettingValue& value, Settings& settings) {
  return parse_number<std::uint16_t>(value.text, 0, 65535, settings.session.channel_max);
}

bool parse_default_type(const SettingValue& value, Settings& settings) {
  settings.session.queue_defaults.type = broker::default_type_of({.default_queue_type = std::string(value.text)});
  return !value.text.empty() && broker::is_supported(settings.session.queue_defaults.type);
}

bool parse_quorum_members(const SettingValue& value, Settings& settings) {
  return parse_number<std::uint8_t>(value.text, 1, 255, settings.session.queue_defaults.quorum_members);
}

bool parse_locator(const SettingValue& value, Settings& settings) {
  const std::string_view locator = broker::session::locator_named(value.text);
  settings.session.queue_master_locator = locator;
  return broker::session::is_locator(locator);
}

bool parse_limit(std::string_view text, std::optional<std::uint32_t>& out) {
  if (text == "infinity") {
    out.reset();
    return true;
  }
  return parse_number(text, 0u, kMost, out.emplace());
}

// RabbitMQ has two limits of connections, and the lower one counts.
bool parse_connection_max(const SettingValue& value, Settings& settings) {
  std::optional<std::uint32_t> limit;
  std::optional<std::uint32_t>& lowest = settings.session.connection_max;
  if (!parse_limit(value.text, limit)) return false;
  if (limit) lowest = std::min(*limit, lowest.value_or(*limit));
  return true;
}

bool parse_arrival_header(std::string_view text, broker::session::ArrivalHeaders::Mode& out) {
  using Mode = broker::session::ArrivalHeaders::Mode;
  out = text == "true" ? Mode::overwrite : Mode::unless_present;
  return text == "true" || text == "false";
}

constexpr SettingRow kSessionRows[] = {
    {"frame_max", "bytes, at least 4096", "largest frame (131072), 0 for no limit", parse_frame_max},
    {"channel_max", "integer", "channels per connection (2047), 0 for no limit", parse_channel_max},
    {"max_channels_per_connection", "integer", {}, parse_channel_max},
    {"heartbeat", "seconds", "heartbeat interval offered to clients (60), 0 for none",
     [](V v, S s) { return parse_number<std::uint16_t>(v.text, 0, 65535, s.session.heartbeat_s); }},
    {"handshake_timeout", "milliseconds or 'infinity'", "time for a client to open its connection (10000)",
     [](V v, S s) { return parse_timeout(v.text, "infinity", kForever_ms, s.session.handshake_timeout_ms); }},
    {"max_message_size", "bytes, at most 536870912", "largest message body (134217728)",
     [](V v, S s) {
       return parse_number<std::uint64_t>(v.text, 1, limits::kBodyBytesCeiling, s.session.max_message_size);
     }},
    {"consumer_timeout", "milliseconds or 'undefined'", "time limit for acking a delivery (1800000)",
     [](V v, S s) { return parse_timeout(v.text, "undefined", 0, s.session.consumer_timeout_ms); }},
    {"consumer_max_per_channel", "integer or 'infinity'", "consumers per channel (infinity)",
     [](V v, S s) {
       if (v.text == "infinity") {
         s.session.consumer_max_per_channel = 0;
         return true;
       }
       return parse_number(v.text, 1u, kMost, s.session.consumer_max_per_channel);
     }},
    {"default_consumer_prefetch", "integer", "prefetch of consumers on a channel without basic.qos (0), 0 for no limit",
     [](V v, S s) { return parse_number<std::uint16_t>(v.text, 0, 65535, s.session.default_consumer_prefetch); }},
    {"queue_master_locator", "client-local, min-masters or random", "default placement of new queues (client-local)",
     parse_locator},
    {"queue_leader_locator", "client-local or balanced", {}, parse_locator},
    {"default_queue_type", "classic, quorum or stream",
     "of durable queues, unless they or their vhost name one (classic)", parse_default_type},
    {"quorum_queue.initial_cluster_size", "integer", "members of a new quorum queue (3)", parse_quorum_members},
    {"quorum_cluster_size", "integer", {}, parse_quorum_members},
    {"quorum_queue.default_delivery_limit", "integer or 'infinity'",
     "of new quorum queues without another limit (infinity); RabbitMQ 4 has 20",
     [](V v, S s) { return parse_limit(v.text, s.session.queue_defaults.quorum_delivery_limit); }},
    {"quorum_queue.max_priority", "integer, at most 255",
     "highest priority of messages in new quorum queues (0), 0 for no priorities",
     [](V v, S s) { return parse_number<std::uint8_t>(v.text, 0, 255, s.session.queue_defaults.quorum_max_priority); }},
    {"quorum_queue.property_equivalence.relaxed_checks_on_redeclaration", "true or false",
     "clients may declare an existing quorum queue as a classic one (false)",
     [](V v, S s) { return parse_flag(v.text, s.session.queue_defaults.relaxes_redeclaration); }},
    {"message_interceptors.incoming.set_header_timestamp.overwrite", "true or false",
     "adds the time of arrival to each message, as its timestamp and the header timestamp_in_ms; false keeps those of "
     "the publisher (adds nothing)",
     [](V v, S s) { return parse_arrival_header(v.text, s.session.arrival_headers.timestamp); }},
    {"message_interceptors.incoming.set_header_routing_node.overwrite", "true or false",
     "the same for the node that has received it, in the header x-routed-by (adds nothing)",
     [](V v, S s) { return parse_arrival_header(v.text, s.session.arrival_headers.routing_node); }},
    ignored("initial_frame_max", "the first frames may have 4096 bytes, and 64 KiB more for a token"),
    ignored("channel_operation_timeout", "channels do not wait for other processes"),
    {"connection_max", "integer or 'infinity'", "connections of clients to this node (infinity)", parse_connection_max},
    {"max_connections", "integer or 'infinity'", {}, parse_connection_max},
    {"ranch_connection_max", "integer or 'infinity'", {}, parse_connection_max},
    {"channel_max_per_node", "integer or 'infinity'", "channels of clients on this node (infinity)",
     [](V v, S s) { return parse_limit(v.text, s.session.channel_max_per_node); }},
    {"vhost_max", "integer or 'infinity'", "virtual hosts in the cluster (infinity)",
     [](V v, S s) { return parse_limit(v.text, s.definition_limits.vhosts); }},
    {"vhost_definitions_max", "bytes above 0, with a unit, or 'infinity'",
     "memory of the definitions of one virtual host (half of the watermark, divided by one more than the shards)",
     [](V v, S s) {
       std::uint64_t& bytes = s.definition_limits.vhost_bytes.emplace(INT64_MAX);
       return v.text == "infinity" || (parse_bytes(v.text, bytes) && bytes != 0);
     }},
    {"cluster_queue_limit", "integer or 'infinity'", "queues in the cluster (infinity)",
     [](V v, S s) { return parse_limit(v.text, s.definition_limits.queues); }},
    {"cluster_exchange_limit", "integer or 'infinity'",
     "exchanges in the cluster, with the predeclared ones (infinity)",
     [](V v, S s) { return parse_limit(v.text, s.definition_limits.exchanges); }},
    {"runtime_parameters.limits.NAME", "infinity: Warren does not limit the number of parameters", {}, is_infinity},
    ignored("session_max_per_connection", "Warren has no AMQP 1.0"),
    ignored("link_max_per_session", "Warren has no AMQP 1.0"),
};

}  // namespace

std::span<const SettingRow> accounts() { return kAccountRows; }
std::span<const SettingRow> sessions() { return kSessionRows; }

}  // namespace warren::server::rows
