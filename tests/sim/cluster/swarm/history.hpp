// The record of a swarm: the requests of its clients and operators, their results, and the lives of queues. The checks
// decide from this record alone which rule may have removed a message or a queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/definitions/definitions.hpp"
#include "tests/sim/cluster/swarm/features.hpp"

namespace warren::sim::multi_node::swarm {

// Stands for an event that has not happened: it is before all times.
inline constexpr Micros kNotYet = -1;

// Why a queue may have been deleted. More than one may be true.
struct DeletionCauses {
  bool request = false;      // queue.delete
  bool expiry = false;       // x-expires, or the policy key
  bool last_client = false;  // auto-delete, or the end of the connection of an exclusive queue
  bool node_ended = false;   // the queue does not survive a restart of its owner, or the owner was removed

  bool any() const { return request || expiry || last_client || node_ended; }
};

// One life of a queue: clients declare a deleted queue again under the same name.
struct QueueLife {
  QueueId id;
  Revision created_at;  // the first revision that was seen with it
  Micros first_seen = 0;
  Micros deleted_at = kNotYet;
  DeletionCauses causes = {};     // set with deleted_at
  bool was_failing_over = false;  // likewise: its last owner had not begun to serve
  // A request that was sent at this time has been answered by the owner of this epoch.
  Micros used_at = kNotYet;
  Epoch used_in = {};
};

// A deletion of a queue in one generation. Unlike a QueueLife, it needs no single order of catalogs.
struct Deletion {
  QueueId id;
  Micros at = 0;
  std::vector<std::uint64_t> lineage;  // the ids of its generation's ancestors, and then its own
  // By generation: messages that the queue had at that time on another side of a split.
  std::map<std::uint64_t, std::set<std::size_t>> held_elsewhere = {};
};

struct QueueHistory {
  broker::QueueDefinition declaration;    // every client declares it like this
  bool allows_no_ack = false;             // clients may get and consume without acks
  bool may_be_converted = false;          // an operator has asked for another type
  std::vector<amqp::Table> updates = {};  // all changes of its arguments that were ever requested
  std::vector<QueueLife> lives = {};      // in order; only the last one may exist

  // In any generation.
  std::vector<Deletion> deletions = {};
  std::set<NodeId> holders = {};           // the nodes that have had a replica
  bool has_lacked_target = false;          // a catalog had it, but not the queue that gets its dead letters
  Micros last_replica_replaced = kNotYet;  // a backup has replaced the disk with the only replica of some messages

  // Requests without a final answer stay open for ever: they may take effect at any time.
  int open_deletes = 0;
  int open_deletes_if_unused = 0;
  int open_purges = 0;
  bool was_consumed = false;  // basic.consume was sent
  Micros last_purge_answered = kNotYet;

  Micros last_owner_change = kNotYet;   // of any partition
  Micros last_owner_removal = kNotYet;  // an operator has removed the node of any partition from the cluster
  // Set at the end of the run. The dead letters that it keeps count towards a limit, or a partition's share of a limit
  // is smaller than a message.
  bool may_stay_full = false;
  std::map<std::int64_t, std::size_t> messages_by_offset = {};  // of a stream, as its consumers have seen them

  bool is_stream() const { return declaration.type == broker::QueueType::stream; }
  QueueLife* present_life() { return lives.empty() || lives.back().deleted_at != kNotYet ? nullptr : &lives.back(); }
};

struct ExchangeHistory {
  std::string name;
  ExchangeKind kind;
  bool is_gone = false;  // it was deleted, although a declaration that was still open may have created it again

  bool is_delayed() const { return kind.type == "x-delayed-message"; }
  bool keeps_history() const { return kind.type == "x-recent-history"; }
};

struct BindingHistory {
  std::size_t source = 0;  // an exchange
  broker::DestinationKind kind = broker::DestinationKind::queue;
  std::size_t destination = 0;  // a queue, or an exchange with a lower number than the source
  Micros requested_at = 0;
  std::optional<Revision> revision = {};  // catalogs from this one on have it; none: it is not confirmed
  bool may_be_removed = false;
};

// The answers of clients to the deliveries of a message from one queue.
struct Receipt {
  bool is_acked = false;     // or delivered without acks
  bool is_rejected = false;  // without requeue
};

enum class PublishState : std::uint8_t {
  sent,         // not answered; it may or may not be in its queues
  uncommitted,  // in a transaction for which no commit was sent; it must be in no queue
  accepted,     // confirmed or committed
  refused,      // nacked or returned
};

// A queue with one particular binding.
struct BoundQueue {
  std::size_t queue = 0;
  std::uint64_t generation = 0;
  std::uint64_t binding = 0;  // its number in that generation
  auto operator<=>(const BoundQueue&) const = default;
};

struct MessageHistory {
  PublishState state = PublishState::sent;
  Micros published_at = 0;
  Micros accepted_at = kNotYet;
  std::optional<std::size_t> exchange = {};  // none: the default exchange
  std::size_t queue = 0;                     // with the default exchange
  Revision revision = {};                    // every shard of the publisher's node had at least this catalog
  std::vector<QueueId> known_queues = {};    // in the catalog of any of these shards
  std::uint64_t generation = 0;              // of that node's catalog
  std::set<BoundQueue> bound_queues = {};    // on that node, from the publish until it was accepted
  bool is_persistent = true;
  bool has_ttl = false;
  bool may_be_answered_early = false;  // its node did not withhold confirms until the route was final
  std::size_t body_bytes = 0;
  std::map<std::size_t, Receipt> receipts = {};  // by queue
};

// The rules that may have been in effect for a queue at any time.
struct Rules {
  std::int64_t least_expires_ms = kUnreached;
  std::int64_t least_limit_bytes = kUnreached;
  bool has_ttl = false;
  bool has_length_limit = false;
  bool drops_head = false;  // implies has_length_limit
  bool has_delivery_limit = false;
  bool has_retention = false;
  bool has_dead_letter_policy = false;  // a policy names the exchange
  bool has_at_most_once = false;
  bool promotes_any_mirror = false;
};

struct History {
  std::vector<QueueHistory> queues;
  std::vector<ExchangeHistory> exchanges;
  std::vector<BindingHistory> bindings;
  std::vector<MessageHistory> messages;            // the body begins with the index
  std::vector<broker::PolicyDefinition> policies;  // all that were ever requested

  Micros last_process_end = kNotYet;
  Micros last_node_removal = kNotYet;  // when one was requested or committed
  Micros last_restore = kNotYet;
  std::set<NodeId> removed_nodes;                // set at the end of the run
  std::uint64_t last_generation = 0;             // likewise
  std::map<std::uint64_t, Micros> discarded_at;  // when a running node first discarded each losing generation
  // The Raft log had more than one generation, or only one member, or a node was restored. There is then no single
  // order of catalogs, and a definition may be lost with its generation, so the lives of the queues are not known.
  bool has_forked = false;
  // Set at the end of the run: a delayed exchange still has messages for a queue that stays full.
  bool has_waiting_delayed = false;
  // Set at the end of the run: the divergent messages that a node still stores, by the name of their queue.
  std::set<std::pair<std::string, std::size_t>> still_divergent;

  // Follows RabbitMQ's documentation, not the product's code.
  Rules rules_of(const QueueHistory& queue) const;
};

}  // namespace warren::sim::multi_node::swarm
