#include "server/settings/effective_settings.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <string_view>

#include "broker/queue/queue_types.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {
namespace {

// Collects the lines of a configuration file.
class Lines {
 public:
  void add(std::string_view name, std::string_view value) { all_.emplace_back(name, value); }
  template <class Number>
  requires std::is_arithmetic_v<Number>
  void add(std::string_view name, Number value) { all_.emplace_back(name, fmt::format("{}", value)); }
  // Items of a list get numbers.
  template <class List>
  void add_list(std::string_view name, const List& values) {
    int number = 0;
    for (const std::string& value : values) add(fmt::format("{}.{}", name, ++number), value);
  }

  std::vector<std::pair<std::string, std::string>> take() { return std::move(all_); }

 private:
  std::vector<std::pair<std::string, std::string>> all_;
};

std::string address_of(const ListenerSettings& listener) {
  const bool needs_brackets = listener.address.find(':') != std::string::npos;
  return fmt::format("{}{}{}:{}", needs_brackets ? "[" : "", listener.address, needs_brackets ? "]" : "",
                     listener.port);
}

void add_http_listeners(std::string_view group, const HttpListenerSettings& http, Lines& lines) {
  for (const ListenerSettings& one : http.listeners) {
    const std::string_view kind = one.tls ? "ssl" : "tcp";
    lines.add(fmt::format("{}.{}.ip", group, kind), one.address);
    lines.add(fmt::format("{}.{}.port", group, kind), one.port);
  }
  if (http.listeners.empty()) lines.add(fmt::format("{}.tcp.listener", group), "none");
}

void add_listeners(const Settings& settings, Lines& lines) {
  int number = 0;
  for (const ListenerSettings& one : settings.amqp.listeners)
    lines.add(fmt::format("listeners.{}.{}", one.tls ? "ssl" : "tcp", ++number), address_of(one));
  if (settings.amqp.listeners.empty())
    lines.add("listeners.tcp.1", address_of({settings.listen_address, settings.amqp_port}));
  add_http_listeners("management", settings.management, lines);
  lines.add_list("management.allowed_hosts", settings.management.allowed_hosts);
  add_http_listeners("prometheus", settings.prometheus, lines);
}

void add_sessions(const broker::session::SessionSettings& session, Lines& lines) {
  lines.add_list("auth_mechanisms", session.auth_mechanisms);
  for (int number = 1; const access::ChainEntry& entry : session.logins.chain) {
    const std::string name = fmt::format("auth_backends.{}", number++);
    const auto shown = [](access::BackendUse use) { return use.is_cached ? "cache" : name_of(use.backend); };
    lines.add(entry.authn == entry.authz ? name : name + ".authn", shown(entry.authn));
    if (entry.authn != entry.authz) lines.add(name + ".authz", shown(entry.authz));
  }
  for (const std::string& user : session.logins.loopback_users) lines.add("loopback_users." + user, "true");
  if (session.logins.loopback_users.empty()) lines.add("loopback_users", "none");
  lines.add("frame_max", session.frame_max);
  lines.add("channel_max", session.channel_max);
  lines.add("heartbeat", session.heartbeat_s);
  lines.add("handshake_timeout", session.handshake_timeout_ms);
  lines.add("max_message_size", session.max_message_size);
  if (session.consumer_timeout_ms == 0)
    lines.add("consumer_timeout", "undefined");
  else
    lines.add("consumer_timeout", session.consumer_timeout_ms);
  if (session.consumer_max_per_channel == 0)
    lines.add("consumer_max_per_channel", "infinity");
  else
    lines.add("consumer_max_per_channel", session.consumer_max_per_channel);
  if (session.default_consumer_prefetch != 0) lines.add("default_consumer_prefetch", session.default_consumer_prefetch);
  lines.add("queue_master_locator", session.queue_master_locator);
  const broker::session::QueueDefaults& queues = session.queue_defaults;
  lines.add("default_queue_type", broker::queue_type_name(queues.type));
  if (queues.quorum_members != 0) lines.add("quorum_queue.initial_cluster_size", unsigned{queues.quorum_members});
  if (queues.quorum_delivery_limit) lines.add("quorum_queue.default_delivery_limit", *queues.quorum_delivery_limit);
  if (queues.quorum_max_priority != 0) lines.add("quorum_queue.max_priority", unsigned{queues.quorum_max_priority});
  lines.add("quorum_queue.property_equivalence.relaxed_checks_on_redeclaration", queues.relaxes_redeclaration);
  using Mode = broker::session::ArrivalHeaders::Mode;
  for (const auto& [name, mode] : {std::pair("timestamp", session.arrival_headers.timestamp),
                                   std::pair("routing_node", session.arrival_headers.routing_node)})
    if (mode != Mode::off)
      lines.add(fmt::format("message_interceptors.incoming.set_header_{}.overwrite", name), mode == Mode::overwrite);
}

void add_cluster(const Settings& settings, Lines& lines) {
  const ClusterSettings& cluster = settings.cluster;
  if (cluster.name_given) lines.add("cluster_name", settings.session.cluster_name);
  lines.add_list("cluster_formation.classic_config.nodes", cluster.seeds);
  const DiscoverySettings& discovery = cluster.discovery;
  lines.add("cluster_formation.peer_discovery_backend", backend_text(discovery.backend));
  if (!discovery.dns_hostname.empty()) lines.add("cluster_formation.dns.hostname", discovery.dns_hostname);
  if (!discovery.seed_node.empty()) lines.add("cluster_formation.k8s.seed_node", discovery.seed_node);
  if (discovery.ordinal_start != 0) lines.add("cluster_formation.k8s.ordinal_start", discovery.ordinal_start);
  lines.add("cluster_formation.node_type", cluster::node_kind_text(cluster.kind));
  lines.add("cluster_partition_handling", netsplit_mode_text(cluster.partition.mode));
  lines.add_list("cluster_partition_handling.pause_if_all_down.nodes", cluster.partition.preferred);
  lines.add("cluster_heartbeat_interval", cluster.heartbeat_ms);
  lines.add("cluster_down_after", cluster.down_after_ms);
  lines.add("cluster_publish_timeout", cluster.wait_limit_ms());
  lines.add("cluster_member_wait", cluster.member_wait_ms);
  lines.add("net_ticktime", cluster.ended_after_s);
  if (cluster.port != 0) lines.add("distribution.listener.port_range.min", cluster.port);
  if (!cluster.listen_address.empty()) lines.add("distribution.listener.interface", cluster.listen_address);
  lines.add("mirroring_sync_max_throughput", settings.catch_up_max_bytes_per_s);
  lines.add("scrub.interval", settings.scrub_interval_ms);
  lines.add("scrub.max_throughput", settings.scrub_bytes_per_s);
}

void add_resources(const Settings& settings, Lines& lines) {
  if (settings.memory_watermark_absolute)
    lines.add("vm_memory_high_watermark.absolute", settings.memory_watermark_bytes);
  else
    lines.add("vm_memory_high_watermark.relative", settings.memory_watermark_relative);
  if (settings.disk_free_limit_relative > 0)
    lines.add("disk_free_limit.relative", settings.disk_free_limit_relative);
  else
    lines.add("disk_free_limit.absolute", settings.disk_free_limit_bytes);
  lines.add("queue_hot_memory.absolute", settings.hot_messages_bytes);
  if (const auto& bytes = settings.definition_limits.vhost_bytes) lines.add("vhost_definitions_max", *bytes);
  if (settings.backups.directory.empty()) return;
  lines.add("backup.directory", settings.backups.directory);
  lines.add("backup.interval", settings.backups.interval_s);
  lines.add("backup.keep", settings.backups.keep);
}

void add_registry(const Settings& settings, Lines& lines) {
  const registry::Settings& own = settings.registry;
  if (!own.is_on) return;
  add_http_listeners("registry", settings.registry_listeners.http, lines);
  if (!own.anonymous_user.empty()) lines.add("registry.anonymous_user", own.anonymous_user);
  lines.add("registry.probes", own.has_probes ? "true" : "false");
  lines.add("registry.grace_period", own.grace_ms);
  lines.add("registry.idle_timeout", settings.registry_listeners.idle_timeout_ms);
  lines.add("registry.connections_max", settings.registry_listeners.connections_max);
  lines.add("registry.instances_max", own.limits.instances);
  lines.add("registry.values_max", own.limits.values);
  lines.add("registry.value_size_max", own.value_bytes_max);
  lines.add("registry.metadata_size_max", own.metadata_bytes_max);
  lines.add("registry.size_max", own.limits.bytes);
  lines.add("registry.history_entries_max", own.limits.history_entries);
  lines.add("registry.history_size_max", own.limits.history_bytes);
}

void add_log(const LogSettings& log, Lines& lines) {
  lines.add("log.console", log.console ? "true" : "false");
  lines.add("log.file", log.file.empty() ? "false" : log.file);
  lines.add("log.default.level", name_of(log.level));
  for (const auto& [category, level] : log.categories) lines.add(fmt::format("log.{}.level", category), name_of(level));
}

bool is_applied_by_reload(std::string_view name) {
  constexpr std::string_view kPrefixes[] = {"log.", "vm_memory_high_watermark", "disk_free_limit",
                                            "total_memory_available_override_value"};
  return std::ranges::any_of(kPrefixes, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace

std::vector<std::pair<std::string, std::string>> effective_settings(const Settings& settings) {
  Lines lines;
  add_listeners(settings, lines);
  add_sessions(settings.session, lines);
  add_cluster(settings, lines);
  add_resources(settings, lines);
  add_registry(settings, lines);
  add_log(settings.log, lines);
  return lines.take();
}

std::vector<std::string> settings_awaiting_restart(const Settings& at_start, const Settings& reloaded) {
  std::set<std::string> names;
  for (const auto& [name, hash] : at_start.value_hashes) {
    const auto now = reloaded.value_hashes.find(name);
    if (now == reloaded.value_hashes.end() || now->second != hash) names.insert(name);
  }
  for (const auto& entry : reloaded.value_hashes)
    if (!at_start.value_hashes.contains(entry.first)) names.insert(entry.first);
  std::erase_if(names, is_applied_by_reload);
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace warren::server
