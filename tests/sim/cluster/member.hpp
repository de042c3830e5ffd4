// One node of a simulated cluster: its shards, its disk, and the state of its driver.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "cluster/raft/types.hpp"
#include "shard/shard.hpp"
#include "tests/sim/world/event_queue.hpp"
#include "tests/sim/world/storage.hpp"

namespace warren::sim::multi_node {

// Index in World::members_. It never changes, while the node id is valid for one membership.
using MemberIndex = std::size_t;

// The batch stream with another node was reset.
struct LaneReset {
  MemberIndex with = 0;
  shard::PeerReset input;
};
// A batch that has come on the lane of another thread.
struct LaneBatch {
  MemberIndex from = 0;
  std::uint64_t resets = 0;  // that the lane's thread had seen
  shard::PeerBatchReceived input;
};
// An item that one thread of a node gives another one.
using Posted = std::variant<shard::ShardInput, LaneReset, LaneBatch, shard::MoveSession>;

// A shard and the state of its thread.
struct ShardThread {
  ShardThread() = default;
  ShardThread(ShardThread&&) = default;

  std::unique_ptr<shard::Shard> shard;
  Storage::Inputs inputs;                       // from the disk and from sockets, to process at once
  std::deque<Posted> posted;                    // by other threads; one PostDue is scheduled for each
  std::map<MemberIndex, std::uint64_t> resets;  // of the stream with each other node, as far as it has seen them
  Instant armed_ms = kNever;
  std::uint64_t ticks_at_once = 0;
  Micros ticked_at = -1;
  Revision seen_revision;  // at the last ClusterChecks::observe_copy()
};

struct Member {
  MemberIndex index = 0;
  cluster::NodeIdentity identity;
  EventQueue disk_events;
  std::unique_ptr<Storage> storage;
  ShardIndex shards = 0;                           // of the present or last process
  std::vector<ShardThread> threads;                // one per shard; empty: it is not running
  shard::Shard* shard = nullptr;                   // the controller shard; null: it is not running
  std::map<SessionId, ShardIndex> session_shards;  // without the sessions that are moving
  bool member = false;                             // has a node id: it bootstrapped the cluster or joined it
  bool leaving = false;                            // it is stopping in order
  bool retiring = false;                           // it stays down until it is removed
  bool lost_power = false;                         // and has not started since
  bool serving = false;                            // accepts clients
  bool busy = false;                               // its steps do little, and the next one comes late
  Instant clock_offset_ms = 0;
  Micros wall_offset = 0;  // the error of its wall clock
  Micros frozen_until = 0;
  Micros thawed_at = 0;
  Micros started_at = 0;
  std::map<NodeId, std::string> peers;  // their names
  std::uint64_t sessions_given = 0;
  cluster::DiskStatus reported_disk;  // to its controller shard
  // State at the last ClusterChecks::observe().
  Revision seen_revision;
  std::uint64_t seen_generation = 0;
  raft::Configuration seen_configuration;
  // State at the last World::on_member_changed().
  struct Watched {
    std::uint64_t generation = 0;
    raft::Role role = raft::Role::follower;
    raft::Index commit = 0;
  };
  Watched watched;
  Micros rejects_since = -1;  // since when it rejects definitions; negative: it accepts them
  raft::LogId last_acked;     // of a ram node, from its file: a candidate needs a log up to here to get its vote

  bool up() const { return shard != nullptr; }
  bool frozen(Micros now) const { return frozen_until > now; }
  bool disc() const { return identity.kind == broker::NodeKind::disc; }
  const cluster::Controller* controller() const { return shard == nullptr ? nullptr : shard->controller(); }
  // The shard that has the queue or its mirror, if this node has one. Requires: up().
  ShardIndex shard_of(const broker::QueueDefinition& queue) const {
    return static_cast<ShardIndex>(queue.declared_on % shards);
  }
  const shard::QueueHost& host_of(const broker::QueueDefinition& queue) const {
    return threads[shard_of(queue)].shard->queues();
  }
  bool leads() const {
    const cluster::Controller* own = controller();
    return own != nullptr && own->status().role == raft::Role::leader;
  }
};

}  // namespace warren::sim::multi_node
