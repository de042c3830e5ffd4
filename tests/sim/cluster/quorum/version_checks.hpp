// Checks the steps of the argument in docs/internals/election.md for queues with members. A broken step loses a message
// only together with further faults at the right moment, which few seeds have. These checks need just the step itself.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

class World;

class VersionChecks {
 public:
  // Requires: the world outlives it.
  explicit VersionChecks(World& world) : world_(world) {}

  // The node has written this version of the queue to its WAL.
  void on_version(NodeId node, QueueId queue, const broker::ReplicaVersion& version);
  // Call after every step, when its versions are noted. Requires: no forced recovery has happened, because the epochs
  // of two generations cannot be compared.
  void observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects);

 private:
  // The node and shard of a resender, and its number for the publishes to one queue.
  using Producer = std::tuple<NodeId, ShardIndex, std::uint32_t>;

  void check_fence(const Member& member, const mirror::ReplicationMessage& sent);
  void check_contents(const Member& member, const broker::QueueDefinition& queue);
  void check_confirm(const Member& owner, const broker::QueueDefinition& queue);

  World& world_;
  std::map<std::pair<NodeId, QueueId>, Epoch> versioned_;                 // the highest epoch so far
  std::map<std::tuple<NodeId, std::uint64_t, QueueId>, Epoch> answered_;  // by process: its last election
  std::map<Producer, QueueId> queue_of_;
  std::map<std::pair<MemberIndex, ShardIndex>, broker::CatalogVersion> versions_;  // after the last step of a shard
};

}  // namespace warren::sim::multi_node
