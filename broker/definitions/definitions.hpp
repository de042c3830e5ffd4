// Definitions: the objects in the replicated catalog, as plain values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/features.hpp"
#include "base/ids.hpp"
#include "base/secret.hpp"
#include "broker/definitions/policy.hpp"
#include "broker/definitions/slot_map.hpp"
#include "broker/definitions/sparse.hpp"

namespace warren::broker {

// The vhost and name of the internal exchange to which the broker publishes events about definitions.
inline constexpr std::string_view kEventVhost = "/";
inline constexpr std::string_view kEventExchange = "amq.rabbitmq.event";

// How a node stores definitions. A witness has neither queues nor clients. The values are stored on disk.
enum class NodeKind : std::uint8_t { none, disc, ram, witness };

// The reason why a node leaves its mirrored queues. The values are stored on disk.
enum class NodeExit : std::uint8_t { none, failure, shutdown, removal };

// Whether a running node should own replicated queues and lead the controller (decision 73). Later values are worse.
// The values are stored on disk.
enum class NodeHealth : std::uint8_t {
  healthy,
  partly_reachable,  // the node cannot reach another running node, and a third one reaches both
  slow_disk,         // its fsyncs take much longer than those of the other nodes
  failed_disk,       // its writes fail or hang
};

struct NodeDefinition {
  NodeId id;
  std::string name;  // the node name, such as "w1@localhost"
  NodeKind kind = NodeKind::disc;
  std::string host;  // the host on which the node's cluster port listens
  std::uint16_t cluster_port = 0;
  std::uint64_t incarnation = 0;  // identifies the node's last known process; zero if it has never started
  bool running = false;           // whether the controller has marked the node as running, whatever this node observes
  bool draining = false;
  std::uint64_t down_count = 0;  // how often the node was marked down
  // Whether the node is down but its process may still be running, so that its transient and exclusive queues are kept.
  bool may_return = false;
  // The level that the node last announced; never below the committed level.
  FeatureLevel feature_level = kFirstFeatureLevel;
  // Why the node is being removed from its mirrored queues over several commands, or `none`. It counts as running until
  // the last command marks it down, so clients of the remaining queues wait as they do before a failure is detected.
  NodeExit leaving = NodeExit::none;
  NodeHealth health = NodeHealth::healthy;  // the health of the process that `incarnation` identifies
  // The name of the node's zone. Nodes in one zone may fail together, so the replicas of a queue go to different zones.
  // A node with an empty zone name forms a zone of its own.
  std::string zone = {};
  // The node is moving all its replicas to other nodes, and will then be removed. Unlike `draining`, this survives a
  // restart.
  bool decommissioning = false;
};

// Whether an operator is about to stop or remove the node.
inline bool is_going_away(const NodeDefinition& node) { return node.draining || node.decommissioning; }

inline bool takes_new_queues(const NodeDefinition& node) {
  return node.running && !is_going_away(node) && node.kind != NodeKind::witness;
}

// The limits of a vhost. An unset value means no limit.
struct VhostLimits {
  std::optional<std::uint32_t> connections = {};
  std::optional<std::uint32_t> queues = {};
  friend bool operator==(const VhostLimits&, const VhostLimits&) = default;
};

struct VhostMetadata {
  std::string description = {};  // free text for operators and their tools
  std::vector<std::string> tags = {};
  std::string default_queue_type = {};  // the type of queues declared without x-queue-type; see default_type_of()
  bool tracing = false;                 // messages are copied to the exchange amq.rabbitmq.trace
  bool is_protected = false;            // the vhost cannot be deleted
  friend bool operator==(const VhostMetadata&, const VhostMetadata&) = default;
};

struct VhostDefinition {
  VhostId id;
  std::string name;
  VhostLimits limits = {};
  VhostMetadata metadata = {};
  // The lowest id of the queues that may not yet have the mirrors that their policies want (ReassignMirrors). Zero if
  // no reassignment is pending.
  QueueId reassign_from = {};
  // The queues that were deleted as empty or unused, in ascending order of id. Only nodes of the previous release read
  // this list (broker/catalog/previous_release.hpp).
  std::vector<QueueId> conditionally_deleted = {};

  static constexpr std::size_t kConditionallyDeletedMax = 256;
};

// The limits of a user. An unset value means no limit.
struct UserLimits {
  std::optional<std::uint32_t> connections = {};
  std::optional<std::uint32_t> channels = {};  // total over all the user's connections
  friend bool operator==(const UserLimits&, const UserLimits&) = default;
};

struct UserDefinition {
  std::string name;
  std::string password_hash;  // the salted hash (base/password); if empty, no password matches
  std::vector<std::string> tags;
  UserLimits limits = {};
  // The management UI sessions that the user has logged out of, identified by their expiry times in ascending order. If
  // the list is full, all sessions that expire before its first entry count as logged out too.
  std::vector<std::uint64_t> ended_logins = {};

