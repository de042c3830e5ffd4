// Catalog commands. A command is checked when it is applied, and the same command on the
// same catalog has the same result on every node. Commands refer to objects by name where the proposer's catalog may be
// out of date.
#pragma once

#include <concepts>
#include <string>
#include <variant>
#include <vector>

#include "base/out_of_line.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/changes.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/definitions/deletion_cause.hpp"

namespace warren::broker {

// A command that the owner of a queue proposes based on its own observations. It may be applied much later, under
// another owner. So it names the owner's epoch, and Catalog::apply() executes it only in that epoch.
template <class Kind>
concept OwnerCommand = requires(const Kind& command) {
  { command.decided_in() } -> std::same_as<QueueRef>;
};

struct AddVhost {
  std::string name;
};

// Deletes a vhost. A large vhost first loses its permissions, and then its objects in parts (Catalog::rest_of).
struct DeleteVhost {
  std::string name;
};

// Creates a user, or changes password and tags of an existing one. Its limits stay; those in the command are ignored.
struct PutUser {
  UserDefinition user;
  bool must_be_new = false;  // fail if the user exists (feature kCheckedUserCreation)
};

// Changes the password of an existing user.
struct SetPassword {
  std::string user;
  std::string password_hash;  // the new hash; if empty, no password matches
};

struct SetUserTags {
  std::string user;
  std::vector<std::string> tags;
};

struct DeleteUser {
  std::string name;
};

struct SetPermission {
  std::string vhost;
  std::string user;
  std::string configure;
  std::string write;
  std::string read;
};

struct ClearPermission {
  std::string vhost;
  std::string user;
};

struct SetTopicPermission {
  std::string vhost;
  std::string user;
  std::string exchange;
  std::string write;
  std::string read;
};

struct ClearTopicPermission {
  std::string vhost;
  std::string user;
  std::string exchange;  // the exchange whose permission is cleared; if empty, all exchanges
};

// Replaces all limits of a vhost. Existing connections and queues stay.
struct SetVhostLimits {
  std::string vhost;
  VhostLimits limits;
};

struct SetVhostMetadata {
  std::string vhost;
  VhostMetadata metadata;
};

// Replaces all limits of a user. Existing connections and channels stay.
struct SetUserLimits {
  std::string user;
  UserLimits limits;
};

// Logs out of the management UI, by revoking the cookie that is valid until `end_s`.
struct EndLogin {
  std::string user;
  std::uint64_t end_s = 0;
};

// Creates or replaces a parameter.
struct SetParameter {
  std::string vhost;      // the parameter's vhost; empty for a global parameter
  std::string component;  // the component, such as "shovel"; empty for a global parameter
  std::string name;
  std::string value;     // the value as JSON
  std::uint64_t id = 0;  // the new ParameterDefinition::id; passing the current id keeps the stored progress
  std::string author = {};
};

// Records the progress of a shovel or migration. Has no effect unless the parameter exists with this id.
struct SetProgress {
  std::string vhost;
  std::string component;
  std::string name;
  std::uint64_t id = 0;
  std::vector<ProgressMark> marks = {};  // these replace the stored marks with the same names
  bool is_finished = false;              // the work is complete, so the command deletes the parameter
};

struct ClearParameter {
  std::string vhost;
  std::string component;
  std::string name;
};

// Declares an exchange. The catalog ignores the id in the definition, and assigns a new id.
struct DeclareExchange {
  ExchangeDefinition exchange;
};

struct DeleteExchange {
  VhostId vhost;
  std::string name;
  bool if_unused = false;
};

// Declares a queue. The catalog ignores the id in the definition, and assigns a new id. A nonzero Partitioning::count
// overrides the partition count from the arguments and the policy.
struct DeclareQueue {
  QueueDefinition queue;
};

// Deletes a queue without asking its owner. It is used for operators, for a queue whose owner is away, and for a
// partitioned queue, which has several owners. It names the queue's id, so that a later queue of the same name is safe.
struct DeleteQueue {
  QueueId queue;
  // For an if-unused or if-empty deletion of a partitioned queue, its agreement_fingerprint() from before the
  // partitions were asked to agree. The command fails if the fingerprint has changed since. Zero for an unconditional
  // deletion.
  std::uint64_t agreed_under = 0;
};

// Deletes a queue because its owner has decided so (shard/queues/queue_deletions.hpp). No effect if another process
// owns the queue by now: a queue without mirrors keeps its epoch when its node restarts. No effect either if the queue
// has become partitioned, because the owner has seen only one partition.
struct DeleteOwnedQueue {
  QueueRef queue;
  std::uint64_t incarnation = 0;  // identifies the owner's process
  DeletionCause cause = DeletionCause::request;
  bool has_condition = false;  // the request had if-empty or if-unused

