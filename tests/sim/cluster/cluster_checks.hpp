// Checks the promises and invariants of a cluster.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/sim/cluster/member.hpp"
#include "tests/sim/cluster/timeouts.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

enum class EntityType : std::uint8_t { vhost, user, exchange, queue };

// State of an operator's or client's request. `unknown`: it failed after it was sent, and may still be committed.
enum class RequestState : std::uint8_t { none, sent, committed, unknown };

// A vhost, user, exchange or queue with a unique name.
struct Entity {
  EntityType type = EntityType::vhost;
  std::string name;
  NodeId owner;  // of a queue
  std::string owner_name;
  bool transient = false;  // of a queue: ends with its owner's process
  bool of_client = false;  // a queue that clients use; operators do not delete it
  bool exclusive = false;  // an exclusive queue of a client; operators do not delete it
  RequestState created = RequestState::none;
  RequestState deleted = RequestState::none;
  std::optional<std::size_t> dead_letters = {};  // of a queue with expiry: the queue that gets its dead letters
  bool gets_dead_letters = false;
  bool is_converted = false;      // an operator has asked for that
  bool requeues_to_tail = false;  // at times a quorum queue without a delivery limit
  std::uint64_t created_in = 0;   // generation of the log that committed it
  std::uint64_t deleted_in = 0;
  std::uint64_t requested_in = 0;  // of a client's queue: catalog_generation() of its node when it was declared
  Epoch epoch = {};                // of a queue: the present one

  void set_owner(const broker::QueueDefinition& queue) {
    owner = queue.owner;
    epoch = queue.ref.epoch;
  }
};

struct Publish {
  std::size_t queue = 0;  // index of the entity
  bool confirmed = false;
  bool acked = false;  // a client acked it, or received it without acks
  bool seen = false;
  bool transient = false;
  bool is_divergent = false;  // persistent, and confirmed by a generation that was abandoned
  std::uint64_t sender = 0;   // connection of a client
  Epoch epoch = {};           // of the queue, as the client's node knew it
  // For dead letters: the generation of the node that delivered it last, and whether a delivery had the redelivered
  // flag.
  std::uint64_t dead_letter_got_in = 0;
  bool dead_letter_marked = false;
  // Facts for the LossJudge.
  bool has_outlived_holders = false;         // every process that had to keep it in memory has ended
  bool is_of_losing_side = false;            // published or confirmed in a generation that was abandoned
  bool precedes_unsynced_promotion = false;  // later its owner was removed while no mirror was in sync
};

// Stands for the generation of a node that others have replaced as the owner of a queue, and that does not know it yet.
inline constexpr std::uint64_t kMinority = 1;

// The catalog's id of its generation; 0 before the first forced recovery.
std::uint64_t catalog_generation(const Member& member);

// For the event log.
std::string describe_group(const raft::Configuration& configuration);

class ClusterChecks {
 public:
  explicit ClusterChecks(SimContext& sim) : sim_(sim) {}

  void set_timeouts(const Timeouts& timeouts) { timeouts_ = timeouts; }

  // ---- during the run ----

  // The member has recovered after a power loss. Catalog revisions that only it had seen, and that its disk lost, may
  // come again with other contents.
  void on_state_lost(const Member& member, Revision stored);
  void forget_generation(std::uint64_t generation);
  // Checks that a ram node or witness has stored no definitions except its own queues, and no Raft log.
  void check_disk_of_ram_node(const Member& member, const shard::RecoveredNode& recovered);
  // Call after a step of the controller shard. Checks that a term has one leader, and that equal revisions have equal
  // catalogs.
  void observe(Member& member);
  // Call after a step of another shard. Checks that its catalog equals that of the controller shard.
  void observe_copy(Member& member, ShardIndex index);
  // Checks that a node votes once per term under one member id.
  void on_vote(const raft::MessageHeader& by, NodeId candidate);
  // A node has reported a definition as committed. `disc_seen_at`: the last time at which a disc node was alive.
  void on_committed(std::size_t entity, bool removal, const Member& by, Micros disc_seen_at);
  void check_disc_node_alive(const Member& by, Micros disc_seen_at);
  // An operator asked to remove the node: its queues may be deleted, now or later.
  void on_leaving(NodeId node) { leaving_.insert(node); }
  bool is_erased(NodeId node) const { return erased_.contains(node); }
  bool is_leaving(NodeId node) const { return leaving_.contains(node); }

  // An operator has erased or discarded the data directory of the node.
  void on_data_erased(NodeId node) { erased_.insert(node); }

  // Operators have removed the data of a majority, and the cluster continues with this catalog. Later changes are lost.
  void on_majority_lost(const broker::Catalog& catalog);

  // ---- at the end ----

  // Requires: all live nodes have the same catalog.
  void check_definitions(const Member& any);
  // Whether its queue, or the target of its dead letter, is gone. False before check_definitions().
  bool has_ended_with_queue(const Publish& publish) const;
  // Whether what this generation of the log has committed may be lost.
  static bool is_abandoned(std::uint64_t generation, const Member& any);
  // Requires: the connection that declared the queue is still open.
  void check_exclusive_queue(const Member& any, const Entity& queue);

  // Dead letters are published at least once. A repeated one has the redelivered flag, unless a node has lost the
  // record of what it had sent: by a power loss, or by a crash while its full disk could not store that record.
  void got_dead_letter(std::size_t publish, bool redelivered, std::uint64_t generation);

  std::vector<Entity>& entities() { return entities_; }
  std::vector<Publish>& publishes() { return publishes_; }
  // Whether the catalog has the entity.
  static bool exists_in(const broker::Catalog& catalog, const Entity& entity);

  std::map<std::string, long> counts;

 private:
  void check_arguments(const Member& member);

  SimContext& sim_;
  Timeouts timeouts_;
  std::vector<Entity> entities_;
  std::vector<Publish> publishes_;
  std::set<NodeId> leaving_;
  std::set<NodeId> erased_;
  std::map<std::string, broker::QueueDefinition> first_definitions_;  // by name
  std::set<std::size_t> lost_queues_;       // and other entities that are not in the final catalog
  std::set<std::size_t> abandoned_queues_;  // declared in an abandoned generation; only divergent messages are kept
  std::map<std::pair<std::uint64_t, raft::Term>, std::pair<NodeId, std::uint64_t>> leaders_;
  std::map<std::tuple<std::uint64_t, raft::Term, NodeId, raft::MemberId>, NodeId> votes_;
  struct Seen {
    std::string snapshot;
    std::string by;
    bool alone = false;  // no other node can have seen it
  };
  std::map<std::pair<std::uint64_t, std::uint64_t>, Seen> catalogs_;  // by generation and revision
};

}  // namespace warren::sim::multi_node
