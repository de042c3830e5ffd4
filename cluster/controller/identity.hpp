// Identity and addresses of this node, and the controller's settings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/proposals/definition_limits.hpp"
#include "cluster/controller/status/node_status.hpp"
#include "cluster/failure_detector.hpp"
#include "cluster/netsplit/handling.hpp"
#include "cluster/placement/settings.hpp"
#include "cluster/raft/settings.hpp"

namespace warren::cluster {

struct NodeIdentity {
  NodeId self{1};
  std::string name = "warren@localhost";
  broker::NodeKind kind = broker::NodeKind::disc;
  std::string host = "localhost";  // the host at which other nodes reach this node's cluster port
  std::uint16_t cluster_port = 0;
  std::uint64_t generation = 1;   // generation of the Raft log; chosen by the founder
  std::uint64_t incarnation = 1;  // identifies this process among all runs of the node; never zero
  std::uint64_t boot_id = 1;      // boot id of the operating system
  // Whether this node founds a new cluster, unless its disk already contains a Raft log.
  bool bootstraps = true;
  // The members that this node knows before it has received the catalog.
  std::vector<broker::NodeDefinition> known_nodes;
  // Whether the node serves clients from the start, or only after start_app.
  bool serves = true;
  FeatureLevel feature_level = kFeatureLevel;  // the feature level that this process supports
  // Whether this node founded its cluster while some seeds did not answer. Those seeds may already have a cluster
  // (decision 35).
  bool is_provisional = false;
  // The availability zone that this process was started with. The replicas of a queue go to different zones.
  std::string zone = {};
  // Whether the cluster may have removed this node: an earlier process asked for the removal, and ended before it had
  // stored a new identity.
  bool may_have_left = false;
  // Whether this process has started from a restored backup, whose log may lack committed entries.
  bool is_restored = false;
  WallMs started_at_ms = 0;  // wall-clock time at which this process started
};

struct ControllerSettings {
  raft::RaftSettings raft{.heartbeat_ms = 100, .election_ms = 400, .rule = {kDiscMember}, .applies_in_steps = true};
  Instant ram_delay_ms = 150;      // election delay of ram nodes
  Instant witness_delay_ms = 200;  // election delay of witnesses
  DetectorSettings detector{.heartbeat_ms = 100, .down_after_ms = 600};
  // How long a node must be down before its process counts as ended, even if it still runs.
  Instant ended_after_ms = 60'000;
  // How long clients wait for a node, a majority or a queue that may return (decision 33).
  Instant wait_limit_ms = broker::timeouts::kDefaultWaitLimit_ms;
  NodeStatus status = {};  // initial status of this node
  NetsplitHandling partition = {};
  DefinitionLimits definition_limits = {};
  PlacementSettings placement = {};

  // Returns the Raft settings for a node of this kind.
  raft::RaftSettings raft_of(broker::NodeKind kind) const {
    raft::RaftSettings settings = raft;
    settings.storage = log_storage(kind);
    if (kind == broker::NodeKind::ram) settings.election_delay_ms = ram_delay_ms;
    if (kind == broker::NodeKind::witness) settings.election_delay_ms = witness_delay_ms;
    return settings;
  }
};

// Address of a seed node, parsed from text such as "w2@host:25673". The port is 0 if not given.
struct SeedAddress {
  std::string host;
  std::uint16_t port = 0;
};
// Parses a seed such as "w2@host:25673". Returns an empty address if the text is invalid.
SeedAddress parse_seed(std::string_view text);

// The host part of a node name; localhost if there is none.
std::string host_of_node(std::string_view name);

// Convert a node kind to and from its name. Parsing also accepts "disk" for "disc".
std::string_view node_kind_text(broker::NodeKind kind);
bool parse_node_kind(std::string_view text, broker::NodeKind& kind);

}  // namespace warren::cluster