  QueueRef decided_in() const { return queue; }
};

// Deletes the exclusive queues of a connection that has ended.
struct DeleteExclusiveQueues {
  SessionRef owner;
};

struct Bind {
  VhostId vhost;
  std::string source;
  DestinationKind kind = DestinationKind::queue;
  std::string destination;
  std::string routing_key;
  amqp::Table arguments;
};

struct Unbind {
  Bind binding;
};

// Adds a node that has not started yet to the cluster. Has no effect if it is already a member and has never started.
// Fails if the existing member is of another NodeKind. Also fails if that member has run before, unless it is down and
// `replaces` names its last process.
struct AddNode {
  std::string name;
  NodeKind kind = NodeKind::none;
  std::string host;
  std::uint16_t cluster_port = 0;
  // To replace a member that has lost its data, the incarnation (process identity) of its last process; otherwise zero.
  std::uint64_t replaces = 0;
  // The node's own level; the command fails if it is below the committed level.
  FeatureLevel feature_level = kFirstFeatureLevel;
};

// Marks a node as running and serving clients. If its incarnation is new, the transient state of the previous process
// is removed.
struct NodeUp {
  NodeId node;
  std::uint64_t incarnation = 0;
  std::string host;
  std::uint16_t cluster_port = 0;
  // The highest epoch of the messages that the node holds from another generation, or none if all were reported.
  Epoch last_epoch = {};
  // The node's own level; the command fails if it is below the committed level.
  FeatureLevel feature_level = kFirstFeatureLevel;
  std::string zone = {};
};

// Marks a node as down, because its process with this incarnation has ended or is unreachable. Has no effect if the
// node runs another process.
struct NodeDown {
  NodeId node;
  std::uint64_t incarnation = 0;
  bool orderly = false;  // the node announced its shutdown
  // Whether the process may still be running. If so, its transient and exclusive queues stay until a NodeDown without
  // this flag, or until another process of the node starts.
  bool may_return = false;
};

// Removes the node from the cluster and deletes its queues, the durable ones included.
struct RemoveNode {
  NodeId node;
  // Identifies the node's last process that the sender knew. The command fails if the node has started another process
  // since. Zero disables this check.
  std::uint64_t incarnation = 0;
  // Marks the command as the last step of a decommission. It then fails if the decommission was cancelled, or if a
  // queue or the cluster still needs the node.
  bool if_decommissioned = false;
};

// Starts or stops draining a node. A draining node gets no clients and no new queues. Draining ends with the process.
struct SetDraining {
  NodeId node;
  bool draining = false;
  // The process to drain; the command fails if the node runs another; zero disables this check.
  std::uint64_t incarnation = 0;
  // Fail if the node's decommission was cancelled, or if a queue or the cluster still needs the node.
  bool if_decommissioned = false;
};

// Begins or cancels the decommission of a node, which the placement planner carries out. Cancelling also cancels the
// queue moves from that node and ends its draining. Fails if no other disc node would remain.
struct SetDecommissioning {
  NodeId node;
  bool on = false;
};

// Records a node's health. A node with a failed disk leaves the in-sync sets, and loses its replicated queues to
// healthy nodes. With other problems, the node transfers them itself. No effect if the node is down or runs another
// process.
struct SetNodeHealth {
  NodeId node;
  std::uint64_t incarnation = 0;
  NodeHealth health = NodeHealth::healthy;
};

struct SetClusterName {
  std::string name;
};

// Creates or replaces a policy.
struct SetPolicy {
  std::string vhost;
  PolicyDefinition policy;  // the policy; its `vhost` field is ignored
};

struct ClearPolicy {
  std::string vhost;
  PolicyKind kind = PolicyKind::user;
  std::string name;
};

// Adds a mirror to the in-sync set or removes it. The queue's owner in that epoch proposes it. An in-sync mirror holds
// every confirmed message, and confirms wait for it; they stop waiting once it is removed. For members, see
// QueueDefinition::in_sync.
struct SetInSync {
  QueueId queue;
  Epoch epoch;
  // The QueueDefinition::mirrors_version that the owner knows; the command has no effect if it has changed.
  std::uint64_t mirrors_version = 0;
  NodeId node;
  bool in_sync = false;

