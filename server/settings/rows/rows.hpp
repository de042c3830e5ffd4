// The rows of all settings, by subject.
#pragma once

#include <span>

#include "server/settings/setting_row.hpp"

namespace warren::server::rows {

// Short names for the functions in the rows.
using V = const SettingValue&;
using S = Settings&;

// Returns a row for a setting that matters only to RabbitMQ, and is ignored.
constexpr SettingRow ignored(std::string_view name, std::string_view reason) {
  return {name, {}, reason, nullptr, SettingRow::Use::ignored};
}
// Returns a row for a setting of an unsupported feature, which is an error.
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

std::span<const SettingRow> listeners();        // AMQP
std::span<const SettingRow> sessions();         // limits and timeouts of clients
std::span<const SettingRow> accounts();         // authentication, and the first user
std::span<const SettingRow> admin_rules();      // passwords, new vhosts, the HTTP API
std::span<const SettingRow> resources();        // memory, disk
std::span<const SettingRow> clustering();       // forming a cluster, partitions, mirrors
std::span<const SettingRow> logs();             // log.*
std::span<const SettingRow> http_common();      // management.* and prometheus.* apart from the listeners
std::span<const SettingRow> registry_common();  // registry.*
std::span<const SettingRow> unused();           // harmless or missing features

// The authentication backends.
std::span<const SettingRow> login_chain();  // auth_backends.* and auth_cache.*
std::span<const SettingRow> oauth();
std::span<const SettingRow> sign_on();  // management.oauth_*
std::span<const SettingRow> http_service();
std::span<const SettingRow> ldap();
std::span<const SettingRow> oauth_tls();
std::span<const SettingRow> http_service_tls();
std::span<const SettingRow> ldap_tls();

// One listener for HTTP, and one for HTTPS.
std::span<const SettingRow> management_listeners();
std::span<const SettingRow> prometheus_listeners();

// The keys below ssl_options, for each kind of listener.
std::span<const SettingRow> amqp_tls();
std::span<const SettingRow> management_tls();
std::span<const SettingRow> prometheus_tls();
std::span<const SettingRow> registry_tls();
// The keys below amqp_client.ssl_options.
std::span<const SettingRow> link_tls();

}  // namespace warren::server::rows
