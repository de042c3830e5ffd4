// The changes that a catalog command causes.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "base/out_of_line.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

struct QueueCreated {
  QueueId queue;
};
struct QueueDeleted {
  QueueDefinition queue;
};
struct ExchangeCreated {
  ExchangeId exchange;
};
struct ExchangeDeleted {
  ExchangeDefinition exchange;
};
struct BindingCreated {
  BindingDefinition binding;
  std::uint64_t number = 0;
};
struct BindingDeleted {
  BindingDefinition binding;
  std::uint64_t number = 0;
};
// A vhost was created. Reported after the creation of its predeclared exchanges.
struct VhostCreated {
  VhostId vhost;
};
// A vhost was deleted. Reported after the deletion of everything in it.
struct VhostDeleted {
  VhostDefinition vhost;
};
// A user was created or changed.
struct UserChanged {
  std::string name;
  bool created = false;
  bool password_changed = false;
  bool tags_changed = false;
};
// A user was deleted. Reported after the deletion of the user's permissions.
struct UserDeleted {
  std::string name;
};
struct PermissionSet {
  VhostId vhost;
  std::string user;
};
// A user's permissions in a vhost were cleared. Also reported when the user or the vhost is deleted.
struct PermissionCleared {
  VhostId vhost;
  std::string user;
};

struct TopicPermissionSet {
  VhostId vhost;
  std::string user;
  std::string exchange;
};
// A user's topic permission was cleared. Also reported when the user or the vhost is deleted.
struct TopicPermissionCleared {
  VhostId vhost;
  std::string user;
  std::string exchange;
};
struct VhostLimitsChanged {
  VhostId vhost;
};
struct VhostMetadataChanged {
  VhostId vhost;
};
struct UserLimitsChanged {
  std::string name;
};
struct ParameterSet {
  VhostId vhost;  // the parameter's vhost; zero for a global parameter
  std::string component;
  std::string name;
  bool is_progress = false;  // only the parameter's progress has changed
};
// A runtime parameter was cleared. Also reported when its vhost is deleted.
struct ParameterCleared {
  VhostId vhost;
  std::string component;
  std::string name;
};

struct NodeAdded {
  NodeId node;
};
// A node was marked as running. Reported before the changes that this causes.
struct NodeWentUp {
  NodeId node;
  bool restarted = false;  // the node ran another process before
};
// A node was marked as down. Reported before the changes that this causes.
struct NodeWentDown {
  NodeId node;
};
// The process of a node that is down has ended. Follows NodeWentDown and precedes the deletion of the process's queues.
struct NodeEnded {
  NodeId node;
};
// A node was removed from the cluster. Reported after the changes that this causes.
struct NodeRemoved {
  NodeDefinition node;
};
// The node was removed from some of its mirrored queues (NodeDefinition::leaving).
struct NodeLeaving {
  NodeId node;
};
// A node has started or stopped draining.
struct NodeDraining {
  NodeId node;
};
// A node's decommission has begun or was cancelled.
struct NodeDecommissioning {
  NodeId node;
};
// A node's health has changed. Reported before the changes that this causes.
struct NodeHealthChanged {
  NodeId node;
};
struct ClusterNameChanged {};
// A rebalance has begun or ended.
struct RebalanceChanged {};
// A policy was created or replaced, so effective policies in the vhost may have changed.
struct PolicySet {
  VhostId vhost;
  PolicyKind kind = PolicyKind::user;
  std::string name;
};
// A policy was deleted, so effective policies in the vhost may have changed. Also reported when the vhost is deleted.
struct PolicyCleared {
  VhostId vhost;
  PolicyKind kind = PolicyKind::user;
  std::string name;
};

// A queue has begun a new epoch, with `to` as its owner. If `from` equals `to`, another process of that node owns the
// queue now.
struct OwnerChanged {
  QueueId queue;
  NodeId from;
  NodeId to;
  bool is_unsynced = false;  // `to` was a mirror outside the in-sync set, and may lack confirmed messages
  // The last complete replica has left the cluster with `from`. The queue continues, but without its messages.
  bool has_lost_all_replicas = false;
};
// A queue's mirrors, in-sync set, `syncing`, `group`, `move` or type changed. May accompany OwnerChanged.
struct MirrorsChanged {
  QueueId queue;
  // The queue's mirrors, in-sync set and `syncing` flag before the change.
  std::vector<NodeId> mirrors = {};
  std::vector<NodeId> in_sync = {};
  bool syncing = false;

  bool has_new_type = false;  // ConvertQueue has changed the type
};

// The vhost's pending reassignment of mirrors (VhostDefinition::reassign_from) has begun, advanced or ended.
struct ReassignmentChanged {
  VhostId vhost;
};

// A queue that was deleted as empty or unused was added to VhostDefinition::conditionally_deleted. Follows the deletion
// of the queue.
struct ConditionalDeletionRecorded {
  VhostId vhost;
};

// A queue's Partitioning, which partition 0 stores, changed. Follows the creation of new partitions.
struct PartitionsChanged {
  QueueId queue;
};

// The arguments or the QueueControls (such as the pause state) of a queue or partition changed.
struct QueueUpdated {
  QueueId queue;
};

using ChangeVariant =
    std::variant<QueueCreated, QueueDeleted, ExchangeCreated, ExchangeDeleted, BindingCreated, BindingDeleted,
                 VhostCreated, VhostDeleted, UserChanged, UserDeleted, PermissionSet, PermissionCleared, NodeAdded,
                 NodeWentUp, NodeWentDown, NodeEnded, NodeRemoved, NodeDraining, ClusterNameChanged, TopicPermissionSet,
                 TopicPermissionCleared, VhostLimitsChanged, PolicySet, PolicyCleared, OwnerChanged, MirrorsChanged,
                 VhostMetadataChanged, UserLimitsChanged, ParameterSet, ParameterCleared, ReassignmentChanged,
                 NodeLeaving, PartitionsChanged, NodeHealthChanged, NodeDecommissioning, RebalanceChanged,
                 ConditionalDeletionRecorded, QueueUpdated>;
using Change = OutOfLine<ChangeVariant>;

// Changes in the order in which they happened. A command without effect has no changes.
struct CatalogChanges {
  std::vector<Change> changes;
};

}  // namespace warren::broker

extern template struct warren::OutOfLine<warren::broker::ChangeVariant>;