  QueueRef decided_in() const { return {queue, epoch}; }
};

// Completes one of the pending membership changes in QueueDefinition::group. The owner proposes it when a majority of
// the resulting members holds every confirmed message.
struct ChangeMembers {
  enum class Kind : std::uint8_t {
    add,           // the joining node becomes a member, and takes a vacant seat if there is one
    remove,        // the leaving node loses its replica
    remove_seats,  // members that were lost with their data (vacant seats) stop counting for the majority
  };

  QueueRef queue;
  // The QueueDefinition::mirrors_version that the owner knows; the command has no effect if it has changed.
  std::uint64_t mirrors_version = 0;
  Kind kind = Kind::add;
  NodeId node = {};  // the joining or leaving node; none for remove_seats

  QueueRef decided_in() const { return queue; }
};

// Replaces QueueDefinition::retained. The winner of an election adds the replicas that it could not ask, before it
// serves. A serving owner removes those that it no longer needs. Requires: the feature kRetainedReplicas.
struct SetRetained {
  QueueRef queue;
  // The QueueDefinition::mirrors_version that the owner knows; the command has no effect if it has changed.
  std::uint64_t mirrors_version = 0;
  RetainedReplicas replicas = {};

  QueueRef decided_in() const { return queue; }
};

// Makes an in-sync mirror the queue's owner, and the former owner a mirror. Operators propose it too, so it fails with
// an error if the queue's epoch has changed. The fields are the stored form; use the named constructors.
struct TransferOwner {
  QueueId queue;
  Epoch epoch;
  NodeId to;
  bool is_conceded = false;

  // Returns a command for a planned transfer of the queue to `mirror`. Requires: `mirror` is in sync.
  static TransferOwner to_mirror(QueueRef queue, NodeId mirror) { return {queue.id, queue.epoch, mirror, false}; }
  // Returns a command by which the owner passes the queue to the winner of its election, which need not be in sync. The
  // former owner leaves the in-sync set.
  static TransferOwner concession(QueueRef queue, NodeId winner) { return {queue.id, queue.epoch, winner, true}; }
  // Returns a command that keeps the owner, but begins a new epoch with another election.
  static TransferOwner new_epoch(QueueRef queue) { return {queue.id, queue.epoch, NodeId(), true}; }

  QueueRef decided_in() const { return {queue, epoch}; }
};

// Starts or stops copying old messages to mirrors that lack them, whatever the policy says.
struct SyncMirrors {
  QueueId queue;
  bool on = false;
};

// Gives the vhost's queues with ids `from` to `through` the mirrors and partitions that their policies want. Has no
// effect unless `from` is the vhost's reassign_from. The proposer chooses `through`, so that the result does not depend
// on the work that each node counts.
struct ReassignMirrors {
  VhostId vhost;
  QueueId from;
  QueueId through;
  bool is_vhost_full = false;  // the vhost has reached the proposer's vhost_definitions_max, so no partition is added
};

// Changes the number of partitions of a queue, or partitions an ordinary one.
struct SetPartitions {
  QueueId queue;
  PartitionNumber count = 0;
};

struct MoveSlots {
  QueueId queue;
  Slot first = 0;
  Slot last = 0;
  PartitionNumber to = 0;
};

// Ends a hand-over of slots. The old partition (`source`) proposes it when it holds no more messages of these slots and
// accepts none. Has no effect if another epoch or process owns that partition by now, because the new owner may have
// accepted such messages.
struct EndHandOver {
  static constexpr std::size_t kBusyMax = 64;