  static constexpr std::size_t kEndedLoginsMax = 32;
  bool has_ended_login(std::uint64_t end_s) const {
    return std::ranges::binary_search(ended_logins, end_s) ||
           (ended_logins.size() == kEndedLoginsMax && end_s < ended_logins.front());
  }
};

// A number that a shovel or migration needs to continue after a restart, or on another node.
struct ProgressMark {
  std::string name;
  std::uint64_t value = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.number(2, self.value);
  }
};

// A runtime parameter: a setting that the broker stores for other programs and for its own components. Policies and
// vhost limits are not stored as parameters, although RabbitMQ's definitions contain them as such.
struct ParameterDefinition {
  VhostId vhost;          // the parameter's vhost; zero for a global parameter
  std::string component;  // the component, such as "shovel"; empty for a global parameter
  std::string name;
  std::string value;  // the value as JSON
  // The remaining fields apply only to parameters that the `shovel` module runs.

  // Distinguishes this parameter from earlier ones of the same name; zero if it was not validated and never runs.
  std::uint64_t id = 0;
  std::string author = {};                  // the user whose permissions apply; empty for an operator
  std::vector<ProgressMark> progress = {};  // the progress that the shovel or migration has saved, ordered by name
};

// The vhost of a new cluster, and its administrator.
struct FirstUser {
  std::string vhost = "/";
  std::string name = "guest";
  Secret password = "guest";
  std::vector<std::string> tags = {"administrator"};
  // Regular expressions for the resources in the vhost to which the user has access.
  std::string configure = ".*";
  std::string write = ".*";
  std::string read = ".*";
};

// A user's permissions in a vhost, as three regular expressions for resource names. A user without this record cannot
// access the vhost.
struct PermissionDefinition {
  VhostId vhost;
  std::string user;
  std::string configure;
  std::string write;
  std::string read;
};

// A user's permissions for one topic exchange, as two regular expressions for routing keys. Without this record, all
// keys are allowed. The exchange need not exist.
struct TopicPermissionDefinition {
  VhostId vhost;
  std::string user;
  std::string exchange;
  std::string write;
  std::string read;
};

struct ExchangeDefinition {
  ExchangeId id;
  VhostId vhost;
  std::string name;
  std::string type;
  bool durable = false;
  bool auto_delete = false;
  bool internal = false;
  amqp::Table arguments;
};

// The former epochs of a mirrored queue, for recovery from a netsplit (decision 24).
struct EpochHistory {
  // The last epoch whose messages the other side of a netsplit may have delivered too, or zero.
  Epoch last_split_epoch = {};
  // The last revision at which a command changed the owner, the epoch or the in-sync set; zero: none. A generation that
  // has missed this change may continue from a replica that lacks messages (shard/divergent/divergent_queue).
  Revision changed_revision = {};
  std::vector<Epoch> fork_epochs = {};  // only for nodes of the previous release (broker/catalog/previous_release.hpp)
  friend bool operator==(const EpochHistory&, const EpochHistory&) = default;
};

// A partitioned queue consists of ordinary queues with the same name, its partitions (decision 61). Partition 0 owns
// the bindings, and is the only one that a lookup by name finds.
struct Partitioning {
  QueueId first = {};  // the id of partition 0; zero if the queue is not partitioned
  PartitionNumber number = 0;

  // This field and the following ones are set only in partition 0. `count` is the number of partitions in use.
  // Partitions from this number on are retired: they get no slots, but keep their messages.
  PartitionNumber count = 0;
  PartitionNumber policy_count = 0;      // the last `partitions` value from a policy that took effect
  std::vector<QueueId> partitions = {};  // the id of each partition, by partition number; the list never gets shorter
  std::shared_ptr<const SlotMap> slots = {};  // maps each slot to one of `partitions`
  std::uint64_t vetoes = 0;                   // the number of VetoDeletion commands that were applied
};

