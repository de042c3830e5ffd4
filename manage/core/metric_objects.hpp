// The objects for which metrics are reported. Queues, connections and channels reuse the structs of their listings.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/counts/counts.hpp"
#include "broker/counts/removals.hpp"
#include "cluster/raft/raft.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/protocol/status.hpp"
#include "manage/queues/queue_rows.hpp"

namespace warren::shovel {
struct LinkStatus;
}

namespace warren::manage {

// Counters summed over all current and former clients and queues of a shard or node.
struct TrafficCounts {
  broker::MessageCounts messages;
  broker::SocketCounts sockets;
  broker::ChurnCounts churn;
  broker::MessageSizes sizes;
  broker::QueueHostCounts queues;
  std::uint64_t divergent_messages = 0;  // divergent messages that have not been republished yet
  broker::RemovalCounts removals = {};
  DamageCounts damage = {};

  TrafficCounts& operator+=(const TrafficCounts& more);
};

// Another member of the cluster.
struct PeerStats {
  std::string name;
  bool is_reachable = false;  // this node receives its heartbeats
  bool is_stalled = false;    // the peer is reachable, but does not process what this node sends
};

// Service registry statistics. The last three fields count this node's clients; the others cover the whole cluster.
struct RegistryStats {
  std::uint64_t services = 0;
  std::uint64_t instances = 0;
  std::uint64_t values = 0;
  std::uint64_t bytes = 0;
  std::uint64_t history_bytes = 0;
  std::uint64_t subscriptions = 0;
  std::uint64_t listeners = 0;
  std::uint64_t connections = 0;
};

struct NodeStats {
  ProcessStatus process;
  std::string cluster_name;
  std::string cluster_id;
  raft::Status controller;
  std::vector<PeerStats> peers;
  TrafficCounts traffic;
  std::string_view endpoint = {};       // the metric registry being scraped: "aggregated", "per-object" or "detailed"
  std::size_t queues_without_node = 0;  // queues whose owner is no longer a member
  std::size_t suspended_queues = 0;     // queues suspended with --suspend-queue
  std::optional<RegistryStats> service_registry = {};  // nullopt if the registry is disabled
  bool has_stale_definitions = false;  // the node's definitions may be outdated, so it withholds confirms
  std::uint64_t alarms_raised = 0;
};
// Counters of messages delivered to clients, for one queue type.
struct QueueTypeStats {
  const broker::MessageCounts& messages;
  std::string_view type;
};
struct DeadLetterStats {
  const std::array<std::uint64_t, 4>& dead;  // dead-lettered message counts, indexed by DeathReason
  std::uint64_t confirmed = 0;
  std::string_view strategy;
};
// Messages that were removed without a consumer's ack.
struct RemovalStats {
  broker::RemovalReason reason;
  std::uint64_t messages = 0;
};
// A file with certificates that a listener presents or trusts.
struct CertificateStats {
  std::string_view protocol;
  std::string_view file;
  std::int64_t expires_at_s = 0;  // Unix time at which the earliest certificate expires
};
// A queue with members (a quorum queue or stream) that has a replica on this node.
struct MemberStats {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& definition;
  NodeId self;
};
struct VhostStats {
  const broker::VhostDefinition& definition;
};
// A delayed exchange whose messages this node owns.
struct DelayedStats {
  const QueueListing& held;
};
struct LinkStats {
  const shovel::LinkStatus& status;
};
struct ExchangeStats {
  const broker::Catalog& catalog;
  const broker::Exchange& exchange;
};

}  // namespace warren::manage
