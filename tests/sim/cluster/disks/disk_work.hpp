// The mix `disks`: unhealthy disks, and damage to the data of nodes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/rng.hpp"
#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

class World;

class DiskWork {
 public:
  // Requires: the world outlives it.
  DiskWork(World& world, std::uint64_t seed) : world_(world), rng_(seed) {}

  // One of the random faults.
  void inject_fault(Member& member);
  // A message was confirmed that only these nodes have.
  void on_confirmed_by_some(const std::set<NodeId>& holders);
  // Call regularly.
  void take_snapshots();
  // Whether a node has damage that may not be repaired yet.
  bool has_victim() const { return victim_ != nullptr; }
  // Requires: the faults have ended, and the cluster has converged. Damages further nodes, each after the repair of the
  // last one.
  void check_repairs();

 private:
  struct Snapshot {
    std::unique_ptr<Disk> disk;
    NodeId node;
    std::uint64_t generation = 0;
    raft::Configuration voters;
  };

  bool can_damage(const Member& member) const;
  bool can_restore(const Member& member) const;
  // Requires: can_damage().
  void damage(Member& member, bool prefers_snapshot);
  // Describes a replica that is not intact or not in sync; empty: there is none.
  std::string find_unrepaired() const;
  bool await_repair();
  // Damages the WALs of all nodes but one, so that elections must merge their replicas. At times the intact node misses
  // them.
  void damage_all_but_one();

  World& world_;
  Rng rng_;
  std::map<MemberIndex, Snapshot> snapshots_;
  Member* victim_ = nullptr;
  // The queues that had a second replica when the victim was damaged, if that was the only fault. A replica that is
  // created later cannot repair a chunk.
  std::set<QueueId> repairable_;
};

}  // namespace warren::sim::multi_node
