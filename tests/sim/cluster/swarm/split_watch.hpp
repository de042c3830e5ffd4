// Follows the generations of a swarm's cluster. Records the facts from which the balance judges messages after a split
// or a forced recovery, and checks how each split ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "tests/sim/cluster/member.hpp"
#include "tests/sim/cluster/swarm/history.hpp"

namespace warren::sim::multi_node::swarm {

class SplitWatch {
 public:
  // Requires: the arguments outlive this.
  SplitWatch(SimContext& sim, History& history, const std::vector<std::unique_ptr<Member>>& members)
      : sim_(sim), history_(history), members_(members) {}

  // Call after every step of a shard, before its effects are carried out.
  void observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects);
  // A client of this node has got a confirm.
  void on_accepted(const Member& server);
  // Call before a backup replaces the node's disk.
  void on_restore(const Member& member);

 private:
  struct KnownQueue {
    QueueId id;
    bool is_durable = false;
    bool has_other_replica = false;  // another node has every confirmed message
    Micros owned_since = kNotYet;    // by this node; kNotYet: another node owns it
  };
  // What a node had after its last step.
  struct NodeView {
    std::uint64_t incarnation = 0;
    broker::CatalogVersion version;
    broker::GenerationHistory generations;
    std::map<std::size_t, KnownQueue> queues;  // by their index in the History
    cluster::LogGeneration log;
    Micros log_since = 0;
    Micros commits_without_disc_since = kNotYet;  // it has a leader and a majority, but no disc node
    Micros served_at = kNotYet;       // when this process first confirmed a publish in a generation that it has begun
    std::set<std::size_t> divergent;  // the queues of which it holds divergent messages
    bool is_restored = false;         // the next process starts from a backup
  };
  struct ShardView {
    std::uint64_t incarnation = 0;
    broker::GenerationHistory generations;
    std::map<QueueId, std::uint64_t> ready;  // messages of the durable queues that the shard owns
  };

  void observe_log(const Member& member, const shard::ShardEffects& effects);
  void observe_catalog(const Member& member);
  void observe_shard(const Member& member, ShardIndex index);
  void note_replicas(const Member& member, std::size_t number, const broker::QueueDefinition& queue);
  void on_deleted(const Member& member, std::size_t number, const KnownQueue& queue);
  void check_deleted_queues(const Member& member, const shard::Shard& shard, const ShardView& former);
  void check_discarded(const Member& member, ShardIndex index, const broker::GenerationHistory& former);

  SimContext& sim_;
  History& history_;
  const std::vector<std::unique_ptr<Member>>& members_;
  std::map<MemberIndex, NodeView> nodes_;
  std::map<std::pair<MemberIndex, ShardIndex>, ShardView> shards_;
  std::set<std::uint64_t> visited_;  // the generations of the Raft log in which a node had a client or an operator
  Micros disc_node_up_at_ = 0;       // the last time at which the process of any disc node existed
};

}  // namespace warren::sim::multi_node::swarm
