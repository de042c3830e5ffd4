// Cluster settings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/secret.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/netsplit/handling.hpp"

namespace warren::server {

// PEM files for TLS between nodes. If none is set, the key comes from the cluster secret.
struct TlsFiles {
  std::string authorities;
  std::string certificate;
  std::string key;

  bool is_configured() const { return !authorities.empty() || !certificate.empty() || !key.empty(); }
  // Returns an error message if only some of the files are set, otherwise an empty string.
  std::string check() const;
};

enum class DiscoveryBackend : std::uint8_t { classic_config, dns, k8s };

// How a new node without listed seeds finds them.
struct DiscoverySettings {
  DiscoveryBackend backend = DiscoveryBackend::classic_config;
  std::string dns_hostname;         // dns: the host name whose addresses are the seeds
  std::string seed_node;            // k8s: the first seed; if empty, the pod with the first ordinal
  std::uint32_t ordinal_start = 0;  // k8s: the ordinal of the first pod
};

struct ClusterSettings {
  bool forces_boot = false;  // RABBITMQ_FORCE_BOOT: every start is treated as if it followed force_boot
  std::uint16_t port = 0;    // the cluster port; 0 means the AMQP port + 20000
  bool port_given = false;
  std::string listen_address;  // the address of the cluster port
  // The file with the cluster secret. If empty, .warren_secret in the home directory or the data directory is used.
  std::string secret_file;
  std::vector<Secret> given_secrets;  // cluster secrets from an environment variable; they replace secret_file
  broker::NodeKind kind = broker::NodeKind::disc;
  // Nodes that a new node joins: "name", "name:port" or "host:port".
  std::vector<std::string> seeds;
  DiscoverySettings discovery;
  std::uint32_t target_size = 1;  // the number of nodes that a health check expects to be running
  bool name_given = false;        // cluster_name was set, so new nodes on one host with the same name form a cluster
  std::int64_t heartbeat_ms = 100;
  std::int64_t down_after_ms = 600;
  std::int64_t publish_timeout_ms = 0;  // the wait limit; if 0, `ended_after_s` applies
  std::int64_t ended_after_s = 60;
  std::int64_t member_wait_ms = broker::timeouts::kDefaultMemberWait_ms;
  cluster::NetsplitHandling partition;
  std::string partition_alias;  // the RabbitMQ partition mode that was read as `auto`, if any
  std::string zone;             // the node's availability zone; empty if not set
  cluster::PlacementSettings placement;
  TlsFiles tls;              // the certificates for connections between nodes
  bool is_encrypted = true;  // encrypt connections between nodes even without certificates

  // How long clients wait for a queue that cannot serve yet.
  std::int64_t wait_limit_ms() const { return publish_timeout_ms != 0 ? publish_timeout_ms : ended_after_s * 1000; }
};

// Returns the discovery backend's name in rabbitmq.conf.
std::string_view backend_text(DiscoveryBackend backend);
// Returns the error message for a node whose name has no pod ordinal, which the k8s backend needs to find the seeds.
std::string no_ordinal_text(std::string_view node);
// Validates the peer discovery settings. Returns an error message, or an empty string. Adds a notice for each discovery
// setting that has no effect.
std::string check_discovery(const ClusterSettings& settings, std::string_view node, std::vector<std::string>& notices);

// Checks that the placement settings are consistent. Returns an error message, or an empty string.
std::string check_placement(const cluster::PlacementSettings& settings);

// The default cluster port for an AMQP port.
std::uint16_t default_cluster_port(std::uint16_t amqp_port);

}  // namespace warren::server