// The wanted number of members of a queue, and the changes that are in progress (assignment/members.hpp).
struct MemberGroup {
  std::vector<NodeId> joining = {};  // mirrors that become members once they are in sync; until then they do not count
  // The members that will leave once a majority of the others holds every confirmed message; never all members.
  std::vector<NodeId> leaving = {};
  // The number of members that were lost with their data. They count for the majority until the owner has made sure
  // that the remaining members hold every confirmed message.
  std::uint8_t vacant_seats = 0;
  bool is_converted = false;  // the queue was converted from another type, which clients may still declare
  // The number of members that the placement planner maintains; zero means kDefaultGroupSize. In DeclareQueue, a queue
  // argument overrides this value, and zero means the default of the queue type.
  std::uint8_t wanted_size = 0;
  // Whether the queue is a quorum queue only because of default_queue_type, so that clients may expect a classic queue.
  bool has_default_type = false;
  friend bool operator==(const MemberGroup&, const MemberGroup&) = default;
};

// A pending change of a queue's nodes, which must wait for replication (assignment/moves.hpp).
struct QueueMove {
  NodeId to = {};           // the destination, which gets a replica unless it has one; none if the queue is not moving
  NodeId from = {};         // the node that loses its replica when `to` is in sync, if any
  bool takes_over = false;  // `to` becomes the owner when it is in sync
  friend bool operator==(const QueueMove&, const QueueMove&) = default;
};

// A replica that has missed an election whose winner may have lacked confirmed messages (docs/internals/election.md).
// It receives no replication batches, which would erase these messages, until an owner has merged it.
struct UnmergedReplica {
  static constexpr std::size_t kGapsMax = 16;

  // The last replication batch of the election's winner, with the same fields as broker::ReplicaVersion.
  struct WinnerVersion {
    Epoch epoch;  // the epoch of the batch; never zero
    std::uint64_t batch = 0;
    friend bool operator==(const WinnerVersion&, const WinnerVersion&) = default;
  };

  NodeId node;
  // The replica version of the election's winner. Only a replica with a higher version can hold messages that the
  // winner lacks. Nullopt if the winner was damaged or had no version, in which case any replica can.
  std::optional<WinnerVersion> version = {};
  // The first and the last position of each range that the winner lacked, ascending. Not empty.
  std::vector<Position> gaps = {};
  friend bool operator==(const UnmergedReplica&, const UnmergedReplica&) = default;
};

// The replicas of a durable queue that are kept unchanged, because each may be the last one with a confirmed message. A
// replica is released only by an owner that has won its election, or by the removal of its node. Empty without the
// feature kRetainedReplicas.
struct RetainedReplicas {
  // The nodes that were a mirror or the owner of this classic queue, and are now neither.
  std::vector<NodeId> former_mirrors = {};
  // The replicas that an owner must still merge, on nodes in any role; each node at most once.
  std::vector<UnmergedReplica> unmerged = {};
  // The absent nodes for which an election or a chunk repair has waited because of damage. This list and `unmerged`
  // together contain at most limits::kNodesMax entries.
  std::vector<NodeId> awaited = {};
  friend bool operator==(const RetainedReplicas&, const RetainedReplicas&) = default;

  bool empty() const { return former_mirrors.empty() && !has_protected(); }
  // Returns the node's entry in `unmerged`, or null.
  const UnmergedReplica* find_unmerged(NodeId node) const {
    const auto found = std::ranges::find(unmerged, node, &UnmergedReplica::node);
    return found == unmerged.end() ? nullptr : &*found;
  }
  // Whether the node's replica is *protected*: it is listed in `unmerged` or `awaited`, so no owner replicates to it.
  bool is_protected(NodeId node) const { return find_unmerged(node) != nullptr || contains(awaited, node); }
  bool has_protected() const { return !unmerged.empty() || !awaited.empty(); }
  // Returns the nodes that are listed in `unmerged` and then those in `awaited`, each node once.
  std::vector<NodeId> protected_nodes() const {
    std::vector<NodeId> nodes;
    for (const UnmergedReplica& replica : unmerged) nodes.push_back(replica.node);
    for (const NodeId node : awaited)
      if (!contains(nodes, node)) nodes.push_back(node);
    return nodes;
  }
  bool has(NodeId node) const { return contains(former_mirrors, node) || is_protected(node); }
};

// What operators have done to a queue since its declaration. All partitions of a queue have the same values.
struct QueueControls {
  std::uint64_t paused_at_s = 0;  // when the queue was paused, in seconds since 1970; zero if it is not paused
  // The argument values that UpdateQueue has replaced, which clients may still declare
  // (broker/queue/former_arguments.hpp).
  amqp::Table former_arguments = {};
  friend bool operator==(const QueueControls&, const QueueControls&) = default;
};

