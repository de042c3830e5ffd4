// Records which disks have each message, and how each copy has ended. It decides nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/sim/cluster/member.hpp"
#include "tests/sim/cluster/wal_follower.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// A message in a queue. It stays the same if it is republished, and so gets another position.
struct MessageKey {
  std::string queue;
  std::size_t number = 0;  // its body begins with it
  auto operator<=>(const MessageKey&) const = default;
};

// Returns the number with which the body begins.
std::size_t number_of(const broker::Message& message);

enum class ReplicaFate : std::uint8_t {
  intact,
  unsynced,   // a crash has taken it before it was durable
  released,   // its node has erased it after the queue had moved on to other replicas
  corrupt,    // its chunk cannot be read, but the queue still lists it
  destroyed,  // recovery has not found it on a damaged disk
  forgotten,  // an operator has removed its node
  erased,     // by its node, for any other reason
};

class ReplicaLedger {
 public:
  // A copy of the message has just been lost or erased, although no owner has removed the message.
  struct EndedReplica {
    MessageKey message;
    bool is_dropped_early = false;  // by a former mirror whose successors are not in sync
  };
  using EndedReplicas = std::vector<EndedReplica>;

  // Requires: the context outlives this.
  explicit ReplicaLedger(const SimContext& sim) : sim_(sim) {}

  // Call after every step, before its effects are carried out.
  EndedReplicas on_step(const Member& member, ShardIndex index, const shard::ShardEffects& effects);
  EndedReplicas on_recovery(const Member& member, const shard::RecoveredNode& recovered);
  // Call with each new version of a queue's mirrors.
  void on_assignment(const broker::QueueDefinition& queue);
  // The queue no longer relies on its former mirrors, for example because it has no mirror policy.
  void forget_former_mirrors(QueueId queue) { relied_on_.erase(queue); }
  // The next recovery shows what this has destroyed.
  void on_damage(NodeId node) { damaged_at_.try_emplace(node, sim_.now); }
  void on_chunks_damaged(const Member& member);
  // A read also shows which messages have lost a body that several chunks share.
  void on_chunk_read(NodeId node, const shard::ChunkReply& reply);
  void on_forgotten(NodeId node);

  // Returns `intact` if any copy of the message is, and otherwise the fate of the copy that ended last. Unsynced and
  // released copies do not count, so `unsynced` means that there was no other copy.
  ReplicaFate fate_of(const MessageKey& message) const;
  std::size_t intact_replicas(const MessageKey& message) const;
  bool has_replica(const MessageKey& message, ReplicaFate fate) const;
  // Returns the messages that the node's disk has at these positions of the queue.
  std::set<MessageKey> messages_at(NodeId node, QueueId queue, const broker::PositionSet& positions) const;
  // Lists the message's copies, for the report of a violation.
  std::string describe(const MessageKey& message) const;

 private:
  using Place = std::tuple<NodeId, QueueId, Position>;
  struct History;
  struct Replica {
    Place place;
    History* message = nullptr;
    ReplicaFate fate = ReplicaFate::intact;
    Micros since = 0;                            // it has had this fate
    Epoch ended_in = {};                         // of its queue, when this class learned of its end
    bool is_spare = false;                       // the queue has moved on to other replicas
    std::optional<broker::ChunkKey> chunk = {};  // none: only the WAL has it
  };
  struct History {
    MessageKey key;
    std::map<Place, Replica> replicas = {};
    bool is_removed = false;  // by a serving owner, or with its queue
  };
  // The queues that a shard served when its step began.
  struct ServedQueues {
    broker::CatalogVersion version;
    std::set<QueueId> ids;
  };

  void on_written(const Place& place, std::optional<broker::ChunkKey> chunk, const broker::Message& message,
                  const broker::Catalog& catalog);
  void on_removed(const Member& member, ShardIndex index, const broker::WalRecord& record, EndedReplicas& ended);
  void end(Replica& replica, ReplicaFate fate, Micros at);
  void for_each_replica_on(NodeId node, const std::function<void(Replica&)>& visit);

  const SimContext& sim_;
  std::map<MessageKey, History> messages_;
  std::map<Place, Replica*> places_;     // the last copy at each
  std::map<NodeId, Micros> damaged_at_;  // since their last recoveries
  std::map<NodeId, Micros> chunks_damaged_at_;
  std::map<QueueId, Epoch> epochs_;
  std::map<QueueId, std::set<NodeId>> relied_on_;  // owners and mirrors since forget_former_mirrors()
  std::map<std::pair<std::uint64_t, ShardIndex>, ServedQueues> served_;  // by incarnation
  std::map<std::pair<std::uint64_t, ShardIndex>, WalFollower> wals_;     // likewise
};

}  // namespace warren::sim::multi_node
