// Commands about the nodes of the cluster.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Applies one command about a node, and lives for that command only. When a node is removed or its process ends, the
// queues that existed only there are deleted.
class ReplicatedCatalog::NodeCommands {
 public:
  NodeCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const AddNode& command);
  CheckError execute(const NodeUp& command);
  CheckError execute(const NodeDown& command);
  CheckError execute(const RemoveNode& command);
  CheckError execute(const SetDraining& command);
  CheckError execute(const SetDecommissioning& command);
  CheckError execute(const SetNodeHealth& command);
  CheckError execute(const SetClusterName& command);

  // Marks the node as down, and fails over all its mirrored queues.
  void mark_down(const NodeDown& command);

  // Returns whether the command, which was just applied, has changed only a part of a node's queues.
  static bool is_unfinished(const ReplicatedCatalog& catalog, const Command& command);

 private:
  // Removes a running node from some of its mirrored queues. Returns false without any change if one command can handle
  // all of them. The reason given for the first part applies to all parts.
  bool leave_some_queues(NodeDefinition& node, NodeExit reason);
  // Removes the node from all its mirrored queues, and clears NodeDefinition::leaving. Requires: the node is no longer
  // marked as running.
  void leave_all_queues(NodeDefinition& node, NodeExit reason);
  // Deletes the auto-delete exchanges that lost their last binding when the node's queues were deleted, unless no other
  // node is running.
  void delete_unused(NodeId node);
  // Removes the transient and exclusive queues of the node's process.
  void remove_process_state(NodeId node);
  // Cleans up after the node's former process when a new one starts. `unnoticed`: no NodeDown came for the former one.
  void restart_process(NodeDefinition& node, bool unnoticed);
  // Commits the lowest feature level of all members, if that is higher than the committed level.
  void raise_feature_level();
  bool is_other_running(NodeId node) const;
  // Returns an error if the node's decommission was cancelled, or if a queue or the cluster still needs the node.
  CheckError check_decommissioned(const NodeDefinition& node) const;

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