struct QueueDefinition {
  QueueRef ref;
  VhostId vhost;
  std::string name;
  bool durable = false;
  bool auto_delete = false;
  SessionRef exclusive_owner;  // the session that owns an exclusive queue; none for other queues
  amqp::Table arguments;
  NodeId owner;
  ShardIndex declared_on = 0;           // shard of the declaring session; the owner uses the same shard
  QueueType type = QueueType::classic;  // set by the declaration, and changed only by ConvertQueue
  bool syncing = false;                 // an operator has requested that mirrors get the old messages they lack
  // Whether `arguments` is incomplete, because the definition comes from the manifest of a ram node that held no
  // replica of the queue, or ran version 0.6.0 or older. Never true in the cluster's catalog.
  bool lacks_arguments = false;
  // The nodes with a mirror, oldest first, excluding the owner. All are running, unless the owner is down or the queue
  // has members.
  std::vector<NodeId> mirrors = {};
  // The in-sync mirrors, in the order in which they joined. For a classic queue, these hold every confirmed message.
  // For a queue with members, these have caught up and follow closely, which makes them good candidates but guarantees
  // nothing.
  std::vector<NodeId> in_sync = {};
  std::uint64_t mirrors_version = 0;  // grows with every change of owner, mirrors, in_sync, group or retained
  // The last epoch in which a classic queue lost all its mirrors, or zero. The mirrors dropped their replicas then, so
  // their answers to an election of that epoch may be outdated.
  Epoch unmirrored_epoch = {};
  QueueMove move = {};  // the move in progress, if any; both its `to` and `from` hold replicas
  Sparse<EpochHistory> history = {};
  Sparse<Partitioning> partitioning = {};
  Sparse<MemberGroup> group = {};
  Sparse<RetainedReplicas> retained = {};
  Sparse<QueueControls> controls = {};

  // Whether the owner and the mirrors are fixed nodes, of which a majority must hold each message.
  bool has_members() const {
    return type == QueueType::quorum || type == QueueType::stream || type == QueueType::delayed;
  }
  bool is_paused() const { return controls->paused_at_s != 0; }
  // Whether the queue is paused, or its arguments were ever updated.
  bool has_controls() const { return is_paused() || !controls->former_arguments.empty(); }
  bool is_partition() const { return static_cast<bool>(partitioning->first); }
  // Whether this queue holds the messages of the delayed exchange with the same name.
  bool is_delayed() const { return type == QueueType::delayed; }
  // Whether the queue is hidden from clients, which cannot refer to it by name.
  bool is_hidden() const { return partitioning->number != 0 || is_delayed(); }
  // The id by which clients and operators know the queue.
  QueueId whole_id() const { return is_partition() ? partitioning->first : ref.id; }
  bool exclusive() const { return static_cast<bool>(exclusive_owner.id); }
  bool mirrored_by(NodeId node) const { return std::find(mirrors.begin(), mirrors.end(), node) != mirrors.end(); }
  bool has_replica_on(NodeId node) const { return owner == node || mirrored_by(node); }
  // Whether the node stores a replica, including a retained one that receives no new messages.
  bool is_stored_on(NodeId node) const { return has_replica_on(node) || retained->has(node); }
  // Returns whether the queue and its messages survive a restart of its node. An exclusive queue ends with its
  // connection.
  bool survives_restart() const { return durable && !exclusive(); }
};

// The queues that a rebalance spreads over the nodes.
struct RebalanceScope {
  std::optional<QueueType> type = {};  // the type of the queues to rebalance; nullopt for all types
  std::string vhost_pattern = {};      // regular expressions for vhost and queue names; an empty pattern matches all
  std::string queue_pattern = {};
  bool keeps_replicas = false;  // only owners change, so no messages are copied
  friend bool operator==(const RebalanceScope&, const RebalanceScope&) = default;
};

// The last rebalance that an operator requested. It is stored in the catalog so that the next leader can continue it
// (cluster/placement).
struct RebalanceDefinition {
  static constexpr std::size_t kLargeQueuesMax = 1000;
  // The values are stored on disk.
  enum class State : std::uint8_t { none, running, finished, cancelled };

  RebalanceScope scope = {};
  // Queues that move only if moving the others is not enough, and in this order. The catalog itself does not know the
  // sizes of queues.
  std::vector<QueueId> large_queues = {};
  State state = State::none;
  Revision begun_at = {};  // the revision at which the rebalance began, which identifies it
  // The nodes that were eligible at the start; the rebalance waits while any of them is ineligible.
  std::vector<NodeId> nodes = {};

  bool is_running() const { return state == State::running; }
};

enum class DestinationKind : std::uint8_t { queue, exchange };