  QueueRef source;
  std::uint64_t incarnation = 0;
  HandOverId hand_over = 0;
  std::vector<Slot> busy = {};  // slots that still have unacked messages, and stay in the hand-over

  QueueRef decided_in() const { return source; }
};

// Withdraws the agreement of all partitions to delete their queue, so that a later DeleteQueue that relies on it fails.
// A partition proposes it if it has received a publish or a consumer since it agreed.
struct VetoDeletion {
  QueueRef partition;

  QueueRef decided_in() const { return partition; }
};

// Begins to move a queue or partition with its messages; an empty move cancels the one in progress. For the
// conditions see check_move().
struct MoveQueue {
  QueueId queue;
  QueueMove move;
  // The QueueDefinition::mirrors_version on which the planner based the move. The command fails if it has changed.
  std::optional<std::uint64_t> planned_for = {};
};

// Starts a rebalance. If a rebalance is running, this has no effect if the scopes are equal, and fails otherwise.
struct StartRebalance {
  RebalanceScope scope;
  std::vector<QueueId> large_queues = {};  // queues to move only as a last resort, in this order
};

struct EndRebalance {
  // The revision at which the rebalance that has now finished began. Zero if an operator is cancelling the current
  // rebalance and all moves in progress.
  Revision finished = {};
};

// Begins to add or remove a member of one queue or partition, and changes its wanted number of members likewise.
// QueueDefinition::group shows what is left to do.
struct SetMember {
  QueueId queue;
  NodeId node;
  bool is_member = false;
  // With is_member, an existing member stops counting for the majority until it is in sync again.
  bool joins_again = false;
};

// Turns a classic queue into a quorum queue or back, with all its partitions. Messages and consumers stay.
struct ConvertQueue {
  QueueId queue;
  QueueType type = QueueType::classic;
};

// Changes arguments of a queue and of all its partitions. For the conditions see updated_queue().
struct UpdateQueue {
  QueueId queue;
  amqp::Table changes;  // the new values; a Void value removes the argument
};

// Pauses or resumes the deliveries of a queue and of all its partitions. Pausing a paused queue keeps the original
// time.
struct SetPaused {
  QueueId queue;
  std::uint64_t since_s = 0;  // the time of the pause in seconds since 1970; zero resumes the queue
};

using CommandVariant =
    std::variant<AddVhost, DeleteVhost, PutUser, DeleteUser, SetPermission, DeclareExchange, DeleteExchange,
                 DeclareQueue, DeleteQueue, DeleteExclusiveQueues, Bind, Unbind, ClearPermission, SetUserTags,
                 SetPassword, AddNode, NodeUp, NodeDown, RemoveNode, SetDraining, SetClusterName, SetTopicPermission,
                 ClearTopicPermission, SetVhostLimits, SetPolicy, ClearPolicy, SetInSync, TransferOwner, SyncMirrors,
                 SetVhostMetadata, SetUserLimits, SetParameter, ClearParameter, ReassignMirrors, SetPartitions,
                 MoveSlots, EndHandOver, MoveQueue, SetMember, ConvertQueue, SetProgress, DeleteOwnedQueue,
                 ChangeMembers, SetNodeHealth, StartRebalance, EndRebalance, SetDecommissioning, EndLogin, VetoDeletion,
                 SetRetained, UpdateQueue, SetPaused>;
using Command = OutOfLine<CommandVariant>;

}  // namespace warren::broker

extern template struct warren::OutOfLine<warren::broker::CommandVariant>;
