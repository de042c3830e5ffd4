#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool parse_seed_node(const SettingValue& value, Settings& settings) {
  settings.cluster.seeds.emplace_back(value.text);
  return !cluster::parse_seed(value.text).host.empty();
}

bool parse_discovery(const SettingValue& value, Settings& settings) {
  using enum DiscoveryBackend;
  constexpr std::string_view kModulePrefix = "rabbit_peer_discovery_";
  std::string_view name = value.text;
  if (name.starts_with(kModulePrefix)) name.remove_prefix(kModulePrefix.size());
  if (name == "classic" || name == "config") name = backend_text(classic_config);
  if (name == "kubernetes") name = backend_text(k8s);
  for (const DiscoveryBackend backend : {classic_config, dns, k8s})
    if (name == backend_text(backend)) {
      settings.cluster.discovery.backend = backend;
      return true;
    }
  return false;
}

// Both ends of the range are set to the same port, or one of them.
bool parse_cluster_port(const SettingValue& value, Settings& settings) {
  settings.cluster.port_given = true;
  return parse_port(value.text, settings.cluster.port);
}

bool parse_zone(const SettingValue& value, Settings& settings) {
  return value.text.size() <= limits::kShortStringBytesMax && parse_text(value.text, settings.cluster.zone);
}

bool parse_interval(std::string_view text, Instant least_ms, Instant& out) {
  return parse_number<Instant>(text, least_ms, Instant{1} << 40, out);
}

constexpr std::string_view kNoRaftLog = "quorum queues have no Raft logs of their own";
constexpr std::string_view kNoDiscovery = "Warren finds nodes only by classic_config, dns or k8s";
constexpr std::string_view kNoKubernetesApi =
    "a pod derives its seeds from its own node name, without the Kubernetes API";
constexpr std::string_view kRetries = "a new node searches its cluster until it finds it";

