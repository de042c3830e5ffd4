// The settings of a node's registry, and what it knows about the cluster.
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
  // One log entry has at most 4 MiB.
  static constexpr std::uint64_t kValueBytesMost = 3 << 20;

  Limits limits = {
      .instances = 100'000, .values = 10'000, .bytes = 32 << 20, .history_entries = 100, .history_bytes = 16 << 20};
  std::uint64_t value_bytes_max = 2 << 20;
  // Limits one instance or service; at most kMetadataBytesMax. Dubbo lists all methods of a service there.
  std::uint64_t metadata_bytes_max = 16 << 10;
  std::string anonymous_user = {};  // empty: clients must log in
  access::LoginRules logins = {};   // the same as for AMQP; they decide which tokens are valid, and from where
  std::vector<Secret> token_keys = {Secret()};  // until the first TokenKeys
  Instant grace_ms = 15'000;                    // for the instances of a lost node
  bool is_on = false;                           // this node has ports for clients
  bool has_probes = true;                       // for persistent instances
};

// In the names of a node's listeners: "http/registry".
inline constexpr std::string_view kListenerSuffix = "/registry";

// Valid for one call.
struct View {
  const broker::Catalog& catalog;
  Connection process;  // of this node; the client is zero
  Now now;
  NodeId leader = {};       // none: this node reaches no leader with a majority
  bool is_serving = false;  // the store is up to date, and clients may connect
  // Beats from every running node can arrive here, directly or through one other node.
  bool gets_all_beats = false;
  std::vector<NodeId> unreachable = {};  // the running nodes that this one cannot reach directly
  bool has_alarm = false;                // of memory or disk, on any node
  bool runs_probes = false;              // one node of the cluster does
  std::function<std::vector<Instance>()> broker_instances = {};

  bool is_leader() const { return leader == process.node; }
  WallMillis wall_ms() const { return static_cast<WallMillis>(now.wall_ms()); }
};

}  // namespace warren::registry
