// The mix of the registry: drives its clients as server/registry does, and checks the stores of the nodes.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/cluster/registry/registry_client.hpp"

namespace warren::sim::multi_node {

class World;

class RegistryWork {
 public:
  // Requires: the world has chosen its timeouts.
  RegistryWork(World& world, std::uint64_t seed);

  std::size_t client_count() const { return clients_.size(); }
  // Schedules the next one.
  void take_turn(std::size_t client);
  void change_vhost(Member& at);

  // A process is about to start with these settings.
  void on_start(const Member& member, shard::ShardSettings& settings);
  // It is about to end.
  void on_crash(const Member& member, CrashKind kind);
  void on_effects(Member& member, const shard::ShardEffects& effects);
  // Requires: the cluster has converged.
  void check_end();

 private:
  // The store of a disc node when its process ended.
  struct Remembered {
    std::uint64_t generation = 0;
    raft::Index applied = 0;
    std::vector<std::string> snapshot;
  };

  // The node learns of it later.
  void close(RegistryClient& client);
  void deliver(const Member& member, const registry::Output& output);
  void check_vhosts(const Member& member);
  // Returns the first thing that has not come to rest; empty: all has.
  std::string unsettled() const;
  Micros random(Micros bound) { return static_cast<Micros>(rng_.below(static_cast<std::uint64_t>(bound))); }

  World& world_;
  Rng rng_;
  RegistryScene scene_;
  registry::Settings settings_;
  std::deque<RegistryClient> clients_;
  std::map<MemberIndex, Remembered> remembered_;
};

}  // namespace warren::sim::multi_node
