// The mix `quorum`: the mix of mirrored queues with quorum queues, conversions, changes of members and clock steps.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/cluster/member.hpp"
#include "tests/sim/cluster/quorum/version_checks.hpp"
#include "tests/sim/cluster/wal_follower.hpp"

namespace warren::sim::multi_node {

class World;

// Client queues whose names begin with this are quorum queues for their whole life. Other ones are converted at times.
inline constexpr char kQuorumPrefix = 'q';

class QuorumWork {
 public:
  // Requires: the world outlives it.
  QuorumWork(World& world, std::uint64_t seed) : world_(world), rng_(seed), versions_(world) {}

  // One action of an operator.
  void operate(Member& at);
  // Call after every step, before its effects are carried out. Notes which disks get which messages, and checks that
  // a majority of new members has every confirmed one.
  void observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects);
  // Call before the shard learns that its WAL is durable up to this write.
  void on_durable(const Member& member, ShardIndex index, shard::WriteNumber write);
  // Checks that a majority of the members has the message on disk.
  void on_confirmed(std::size_t publish);

 private:
  // A quorum queue, by the newest catalog that any node has seen.
  struct Group {
    std::pair<Epoch, std::uint64_t> version;  // with that of its mirrors
    std::vector<NodeId> members;
    std::size_t needed_replicas = 0;     // a majority, less the copies that removed nodes may have taken with them
    std::vector<std::size_t> confirmed;  // publishes
  };

  // The WAL of one shard of one process.
  struct Wal {
    std::uint64_t incarnation = 0;
    shard::WriteNumber last_write = 0;
    WalFollower follower = {};
    std::deque<std::pair<shard::WriteNumber, std::size_t>> unsynced = {};  // publishes, ascending by write
  };

  // Returns the number of the publish, if the message is one of a quorum queue.
  std::optional<std::size_t> on_written(const Member& member, const broker::Message& message);
  void on_synced(const Member& member, Wal& wal, shard::WriteNumber write);
  void on_new_catalog(const broker::Catalog& catalog);
  void check_majority(std::size_t publish);

  World& world_;
  Rng rng_;
  std::map<std::size_t, std::set<NodeId>> nodes_;   // by publish: those that have written it
  std::map<std::size_t, std::set<NodeId>> synced_;  // those of them on which it may be durable
  std::map<std::pair<MemberIndex, ShardIndex>, Wal> wals_;
  VersionChecks versions_;
  std::map<std::string, Group> groups_;  // by name
  bool has_forked_ = false;
};

}  // namespace warren::sim::multi_node
