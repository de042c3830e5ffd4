#include "server/settings/cluster_settings.hpp"

#include <fmt/core.h>

#include <utility>

#include "cluster/membership/formation.hpp"

namespace warren::server {
namespace {

// As in RabbitMQ. If the sum exceeds the highest port, the distance is subtracted.
constexpr std::uint16_t kClusterPortOffset = 20000;
constexpr std::uint16_t kPortMax = 65535;

}  // namespace

std::string TlsFiles::check() const {
  if (!is_configured()) return {};
  for (const auto& [file, setting] :
       {std::pair(&authorities, "cacertfile"), std::pair(&certificate, "certfile"), std::pair(&key, "keyfile")})
    if (file->empty()) return fmt::format("TLS between nodes also requires cluster.ssl_options.{}", setting);
  return {};
}

std::string_view backend_text(DiscoveryBackend backend) {
  return backend == DiscoveryBackend::dns ? "dns" : backend == DiscoveryBackend::k8s ? "k8s" : "classic_config";
}

std::string no_ordinal_text(std::string_view node) {
  return fmt::format(
      "k8s peer discovery requires a node name with the hostname of a StatefulSet pod, such as rabbit@NAME-0.SERVICE, "
      "but this node is {}: rename it, or set cluster_formation.k8s.seed_node",
      node);
}

std::string check_discovery(const ClusterSettings& settings, std::string_view node, std::vector<std::string>& notices) {
  using enum DiscoveryBackend;
  const DiscoverySettings& discovery = settings.discovery;
  if (discovery.backend == dns && discovery.dns_hostname.empty())
    return "cluster_formation.peer_discovery_backend = dns requires cluster_formation.dns.hostname";
  if (discovery.backend != dns && !discovery.dns_hostname.empty())
    notices.emplace_back("cluster_formation.dns.hostname has no effect: the peer_discovery_backend is not dns");
  if (discovery.backend != k8s && (!discovery.seed_node.empty() || discovery.ordinal_start != 0))
    notices.emplace_back("cluster_formation.k8s.* has no effect: the peer_discovery_backend is not k8s");
  if (discovery.backend != classic_config && !settings.seeds.empty())
    notices.emplace_back("cluster_formation.peer_discovery_backend has no effect: seed nodes are listed explicitly");
  else if (discovery.backend == k8s && discovery.seed_node.empty() &&
           cluster::stateful_set_seeds(node, discovery.ordinal_start, 1).empty())
    notices.push_back(no_ordinal_text(node));
  return {};
}

std::string check_placement(const cluster::PlacementSettings& settings) {
  if (!settings.rebalances || settings.is_automatic) return {};
  return "cluster_auto_rebalance requires quorum_queue.continuous_membership_reconciliation.enabled = true";
}

std::uint16_t default_cluster_port(std::uint16_t amqp_port) {
  return static_cast<std::uint16_t>(amqp_port <= kPortMax - kClusterPortOffset ? amqp_port + kClusterPortOffset
                                                                               : amqp_port - kClusterPortOffset);
}

}  // namespace warren::server
