// The mix `quorum`: the mix of mirrored queues with quorum queues, conversions, changes of members and clock steps.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/rng.hpp"
#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

class World;

// Client queues whose names begin with this are quorum queues for their whole life. Other ones are converted at times.
inline constexpr char kQuorumPrefix = 'q';

class QuorumWork {
 public:
  // Requires: the world outlives it.
  QuorumWork(World& world, std::uint64_t seed) : world_(world), rng_(seed) {}

  // One action of an operator.
  void operate(Member& at);
  // Call after every step, before its effects are carried out. Notes which disks get which messages, and checks that
  // every in-sync set is a majority.
  void observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects);
  // Checks that a majority of disks has got the message.
  void on_confirmed(std::size_t publish);
  // An operator asks that node to remove another one, which may have the only complete copy of a queue.
  void on_removal(const Member& at, NodeId node);

 private:
  void on_written(const Member& member, const broker::Message& message);
  void check_catalog(const broker::Catalog& catalog);

  World& world_;
  Rng rng_;
  std::map<std::size_t, std::set<MemberIndex>> disks_;    // by publish
  std::map<std::string, std::size_t> smallest_majority_;  // by queue, of all catalogs so far
};

}  // namespace warren::sim::multi_node
