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

// The internal exchange to which the broker publishes events about definitions.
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
  std::string name;  // "w1@localhost"
  NodeKind kind = NodeKind::disc;
  std::string host;  // address of its cluster port
  std::uint16_t cluster_port = 0;
  std::uint64_t incarnation = 0;  // identifies the last known process; zero: not started yet
  bool running = false;           // according to the controller, not to this node
  bool draining = false;
  std::uint64_t down_count = 0;  // how often the node was marked down
  // The node is down, but its process may still run: its transient and exclusive queues are kept.
  bool may_return = false;
  FeatureLevel feature_level = kFirstFeatureLevel;  // as last announced; never below the committed level
  // Set while the node is being removed from its mirrored queues in parts. It counts as running until the last part
  // marks it down, so clients of the remaining queues wait as they do before a failure is detected.
  NodeExit leaving = NodeExit::none;
  NodeHealth health = NodeHealth::healthy;  // applies to the process with `incarnation`
  // Nodes of one zone may fail together, so the replicas of a queue go to different zones. A node with an empty zone is
  // a zone of its own.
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
  std::string description = {};  // for operators and their tools, like the tags
  std::vector<std::string> tags = {};
  std::string default_queue_type = {};  // for queues declared without x-queue-type; see default_type_of()
  bool tracing = false;                 // messages are copied to the exchange amq.rabbitmq.trace
  bool is_protected = false;            // the vhost cannot be deleted
  friend bool operator==(const VhostMetadata&, const VhostMetadata&) = default;
};

struct VhostDefinition {
  VhostId id;
  std::string name;
  VhostLimits limits = {};
  VhostMetadata metadata = {};
  // The queues from this id on may not yet have the mirrors that their policies want (ReassignMirrors). None if no
  // reassignment is pending.
  QueueId reassign_from = {};
  // Only for nodes of the previous release (broker/catalog/previous_release.hpp); ascending.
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
  std::string password_hash;  // see base/password; empty matches no password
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

// A setting that the broker stores for other programs and for its own components. Policies and limits of vhosts are not
// stored as parameters, though RabbitMQ's definitions contain them as such.
struct ParameterDefinition {
  VhostId vhost;          // none: a global parameter
  std::string component;  // "shovel"; empty for a global parameter
  std::string name;
  std::string value;  // JSON
  // The remaining fields apply only to parameters that the `shovel` module runs.
  std::uint64_t id =
      0;  // distinguishes it from former parameters of this name; zero: it was not checked, and never runs
  std::string author = {};                  // the user whose permissions apply; empty: an operator
  std::vector<ProgressMark> progress = {};  // ordered by name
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

// Three regular expressions for resource names. A user without this record cannot access the vhost.
struct PermissionDefinition {
  VhostId vhost;
  std::string user;
  std::string configure;
  std::string write;
  std::string read;
};

// Two regular expressions for routing keys of one topic exchange. Without this record all keys are allowed. The
// exchange need not exist.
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
  QueueId first = {};  // partition 0; none: the queue is not partitioned
  PartitionNumber number = 0;

  // This field and the following ones are set only in partition 0. `count` is the number of partitions in use.
  // Partitions from this number on are retired: they get no slots, but keep their messages.
  PartitionNumber count = 0;
  PartitionNumber policy_count = 0;           // the last value of the policy key that took effect
  std::vector<QueueId> partitions = {};       // by number; the list never gets shorter
  std::shared_ptr<const SlotMap> slots = {};  // refers only to `partitions`
  std::uint64_t vetoes = 0;                   // the number of VetoDeletion commands that were applied
};

// The wanted number of members of a queue, and the changes that are in progress (assignment/members.hpp).
struct MemberGroup {
  std::vector<NodeId> joining = {};  // mirrors that become members once they are in sync; until then they do not count
  // Members that leave once a majority of the rest holds everything; never all members.
  std::vector<NodeId> leaving = {};
  // Members that are gone with their data. They count for the majority until the owner has made sure that the rest has
  // every confirmed message.
  std::uint8_t vacant_seats = 0;
  bool is_converted = false;  // the queue has had another type, which clients may still declare
  // The number of members that the planner restores; zero: kDefaultGroupSize. In DeclareQueue an argument overrides it,
  // and zero means the default of the type.
  std::uint8_t wanted_size = 0;
  // It is a quorum queue only because of default_queue_type, so its application may expect a classic one.
  bool has_default_type = false;
  friend bool operator==(const MemberGroup&, const MemberGroup&) = default;
};

// A pending change of a queue's nodes, which must wait for replication (assignment/moves.hpp).
struct QueueMove {
  NodeId to = {};           // gets a replica, unless it has one; none: the queue does not move
  NodeId from = {};         // loses its replica when `to` is in sync; none: no node does
  bool takes_over = false;  // `to` becomes the owner when it is in sync
  friend bool operator==(const QueueMove&, const QueueMove&) = default;
};

// A replica that has missed an election whose winner may have lacked confirmed messages (docs/internals/election.md).
// It receives no replication batches, which would erase these messages, until an owner has merged it.
struct UnmergedReplica {
  static constexpr std::size_t kGapsMax = 16;

  // A replica's last batch, as in broker::ReplicaVersion.
  struct WinnerVersion {
    Epoch epoch;  // not zero
    std::uint64_t batch = 0;
    friend bool operator==(const WinnerVersion&, const WinnerVersion&) = default;
  };

