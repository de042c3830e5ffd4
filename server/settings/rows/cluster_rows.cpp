#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool parse_seed_node(const SettingValue& value, Settings& settings) {
  settings.cluster.seeds.emplace_back(value.text);
  return is_seed_node(value);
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
  return parse_port(value, settings.cluster.port);
}

bool parse_zone(const SettingValue& value, Settings& settings) {
  return (value.text.size() <= limits::kShortStringBytesMax && parse_text(value, settings.cluster.zone)) ||
         value.reject(fmt::format("a string of 1 to {} bytes", limits::kShortStringBytesMax));
}

bool parse_interval(const ValueText& value, Instant least_ms, Instant& out) {
  return parse_milliseconds<Instant>(value, least_ms, Instant{1} << 40, out);
}

constexpr std::string_view kNoRaftLog = "Warren's quorum queues do not use per-queue Raft logs";
constexpr std::string_view kNoDiscovery =
    "Warren supports only the classic_config, dns and k8s peer discovery backends";
constexpr std::string_view kNoKubernetesApi =
    "Warren derives the seed nodes from the node name and does not use the Kubernetes API";
constexpr std::string_view kRetries = "a new node retries peer discovery until it finds its cluster";

constexpr SettingRow kClusterRows[] = {
    {"cluster_name", "string",
     "name of the cluster; new nodes on the same host that share this name form a cluster (default: the name of "
     "the oldest node)",
     [](V v, S s) {
       s.cluster.name_given = !v.text.empty();
       return parse_text(v, s.session.cluster_name);
     }},
    {"cluster_formation.classic_config.nodes.N", "node name",
     "seed node that a new node joins; the first seed node bootstraps the cluster", parse_seed_node},
    {"cluster_formation.node_type", "disc, ram or witness", "type of this node in the cluster (default: disc)",
     [](V v, S s) { return cluster::parse_node_kind(v.text, s.cluster.kind); }},
    {"cluster_formation.peer_discovery_backend", "classic_config, dns or k8s",
     "how a new node discovers its seed nodes (default: classic_config)", parse_discovery},
    {"cluster_formation.dns.hostname", "hostname",
     "DNS name that resolves to the seed nodes; the lowest address is the first seed node",
     [](V v, S s) { return parse_text(v, s.cluster.discovery.dns_hostname); }},
    {"cluster_formation.k8s.ordinal_start", "integer", "ordinal of the first pod in the StatefulSet (default: 0)",
     [](V v, S s) { return parse_number<std::uint32_t>(v, 0, 1'000'000'000, s.cluster.discovery.ordinal_start); }},
    {"cluster_formation.k8s.seed_node", "node name", "the first seed node (default: the pod with the first ordinal)",
     [](V v, S s) { return is_seed_node(v) && parse_text(v, s.cluster.discovery.seed_node); }},
    {"cluster_partition_handling", "auto, pause_minority, pause_if_all_down, autoheal or ignore",
     "what a node does when it cannot reach a majority during a network partition; autoheal and ignore are treated as "
     "auto (default: auto)",
     [](V v, S s) {
       s.cluster.partition_alias = cluster::is_alias_of_auto(v.text) ? v.text : "";
       return parse_netsplit_mode(v.text, s.cluster.partition.mode);
     }},
    {"cluster_partition_handling.pause_if_all_down.nodes.N", "node name",
     "with pause_if_all_down, a node pauses when it cannot reach any of the listed nodes",
     [](V v, S s) {
       s.cluster.partition.preferred.emplace_back(v.text);
       return is_not_empty(v);
     }},
    ignored("cluster_partition_handling.pause_if_all_down.recover", "nodes always rejoin the cluster automatically"),
    {"cluster_heartbeat_interval", "milliseconds", "interval between inter-node heartbeats (default: 100)",
     [](V v, S s) { return parse_milliseconds<std::int64_t>(v, 10, 60'000, s.cluster.heartbeat_ms); }},
    {"cluster_down_after", "milliseconds",
     "time without a heartbeat after which a node is considered unreachable (default: 600)",
     [](V v, S s) { return parse_milliseconds<std::int64_t>(v, 50, 600'000, s.cluster.down_after_ms); }},
    {"cluster_publish_timeout", "milliseconds, at least 1000",
     "how long clients wait for an unresponsive node, or for a queue to regain its majority (default: the same "
     "duration as net_ticktime)",
     [](V v, S s) { return parse_milliseconds<std::int64_t>(v, 1000, 86'400'000, s.cluster.publish_timeout_ms); }},
    {"cluster_member_wait", "milliseconds",
     "how long a majority of a queue's replicas waits for a missing replica after a crash (default: 2000)",
     [](V v, S s) { return parse_milliseconds<std::int64_t>(v, 0, 86'400'000, s.cluster.member_wait_ms); }},
    {"net_ticktime", "seconds",
     "time after which the transient and exclusive queues of an unresponsive node are deleted (default: 60)",
     [](V v, S s) { return parse_number<std::int64_t>(v, 1, 86'400, s.cluster.ended_after_s, "seconds"); }},
    {"distribution.listener.port_range.min", "port", "port for inter-node connections (default: the AMQP port + 20000)",
     parse_cluster_port},
    {"distribution.listener.port_range.max", "port", {}, parse_cluster_port},
    {"distribution.listener.interface", "address",
     "listen address for inter-node connections (default: the AMQP listen address)",
     [](V v, S s) { return parse_address(v, s.cluster.listen_address); }},
    {"cluster.encryption", "true or false",
     "encrypts inter-node connections with a key derived from the cluster secret; a connection is unencrypted only if "
     "both nodes set false (default: true)",
     [](V v, S s) { return parse_flag(v, s.cluster.is_encrypted); }},
    {"cluster.ssl_options.cacertfile", "file",
     "CA certificates for inter-node connections, which then require certificates",
     [](V v, S s) { return parse_text(v, s.cluster.tls.authorities); }},
    {"cluster.ssl_options.certfile", "file",
     "this node's certificate for inter-node TLS, including any intermediate certificates",
     [](V v, S s) { return parse_text(v, s.cluster.tls.certificate); }},
    {"cluster.ssl_options.keyfile", "file", "private key of this node's certificate for inter-node TLS",
     [](V v, S s) { return parse_text(v, s.cluster.tls.key); }},
    {"zone", "string", "rack or data center of this node; a queue's replicas are spread across zones (default: none)",
     parse_zone},
    {"node_tags.zone", "string", {}, parse_zone},
    {"cluster_auto_rebalance", "true or false",
     "moves queues to new nodes automatically, without the rebalance command (default: false)",
     [](V v, S s) { return parse_flag(v, s.cluster.placement.rebalances); }},
    {"cluster_replace_member_after", "milliseconds",
     "how long a node must be down before its replicas are replaced (default: 900000)",
     [](V v, S s) { return parse_interval(v, 1000, s.cluster.placement.replace_after_ms); }},
    {"quorum_queue.continuous_membership_reconciliation.enabled", "true or false",
     "restores missing replicas and balances owners across nodes, for streams and delayed exchanges as well as quorum "
     "queues (default: true)",
     [](V v, S s) { return parse_flag(v, s.cluster.placement.is_automatic); }},
    {"quorum_queue.continuous_membership_reconciliation.auto_remove", "true or false",
     "replaces a replica whose node has been down for cluster_replace_member_after (default: true)",
     [](V v, S s) { return parse_flag(v, s.cluster.placement.replaces_members); }},
    {"quorum_queue.continuous_membership_reconciliation.trigger_interval", "milliseconds",
     "delay before replicas are added after nodes or policies change; owners are moved after six times this delay "
     "(default: 10000)",
     [](V v, S s) { return parse_interval(v, 0, s.cluster.placement.trigger_interval_ms); }},
    {"quorum_queue.continuous_membership_reconciliation.interval", "milliseconds",
     "interval between periodic checks of replicas and owners (default: 3600000)",
     [](V v, S s) { return parse_interval(v, 0, s.cluster.placement.interval_ms); }},
    {"quorum_queue.continuous_membership_reconciliation.target_group_size", "integer",
     "minimum number of replicas that every quorum queue is grown to (default: 0)",
     [](V v, S s) {
       return parse_number<std::size_t>(v, 0, limits::kNodesMax, s.cluster.placement.target_group_size);
     }},
    ignored("quorum_queue.*", kNoRaftLog),
    ignored("quorum_commands_soft_limit", kNoRaftLog),
    ignored("raft.*", kNoRaftLog),
    {"mirroring_sync_max_throughput", "bytes (unit optional)",
     "maximum bytes per second for synchronizing a mirror; 0 means no limit (default: 0)",
     [](V v, S s) { return parse_bytes(v, s.catch_up_max_bytes_per_s); }},
    {"scrub.interval", "milliseconds",
     "how often the node reads all stored messages to detect and repair corruption; 0 disables scrubbing (default: "
     "86400000)",
     [](V v, S s) { return parse_milliseconds<std::int64_t>(v, 0, std::int64_t{1} << 40, s.scrub_interval_ms); }},
    {"scrub.max_throughput", "bytes (unit optional)", "maximum bytes per second that the scrub reads (default: 4MiB)",
     [](V v, S s) { return parse_bytes(v, s.scrub_bytes_per_s, 1); }},
    ignored("mirroring_sync_batch_size", "Warren chooses the batch size automatically"),
    ignored("cluster_keepalive_interval", "use cluster_heartbeat_interval instead"),
    ignored("cluster_tags.NAME", "Warren does not support cluster tags"),
    ignored("node_tags.NAME", "the only node tag that Warren supports is zone"),
    ignored("cluster_formation.discovery_retry_limit", kRetries),
    ignored("cluster_formation.discovery_retry_interval", kRetries),
    ignored("cluster_formation.lock_retry_limit", kRetries),
    ignored("cluster_formation.lock_retry_timeout", kRetries),
    ignored("cluster_formation.internal_lock_retries", kRetries),
    ignored("cluster_formation.randomized_startup_delay_range.min", kRetries),
    ignored("cluster_formation.randomized_startup_delay_range.max", kRetries),
    ignored("cluster_formation.registration.enabled", "nodes do not register with a peer discovery backend"),
    {"cluster_formation.target_cluster_size_hint", "integer",
     "number of nodes that the reached-target-cluster-size health check expects (default: 1)",
     [](V v, S s) { return parse_number<std::uint32_t>(v, 1, limits::kNodesMax, s.cluster.target_size); }},
    ignored("cluster_formation.node_cleanup.*", "Warren never removes nodes from a cluster automatically"),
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