// A binding is identified by all of its fields. The order of the arguments does not matter.
struct BindingDefinition {
  ExchangeId source;
  DestinationKind kind = DestinationKind::queue;
  std::uint64_t destination = 0;  // value of a QueueId or an ExchangeId
  std::string routing_key;
  amqp::Table arguments;
};

struct NumberedBinding {
  std::uint64_t number = 0;  // order of creation within the catalog
  BindingDefinition binding;
};

// Detects changes of the catalog, for caches in this process. A revision alone is not enough: a catalog that replaces
// another may come from a different log and have the same revision.
struct CatalogVersion {
  std::uint64_t instance = 0;  // grows when the catalog is replaced and when the set of unreachable nodes changes
  Revision revision = {};
  friend bool operator==(const CatalogVersion&, const CatalogVersion&) = default;
};

// The maximum number of generation ids that a GenerationHistory keeps.
inline constexpr std::size_t kGenerationsMax = 16;

// The state of a Raft log at the moment when a forced recovery began a new generation from it.
struct GenerationStart {
  Epoch epoch = {};    // the highest epoch at that time
  QueueId queue = {};  // the last queue id assigned up to `revision`
  std::uint64_t epoch_offset = 0;
  Revision revision = {};       // the last revision of the former generation
  bool is_from_backup = false;  // the founder's replicas may be older than its catalog says
  // The numbers of revisions and of queue ids just before the start that other nodes may not share. The founder applied
  // these entries without knowing that they were committed, and other nodes may have committed different entries.
  std::uint64_t doubtful_revisions = 0;
  std::uint64_t doubtful_queues = 0;

  Revision shared_revision() const { return Revision(revision.value - doubtful_revisions); }
  QueueId shared_queue() const { return QueueId(queue.value - doubtful_queues); }
  friend bool operator==(const GenerationStart&, const GenerationStart&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.epoch.value);
    visit.number(2, self.queue.value);
    visit.number(3, self.epoch_offset);
    visit.number(4, self.revision.value);
    visit.flag(5, self.is_from_backup);
    visit.number(6, self.doubtful_revisions);
    visit.number(7, self.doubtful_queues);
  }
};

// The generations from which this Raft log descends, followed by its own. Empty for the cluster's original log.
struct GenerationHistory {
  std::vector<std::uint64_t> ids = {};  // the ids of the latest generations, ending with the log's own
  // The highest epoch at this generation's start; higher epochs with this log's offset began in this generation.
  Epoch floor = {};
  QueueId queues = {};  // the last queue id at this generation's start; queues with higher ids were declared in it
  // The state at the start of each of the last generations in `ids`, in the same order.
  std::vector<GenerationStart> starts = {};
  // Queues with members are suspended, because no majority of the nodes has run in this generation yet
  // (are_members_suspended()).
  bool suspends_members = false;
  friend bool operator==(const GenerationHistory&, const GenerationHistory&) = default;

  // Returns the id of the log's own generation, which is zero for the cluster's original log.
  std::uint64_t current() const { return ids.empty() ? 0 : ids.back(); }
  // Returns whether the log belongs to that generation or descends from it.
  bool contains(std::uint64_t id) const { return std::find(ids.begin(), ids.end(), id) != ids.end(); }
};

// The catalog's counters: the last assigned ids, so that none is reused; the epochs that this log may assign
// (assignment/epoch_numbers); and the feature level.
struct CatalogCounters {
  VhostId vhost;
  ExchangeId exchange;
  QueueId queue;
  std::uint64_t binding = 0;
  Revision revision;
  NodeId node;
  std::uint64_t epoch_offset = 0;
  Epoch epoch_floor = {};
  GenerationHistory generations = {};
  FeatureLevel feature_level = 0;  // the committed level, which all members have announced; it never falls
  // Whether there has ever been a queue with members. While this is false, searches for such queues can be skipped.
  bool has_had_members = false;
};

// A whole catalog as plain values. Each list is in order of identity, without duplicates.
struct Definitions {
  std::string cluster_name;
  RebalanceDefinition rebalance = {};
  std::vector<NodeDefinition> nodes;
  std::vector<VhostDefinition> vhosts;
  std::vector<UserDefinition> users;
  std::vector<PermissionDefinition> permissions;
  std::vector<TopicPermissionDefinition> topic_permissions = {};
  std::vector<PolicyDefinition> policies;
  std::vector<ParameterDefinition> parameters = {};
  std::vector<ExchangeDefinition> exchanges;
  std::vector<QueueDefinition> queues;
  std::vector<NumberedBinding> bindings;
  CatalogCounters counters;
};

}  // namespace warren::broker
