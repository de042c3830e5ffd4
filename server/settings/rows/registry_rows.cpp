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
  return parse_number(v.text, std::uint16_t{1}, kRegistryPortMax, registry_listener(s, kTls).port);
}
template <bool kTls>
bool set_registry_address(V v, S s) {
  return parse_address(v.text, registry_listener(s, kTls).address);
}
bool parse_registry_bytes(V v, std::uint64_t most, std::uint64_t& out) {
  return parse_bytes(v.text, out) && out <= most;
}
bool parse_registry_count(V v, std::uint64_t& out) {
  return parse_number(v.text, std::uint64_t{0}, kRegistryCountMost, out);
}
bool parse_registry_time(V v, std::int64_t& out) { return parse_number<std::int64_t>(v.text, 100, 86'400'000, out); }

constexpr SettingRow kRegistryRows[] = {
    {"tcp.port", "port up to 64535", "turns the registry on: port for HTTP, usually 8848; gRPC is on that port + 1000",
     set_registry_port<false>},
    {"tcp.ip", "address", "listen address of both (::)", set_registry_address<false>},
    {"ssl.port", "port up to 64535", "the same over TLS; certificates and other settings as in ssl_options",
     set_registry_port<true>},
    {"ssl.ip", "address", "listen address of both (::)", set_registry_address<true>},
    {"anonymous_user", "user", "whose permissions clients without a login have (none: they are refused)",
     [](V v, S s) { return parse_text(v.text, s.registry.anonymous_user); }},
    {"allowed_hosts.N", "host name",
     "name by which clients reach the registry; other names of DNS are then refused (all)",
     [](V v, S s) { return add_allowed_host(v.text, s.registry_listeners.http.allowed_hosts); }},
    {"probes", "true or false", "checks persistent instances by connecting to them (true)",
     [](V v, S s) { return parse_flag(v.text, s.registry.has_probes); }},
    {"grace_period", "milliseconds from 100", "for which the instances of a lost node's clients stay (15000)",
     [](V v, S s) { return parse_registry_time(v, s.registry.grace_ms); }},
    {"idle_timeout", "milliseconds from 100", "then a silent gRPC client must answer within a quarter of it (20000)",
     [](V v, S s) { return parse_registry_time(v, s.registry_listeners.idle_timeout_ms); }},
    {"connections_max", "integer", "of one node (20000)",
     [](V v, S s) { return parse_registry_count(v, s.registry_listeners.connections_max); }},
    {"instances_max", "integer", "in the cluster (100000)",
     [](V v, S s) { return parse_registry_count(v, s.registry.limits.instances); }},
    {"values_max", "integer", "configuration values in the cluster (10000)",
     [](V v, S s) { return parse_registry_count(v, s.registry.limits.values); }},
    {"value_size_max", "bytes up to 3MiB", "of one configuration value (2MiB)",
     [](V v, S s) { return parse_registry_bytes(v, registry::Settings::kValueBytesMost, s.registry.value_bytes_max); }},
    {"metadata_size_max", "bytes up to 64KiB", "of the metadata of one instance or service (16KiB)",
     [](V v, S s) { return parse_registry_bytes(v, registry::kMetadataBytesMax, s.registry.metadata_bytes_max); }},
    {"size_max", "bytes up to 256MiB", "of all instances and values (32MiB)",
     [](V v, S s) { return parse_registry_bytes(v, kRegistryBytesMost, s.registry.limits.bytes); }},
    {"history_entries_max", "integer", "of one configuration value (100)",
     [](V v, S s) { return parse_registry_count(v, s.registry.limits.history_entries); }},
    {"history_size_max", "bytes up to 256MiB", "of the history of all values (16MiB)",
     [](V v, S s) { return parse_registry_bytes(v, kRegistryBytesMost, s.registry.limits.history_bytes); }},
};

}  // namespace

std::span<const SettingRow> registry_common() { return kRegistryRows; }

}  // namespace warren::server::rows
