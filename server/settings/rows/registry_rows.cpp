#include <algorithm>

#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

// The port of gRPC is 1000 higher.
constexpr std::uint16_t kRegistryPortMax = 64'535;
// A snapshot has the whole registry, and is installed in one step.
constexpr std::uint64_t kRegistryBytesMost = 256 << 20;
constexpr std::uint64_t kRegistryCountMost = 1'000'000;

// Its port stays zero until it is set.
ListenerSettings& registry_listener(Settings& settings, bool tls) {
  std::vector<ListenerSettings>& all = settings.registry_listeners.http.listeners;
  const auto found = std::ranges::find(all, tls, &ListenerSettings::tls);
  return found != all.end() ? *found : all.emplace_back(ListenerSettings{.tls = tls});
}

template <bool kTls>
bool set_registry_port(V v, S s) {
  return parse_port(v, registry_listener(s, kTls).port, kRegistryPortMax);
}
template <bool kTls>
bool set_registry_address(V v, S s) {
  return parse_address(v, registry_listener(s, kTls).address);
}
bool parse_registry_bytes(V v, std::uint64_t most, std::uint64_t& out) { return parse_bytes(v, out, 0, most); }
bool parse_registry_count(V v, std::uint64_t& out) {
  return parse_number(v, std::uint64_t{0}, kRegistryCountMost, out);
}
bool parse_registry_time(V v, std::int64_t& out) { return parse_milliseconds<std::int64_t>(v, 100, 86'400'000, out); }

constexpr SettingRow kRegistryRows[] = {
    {"tcp.port", "port up to 64535",
     "HTTP port, usually 8848; setting it enables the service registry, and gRPC uses this port + 1000",
     set_registry_port<false>},
    {"tcp.ip", "address", "listen address for HTTP and gRPC (default: ::)", set_registry_address<false>},
    {"ssl.port", "port up to 64535",
     "HTTPS port; gRPC over TLS uses this port + 1000, and the TLS settings use the same keys as ssl_options",
     set_registry_port<true>},
    {"ssl.ip", "address", "listen address for HTTPS and gRPC over TLS (default: ::)", set_registry_address<true>},
    {"anonymous_user", "user",
     "user whose permissions apply to unauthenticated clients (default: none, so they are refused)",
     [](V v, S s) { return parse_text(v, s.registry.anonymous_user); }},
    {"allowed_hosts.N", "hostname",
     "hostname that clients use to reach the registry; if set, requests for other DNS names are refused (default: any "
     "name)",
     [](V v, S s) { return add_allowed_host(v, s.registry_listeners.http.allowed_hosts); }},
    {"probes", "true or false", "checks the health of persistent instances by connecting to them (default: true)",
     [](V v, S s) { return parse_flag(v, s.registry.has_probes); }},
    {"grace_period", "milliseconds, at least 100",
     "how long instances stay registered after their client's node fails (default: 15000)",
     [](V v, S s) { return parse_registry_time(v, s.registry.grace_ms); }},
    {"idle_timeout", "milliseconds, at least 100",
     "idle time after which a gRPC client is probed; it must respond within a quarter of this time (default: 20000)",
     [](V v, S s) { return parse_registry_time(v, s.registry_listeners.idle_timeout_ms); }},
    {"connections_max", "integer", "maximum number of registry connections per node (default: 20000)",
     [](V v, S s) { return parse_registry_count(v, s.registry_listeners.connections_max); }},
    {"instances_max", "integer", "maximum number of instances in the cluster (default: 100000)",
     [](V v, S s) { return parse_registry_count(v, s.registry.limits.instances); }},
    {"values_max", "integer", "maximum number of configs in the cluster (default: 10000)",
     [](V v, S s) { return parse_registry_count(v, s.registry.limits.values); }},
    {"value_size_max", "bytes up to 3MiB", "maximum size of one config (default: 2MiB)",
     [](V v, S s) { return parse_registry_bytes(v, registry::Settings::kValueBytesMost, s.registry.value_bytes_max); }},
    {"metadata_size_max", "bytes up to 64KiB",
     "maximum size of the metadata of one instance or service (default: 16KiB)",
     [](V v, S s) { return parse_registry_bytes(v, registry::kMetadataBytesMax, s.registry.metadata_bytes_max); }},
    {"size_max", "bytes up to 256MiB", "maximum total size of all instances and configs (default: 32MiB)",
     [](V v, S s) { return parse_registry_bytes(v, kRegistryBytesMost, s.registry.limits.bytes); }},
    {"history_entries_max", "integer", "maximum number of history entries per config (default: 100)",
     [](V v, S s) { return parse_registry_count(v, s.registry.limits.history_entries); }},
    {"history_size_max", "bytes up to 256MiB", "maximum total size of the history of all configs (default: 16MiB)",
     [](V v, S s) { return parse_registry_bytes(v, kRegistryBytesMost, s.registry.limits.history_bytes); }},
};

}  // namespace

std::span<const SettingRow> registry_common() { return kRegistryRows; }

}  // namespace warren::server::rows
