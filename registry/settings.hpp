// The settings of a node's registry, and the registry's view of the cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/secret.hpp"
#include "broker/access/login.hpp"
#include "broker/catalog/catalog.hpp"
#include "registry/commands.hpp"

namespace warren::registry {

struct Settings {
  // The highest allowed `value_bytes_max`, because a log entry is limited to 4 MiB.
  static constexpr std::uint64_t kValueBytesMost = 3 << 20;

  Limits limits = {
      .instances = 100'000, .values = 10'000, .bytes = 32 << 20, .history_entries = 100, .history_bytes = 16 << 20};
  std::uint64_t value_bytes_max = 2 << 20;
  // The metadata size limit for one instance or service; at most kMetadataBytesMax. Dubbo lists all methods of a
  // service in the metadata.
  std::uint64_t metadata_bytes_max = 16 << 10;
  // The user as whom clients without credentials act. If empty, clients must log in.
  std::string anonymous_user = {};
  // The login rules, shared with AMQP. They decide which tokens are valid, and from where.
  access::LoginRules logins = {};
  // The keys that sign tokens until the first TokenKeys input.
  std::vector<Secret> token_keys = {Secret()};
  Instant grace_ms = 15'000;  // how long the instances of a lost node are kept
  bool is_on = false;         // this node listens for registry clients
  bool has_probes = true;     // probe the health of persistent instances
};

// The suffix of the registry's listener names, as in "http/registry".
inline constexpr std::string_view kListenerSuffix = "/registry";

// The registry's view of the cluster, valid for one call.
struct View {
  const broker::Catalog& catalog;
  Connection process;  // identifies this node's process; `client` is zero
  Now now;
  // The Raft leader; none if this node reaches no leader with a majority.
  NodeId leader = {};
  bool is_serving = false;  // the store is up to date, and clients may connect
  // Whether instance heartbeats from every running node can reach this node, directly or through one other node.
  bool gets_all_beats = false;
  std::vector<NodeId> unreachable = {};  // the running nodes that this one cannot reach directly
  bool has_alarm = false;                // any node has a memory or disk alarm
  bool runs_probes = false;              // true on the one node of the cluster that probes persistent instances
  std::function<std::vector<Instance>()> broker_instances = {};

  bool is_leader() const { return leader == process.node; }
  WallMillis wall_ms() const { return static_cast<WallMillis>(now.wall_ms()); }
};

}  // namespace warren::registry
