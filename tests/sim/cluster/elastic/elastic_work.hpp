// The mix `elastic`: one of the mixes `swarm`, `quorum` and `partitions`, in which the planner runs and operators
// rebalance, move queues and decommission nodes. The checks of that mix stay in force, and a decommission excuses no
// loss. In the end the shares must be even, and then nothing may move.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

class World;

// The command that transfer_queue proposes for a node that has no in-sync replica.
broker::MoveQueue move_owner(const broker::QueueDefinition& queue, NodeId to);

class ElasticWork {
 public:
  // Chooses the settings of the planner. Requires: the world outlives it.
  ElasticWork(World& world, std::uint64_t seed);

  // Requires: the world has its members, and none has started.
  void choose_zones();
  // One action of an operator. Returns false if it leaves the turn to the other mix.
  bool operate(Member& at);
  bool is_last_known_peer(const Member& node) const;
  void decommission(Member& at, const Member& node);
  // Periodic: shuts down the nodes that the cluster has removed.
  void shut_down_removed();

  // These two require a cluster without faults. Decommissions must end, unless they have a reason to wait.
  void finish_decommissions();
  void check_end();

 private:
  // By queue: its owner, and then its mirrors in order of identity.
  using Places = std::map<QueueId, std::vector<NodeId>>;

  void propose(Member& at, broker::Command command);
  // These require a leader.
  const broker::Catalog& catalog() const;
  Places places() const;
  bool is_removed(const Member& member) const;
  bool may_stay(const broker::NodeDefinition& node) const;
  bool has_divergent_messages(NodeId node) const;
  bool awaits_consumers() const;
  bool rebalance();
  void check_shares();

  World& world_;
  Rng rng_;
  bool has_zones_ = false;
  bool was_disturbed_ = false;       // a node was unhealthy during the last rebalance, and so has received no replicas
  std::set<NodeId> decommissioned_;  // operators have asked for it at some time
};

}  // namespace warren::sim::multi_node