constexpr SettingRow kClusterRows[] = {
    {"cluster_name", "string", "new nodes on one host with the same cluster name form a cluster (the node's name)",
     [](V v, S s) {
       s.cluster.name_given = !v.text.empty();
       return parse_text(v.text, s.session.cluster_name);
     }},
    {"cluster_formation.classic_config.nodes.N", "node name",
     "seed node that a new node joins; the first one bootstraps the cluster", parse_seed_node},
    {"cluster_formation.node_type", "disc, ram or witness", "node type in a cluster (disc)",
     [](V v, S s) { return cluster::parse_node_kind(v.text, s.cluster.kind); }},
    {"cluster_formation.peer_discovery_backend", "classic_config, dns or k8s",
     "how a new node finds its seed nodes (classic_config)", parse_discovery},
    {"cluster_formation.dns.hostname", "host name", "its addresses are the seed nodes; the lowest one is the first",
     [](V v, S s) { return parse_text(v.text, s.cluster.discovery.dns_hostname); }},
    {"cluster_formation.k8s.ordinal_start", "integer", "ordinal of the first pod of the StatefulSet (0)",
     [](V v, S s) { return parse_number<std::uint32_t>(v.text, 0, 1'000'000'000, s.cluster.discovery.ordinal_start); }},
    {"cluster_formation.k8s.seed_node", "node name", "the first seed node (the pod with the first ordinal)",
     [](V v, S s) { return !cluster::parse_seed(s.cluster.discovery.seed_node = v.text).host.empty(); }},
    {"cluster_partition_handling", "auto, pause_minority, pause_if_all_down, autoheal or ignore",
     "what nodes without a majority do; autoheal and ignore mean auto (auto)",
     [](V v, S s) {
       s.cluster.partition_alias = cluster::is_alias_of_auto(v.text) ? v.text : "";
       return parse_netsplit_mode(v.text, s.cluster.partition.mode);
     }},
    {"cluster_partition_handling.pause_if_all_down.nodes.N", "node name", "a node that reaches none of these pauses",
     [](V v, S s) {
       s.cluster.partition.preferred.emplace_back(v.text);
       return !v.text.empty();
     }},
    ignored("cluster_partition_handling.pause_if_all_down.recover", "nodes always rejoin by themselves"),
    {"cluster_heartbeat_interval", "milliseconds", "between heartbeats of nodes (100)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 10, 60'000, s.cluster.heartbeat_ms); }},
    {"cluster_down_after", "milliseconds", "without a heartbeat before a node is unreachable (600)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 50, 600'000, s.cluster.down_after_ms); }},
    {"cluster_publish_timeout", "milliseconds, at least 1000",
     "for which clients wait for a silent node or a missing majority (as long as net_ticktime)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 1000, 86'400'000, s.cluster.publish_timeout_ms); }},
    {"cluster_member_wait", "milliseconds",
     "for which a majority of a queue's members waits for a missing one after a crash (2000)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 0, 86'400'000, s.cluster.member_wait_ms); }},
    {"net_ticktime", "seconds", "after which the transient and exclusive queues of a silent node are deleted (60)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 1, 86'400, s.cluster.ended_after_s); }},
    {"distribution.listener.port_range.min", "port", "where other nodes connect (the AMQP port + 20000)",
     parse_cluster_port},
    {"distribution.listener.port_range.max", "port", {}, parse_cluster_port},
    {"distribution.listener.interface", "address", "listen address for other nodes (that of AMQP clients)",
     [](V v, S s) { return parse_address(v.text, s.cluster.listen_address); }},
    {"cluster.ssl_options.cacertfile", "file", "CA certificates for connections between nodes; enables TLS",
     [](V v, S s) { return parse_text(v.text, s.cluster.tls.authorities); }},
    {"cluster.ssl_options.certfile", "file", "this node's certificate, with intermediate certificates",
     [](V v, S s) { return parse_text(v.text, s.cluster.tls.certificate); }},
    {"cluster.ssl_options.keyfile", "file", "the key of this node's certificate",
     [](V v, S s) { return parse_text(v.text, s.cluster.tls.key); }},
    {"zone", "string", "rack or data centre of this node; the copies of a queue go to different zones (none)",
     parse_zone},
    {"node_tags.zone", "string", {}, parse_zone},
    {"cluster_auto_rebalance", "true or false", "moves queues to new nodes without the command rebalance (false)",
     [](V v, S s) { return parse_flag(v.text, s.cluster.placement.rebalances); }},
    {"cluster_replace_member_after", "milliseconds",
     "for which a node is down before its members are replaced (900000)",
     [](V v, S s) { return parse_interval(v.text, 1000, s.cluster.placement.replace_after_ms); }},
    {"quorum_queue.continuous_membership_reconciliation.enabled", "true or false",
     "restores missing members and evens out owners, also of streams and delayed exchanges (true)",
     [](V v, S s) { return parse_flag(v.text, s.cluster.placement.is_automatic); }},
    {"quorum_queue.continuous_membership_reconciliation.auto_remove", "true or false",
     "replaces a member that is down for cluster_replace_member_after (true)",
     [](V v, S s) { return parse_flag(v.text, s.cluster.placement.replaces_members); }},
    {"quorum_queue.continuous_membership_reconciliation.trigger_interval", "milliseconds",
     "from a change of nodes or policies until members are added; six times that until owners change (10000)",
     [](V v, S s) { return parse_interval(v.text, 0, s.cluster.placement.trigger_interval_ms); }},
    {"quorum_queue.continuous_membership_reconciliation.interval", "milliseconds",
     "between checks of members and owners without such a change (3600000)",
     [](V v, S s) { return parse_interval(v.text, 0, s.cluster.placement.interval_ms); }},
    {"quorum_queue.continuous_membership_reconciliation.target_group_size", "integer",
     "every quorum queue gets at least this many members (0)",
     [](V v, S s) {
       return parse_number<std::size_t>(v.text, 0, limits::kNodesMax, s.cluster.placement.target_group_size);
     }},
    ignored("quorum_queue.*", kNoRaftLog),
    ignored("quorum_commands_soft_limit", kNoRaftLog),
    ignored("raft.*", kNoRaftLog),
    {"mirroring_sync_max_throughput", "bytes, with a unit",
     "bytes per second for the catch-up of a mirror; 0: unlimited (0)",
     [](V v, S s) { return parse_bytes(v.text, s.catch_up_max_bytes_per_s); }},
    {"scrub.interval", "milliseconds",
     "how often the node reads all stored messages, to find and repair damage; 0: never (86400000)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 0, std::int64_t{1} << 40, s.scrub_interval_ms); }},
    {"scrub.max_throughput", "bytes, with a unit", "bytes per second for these reads (4MiB)",
     [](V v, S s) { return parse_bytes(v.text, s.scrub_bytes_per_s) && s.scrub_bytes_per_s != 0; }},
    ignored("mirroring_sync_batch_size", "Warren chooses the size of batches"),
    ignored("cluster_keepalive_interval", "cluster_heartbeat_interval applies"),
    ignored("cluster_tags.NAME", "Warren has no tags for clusters and nodes"),
    ignored("node_tags.NAME", "Warren knows only the tag zone"),
    ignored("cluster_formation.discovery_retry_limit", kRetries),
    ignored("cluster_formation.discovery_retry_interval", kRetries),
    ignored("cluster_formation.lock_retry_limit", kRetries),
    ignored("cluster_formation.lock_retry_timeout", kRetries),
    ignored("cluster_formation.internal_lock_retries", kRetries),
    ignored("cluster_formation.randomized_startup_delay_range.min", kRetries),
    ignored("cluster_formation.randomized_startup_delay_range.max", kRetries),
    ignored("cluster_formation.registration.enabled", "nodes are not registered anywhere"),
    {"cluster_formation.target_cluster_size_hint", "integer",
     "nodes that the health check reached-target-cluster-size expects (1)",
     [](V v, S s) { return parse_number<std::uint32_t>(v.text, 1, limits::kNodesMax, s.cluster.target_size); }},
    ignored("cluster_formation.node_cleanup.*", "only operators remove nodes"),
    ignored("cluster_formation.k8s.host", kNoKubernetesApi),
    ignored("cluster_formation.k8s.port", kNoKubernetesApi),
    ignored("cluster_formation.k8s.scheme", kNoKubernetesApi),
    ignored("cluster_formation.k8s.token_path", kNoKubernetesApi),
    ignored("cluster_formation.k8s.cert_path", kNoKubernetesApi),
    ignored("cluster_formation.k8s.namespace_path", kNoKubernetesApi),
    ignored("cluster_formation.k8s.service_name", kNoKubernetesApi),
    ignored("cluster_formation.k8s.address_type", kNoKubernetesApi),
    ignored("cluster_formation.k8s.hostname_suffix", kNoKubernetesApi),
    rejected("cluster_formation.consul.*", kNoDiscovery),
    rejected("cluster_formation.etcd.*", kNoDiscovery),
    rejected("cluster_formation.aws.*", kNoDiscovery),
};

}  // namespace

std::span<const SettingRow> clustering() { return kClusterRows; }

}  // namespace warren::server::rows
