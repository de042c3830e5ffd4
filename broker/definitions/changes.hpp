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
// Reported after the creation of the vhost's predeclared exchanges.
struct VhostCreated {
  VhostId vhost;
};
// Reported after the deletion of everything in the vhost.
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
// Reported after the deletion of the user's permissions.
struct UserDeleted {
  std::string name;
};
struct PermissionSet {
  VhostId vhost;
  std::string user;
};
// Also reported when the user or the vhost is deleted.
struct PermissionCleared {
  VhostId vhost;
  std::string user;
};

struct TopicPermissionSet {
  VhostId vhost;
  std::string user;
  std::string exchange;
};
// Also reported when the user or the vhost is deleted.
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
  VhostId vhost;  // none: a global parameter
  std::string component;
  std::string name;
  bool is_progress = false;  // only the parameter's progress has changed
};
// Also reported when the vhost is deleted.
struct ParameterCleared {
  VhostId vhost;
  std::string component;
  std::string name;
};

struct NodeAdded {
  NodeId node;
};
// Reported before the changes that the node's start causes.
struct NodeWentUp {
  NodeId node;
  bool restarted = false;  // the node ran another process before
};
// Reported before the changes that the node's absence causes.
struct NodeWentDown {
  NodeId node;
};
// The process of a node that is down has ended. Follows NodeWentDown and precedes the deletion of the process's queues.
struct NodeEnded {
  NodeId node;
};
// Reported after the changes that the node's removal causes.
struct NodeRemoved {
  NodeDefinition node;
};
// The node was removed from some of its mirrored queues (NodeDefinition::leaving).
struct NodeLeaving {
  NodeId node;
};
// Draining started or stopped.
struct NodeDraining {
  NodeId node;
};
// NodeDefinition::decommissioning changed.
struct NodeDecommissioning {
  NodeId node;
};
// NodeDefinition::health changed. Precedes the changes that it causes.
struct NodeHealthChanged {
  NodeId node;
};
struct ClusterNameChanged {};
// A rebalance has begun or ended.
struct RebalanceChanged {};
// Effective policies in the vhost may have changed.
struct PolicySet {
  VhostId vhost;
  PolicyKind kind = PolicyKind::user;
  std::string name;
};
// Effective policies in the vhost may have changed. Also reported when the vhost is deleted.
struct PolicyCleared {
  VhostId vhost;
  PolicyKind kind = PolicyKind::user;
  std::string name;
};

// A new epoch began. If `from` equals `to`, another process of that node owns the queue now.
struct OwnerChanged {
  QueueId queue;
  NodeId from;
  NodeId to;
  bool is_unsynced = false;  // `to` was a mirror outside the in-sync set, and may lack confirmed messages
  // The last complete replica has left the cluster with `from`. The queue continues, but without its messages.
  bool has_lost_all_replicas = false;
};
// The mirrors, the in-sync set, `syncing`, `group`, `move` or the type changed. May accompany OwnerChanged.
struct MirrorsChanged {
  QueueId queue;
  // The values before the change.
  std::vector<NodeId> mirrors = {};
  std::vector<NodeId> in_sync = {};
  bool syncing = false;

  bool has_new_type = false;  // ConvertQueue has changed the type
};

// VhostDefinition::reassign_from changed.
struct ReassignmentChanged {
  VhostId vhost;
};

// VhostDefinition::conditionally_deleted changed. Follows the deletion of the queue.
struct ConditionalDeletionRecorded {
  VhostId vhost;
};

// The Partitioning of partition 0 changed. Follows the creation of new partitions.
struct PartitionsChanged {
  QueueId queue;
};

// The arguments or the controls of a queue or partition changed.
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