  NodeId node;
  // The winner's version. Only a replica with a higher version can hold more than the winner. None if the winner was
  // damaged or had no version, so that any replica can.
  std::optional<WinnerVersion> version = {};
  // The first and the last position of each range that the winner lacked, ascending. Not empty.
  std::vector<Position> gaps = {};
  friend bool operator==(const UnmergedReplica&, const UnmergedReplica&) = default;
};

// The replicas of a durable queue that are kept unchanged, because each may be the last one with a confirmed message. A
// replica is released only by an owner that has won its election, or by the removal of its node. Empty without the
// feature kRetainedReplicas.
struct RetainedReplicas {
  // The nodes that have lost their place as a mirror or as the owner of a classic queue, and have not regained one.
  std::vector<NodeId> former_mirrors = {};
  std::vector<UnmergedReplica> unmerged = {};  // nodes in any role, each at most once
  // Absent nodes for which an election or a chunk repair has waited because of damage. Together with `unmerged`, at
  // most limits::kNodesMax.
  std::vector<NodeId> awaited = {};
  friend bool operator==(const RetainedReplicas&, const RetainedReplicas&) = default;

  bool empty() const { return former_mirrors.empty() && !has_protected(); }
  // Returns the node's entry in `unmerged`, or null.
  const UnmergedReplica* find_unmerged(NodeId node) const {
    const auto found = std::ranges::find(unmerged, node, &UnmergedReplica::node);
    return found == unmerged.end() ? nullptr : &*found;
  }
  // A replica is *protected* while it is unmerged or awaited: no owner replicates to it.
  bool is_protected(NodeId node) const { return find_unmerged(node) != nullptr || contains(awaited, node); }
  bool has_protected() const { return !unmerged.empty() || !awaited.empty(); }
  // Returns the nodes with protected replicas, each once, those in `unmerged` first.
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
  std::uint64_t paused_at_s = 0;  // seconds since 1970; zero: the queue is not paused
  // The values that UpdateQueue has replaced, which clients may still declare (broker/queue/former_arguments.hpp).
  amqp::Table former_arguments = {};
  friend bool operator==(const QueueControls&, const QueueControls&) = default;
};

struct QueueDefinition {
  QueueRef ref;
  VhostId vhost;
  std::string name;
  bool durable = false;
  bool auto_delete = false;
  SessionRef exclusive_owner;  // none: not exclusive
  amqp::Table arguments;
  NodeId owner;
  ShardIndex declared_on = 0;           // shard of the declaring session; the owner uses the same shard
  QueueType type = QueueType::classic;  // set by the declaration, and changed only by ConvertQueue
  bool syncing = false;                 // an operator has requested that mirrors get the old messages they lack
  // `arguments` is incomplete, because the definition comes from the manifest of a ram node that had no replica of the
  // queue, or ran version 0.6.0 or older. Never true in the cluster's catalog.
  bool lacks_arguments = false;
  // Oldest first, without the owner. Only running nodes, unless the owner is down or the queue has members.
  std::vector<NodeId> mirrors = {};
  // The in-sync mirrors, in the order in which they joined. For a classic queue, these hold every confirmed message.
  // For a queue with members, these have caught up and follow closely, which makes them good candidates but guarantees
  // nothing.
  std::vector<NodeId> in_sync = {};
  std::uint64_t mirrors_version = 0;  // grows with every change of owner, mirrors, in_sync, group or retained
  // The last epoch in which a classic queue lost all its mirrors, or zero. The mirrors dropped their replicas then, so
  // their answers to an election of that epoch may be outdated.
  Epoch unmirrored_epoch = {};
  QueueMove move = {};  // both `to` and `from` hold replicas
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
  std::optional<QueueType> type = {};  // none: all
  std::string vhost_pattern = {};      // regular expressions; an empty one matches every name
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
  Revision begun_at = {};          // identifies this rebalance
  std::vector<NodeId> nodes = {};  // the eligible nodes at the start; the rebalance waits while one is not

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

// A log stores the ids of this many generations.
inline constexpr std::size_t kGenerationsMax = 16;

// The state of a log when a forced recovery began a generation from it.
struct GenerationStart {
  Epoch epoch = {};    // the highest epoch
  QueueId queue = {};  // the last id assigned up to `revision`
  std::uint64_t epoch_offset = 0;
  Revision revision = {};       // the last one of the former generation
  bool is_from_backup = false;  // the founder's replicas may be older than its catalog says
  // The founder also applied entries that it did not know to be committed, and other nodes may have committed different
  // ones in their place. This many revisions and queue ids before the start are therefore not known to be shared.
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

// The generations from which this log descends, and its own. Empty for the log that the cluster began with.
struct GenerationHistory {
  std::vector<std::uint64_t> ids = {};       // the last one is the log's own; only the latest are kept
  Epoch floor = {};                          // epochs above it with this log's offset began in this generation
  QueueId queues = {};                       // queues with higher ids were declared in this generation
  std::vector<GenerationStart> starts = {};  // one for each of the last `ids`, in the same order
  bool suspends_members = false;  // no majority of the nodes has run in this generation yet (are_members_suspended)
  friend bool operator==(const GenerationHistory&, const GenerationHistory&) = default;

  // The log's own generation; zero for the one that the cluster began with.
  std::uint64_t current() const { return ids.empty() ? 0 : ids.back(); }
  // Returns whether the log belongs to that generation or descends from it.
  bool contains(std::uint64_t id) const { return std::find(ids.begin(), ids.end(), id) != ids.end(); }
};

// The last identities assigned, so that none is reused, the epochs that this log may assign
// (assignment/epoch_numbers), and the feature level.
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
  FeatureLevel feature_level = 0;  // committed: all members have announced it. It never falls.
  // Whether there has ever been a queue with members. Until then nothing needs to look for one.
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
