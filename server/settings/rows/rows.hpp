// The rows of all settings, by subject.
#pragma once

#include <span>

#include "server/settings/setting_row.hpp"

namespace warren::server::rows {

// Short names for the parameter types of the rows' parsers.
using V = const SettingValue&;
using S = Settings&;

// Returns a row for a setting that matters only to RabbitMQ, and is ignored.
constexpr SettingRow ignored(std::string_view name, std::string_view reason) {
  return {name, {}, reason, nullptr, SettingRow::Use::ignored};
}
// Returns a row for a setting of an unsupported feature. Using the setting is an error.
constexpr SettingRow rejected(std::string_view name, std::string_view reason) {
  return {name, {}, reason, nullptr, SettingRow::Use::rejected};
}

// The parser for a restriction that Warren cannot enforce: the setting is accepted only if it is "false".
inline bool is_false(V value, S) { return value.text == "false"; }
inline bool is_true(V value, S) { return value.text == "true"; }
inline bool is_infinity(V value, S) { return value.text == "infinity"; }

// Whether the text names a TLS version. Shared by all TLS sections.
bool is_tls_version(std::string_view text);
bool parse_revocation_check(const SettingValue& value, Settings& settings);

// Adds the name to `hosts`. Returns whether it is valid.
bool add_allowed_host(const ValueText& name, std::vector<std::string>& hosts);

std::span<const SettingRow> listeners();        // AMQP listener settings
std::span<const SettingRow> sessions();         // client limits and timeouts
std::span<const SettingRow> accounts();         // settings for authentication and the first user
std::span<const SettingRow> admin_rules();      // settings for passwords, new vhosts and the HTTP API
std::span<const SettingRow> resources();        // memory and disk settings
std::span<const SettingRow> clustering();       // cluster formation, network partition and mirror settings
std::span<const SettingRow> logs();             // the log.* settings
std::span<const SettingRow> http_common();      // management.* and prometheus.* apart from the listeners
std::span<const SettingRow> registry_common();  // the registry.* settings
std::span<const SettingRow> unused();           // RabbitMQ settings that Warren ignores or rejects

// The settings of the authentication backends, with one function per backend and per TLS section.
std::span<const SettingRow> login_chain();  // auth_backends.* and auth_cache.*
std::span<const SettingRow> oauth();
std::span<const SettingRow> sign_on();  // single sign-on settings (management.oauth_*)
std::span<const SettingRow> http_service();
std::span<const SettingRow> ldap();
std::span<const SettingRow> oauth_tls();
std::span<const SettingRow> http_service_tls();
std::span<const SettingRow> ldap_tls();

// The settings of the management and Prometheus listeners. Each has one HTTP listener and one HTTPS listener.
std::span<const SettingRow> management_listeners();
std::span<const SettingRow> prometheus_listeners();

// The TLS settings (ssl_options.* and its equivalents), with one function per kind of listener.
std::span<const SettingRow> amqp_tls();
std::span<const SettingRow> management_tls();
std::span<const SettingRow> prometheus_tls();
std::span<const SettingRow> registry_tls();
// The TLS settings for outgoing AMQP connections (amqp_client.ssl_options.*).
std::span<const SettingRow> link_tls();

}  // namespace warren::server::rows
