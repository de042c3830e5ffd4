// Chooses the owner and the mirrors of queues after every event that affects them. This is step 2 of
// docs/internals/failover.md.
#pragma once

#include <cstdint>

#include "broker/catalog/assignment/assignment.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Chooses the owners and mirrors of queues during one catalog command. Every node applies the command and must compute
// the same result, so the choices depend only on the replicated catalog, never on which peers this node reaches.
//
// Invariant: the owner and the in-sync mirrors of a classic queue hold every confirmed message. The catalog sees no
// messages, so it may shrink the in-sync set by itself, but only the owner can know that a mirror may join it. The
// exception is a new queue, which has no messages yet. MemberCommands decides for queues with members.
class ReplicatedCatalog::Assigner {
 public:
  Assigner(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  // Chooses the owner and mirrors of a new queue. It has no confirmed messages yet, so any running node may own it.
  void assign_new(QueueDefinition& definition, const EffectivePolicy* policy) const;
  // Chooses the queue's owner and mirrors again, according to its current policy.
  void reassign(QueueRecord& queue);
  // Leaves the reassignment of the vhost's queues, from id `from` on, to later ReassignMirrors commands, so that one
  // command does not take too long.
  void reassign_later(VhostDefinition& vhost, QueueId from);
  // Sets owner, mirrors, in-sync set and move, and reports the changes. A new owner begins a new epoch. The move of a
  // classic queue ends here if it is complete or impossible.
  void apply(QueueRecord& queue, QueueAssignment assignment);
  // Sets the queue's RetainedReplicas, leaving out those on removed nodes, and reports the change.
  void set_retained(QueueRecord& queue, RetainedReplicas replicas);
  // Makes node `to` the owner, because the current owner has found a better replica there (docs/internals/election.md).
  // If that node can no longer take over, the current owner gets a new epoch instead, and holds another election.
  void concede(QueueRecord& queue, NodeId to);
  // Begins a new epoch with this owner, which may be the current one.
  void bump_epoch(QueueRecord& queue, NodeId to);

  // Removes the node from the mirrors of all queues. An in-sync mirror takes over each queue that the node owns.
  // Requires: the node is no longer marked as running.
  void remove_node(NodeId node, NodeExit reason);
  // Removes the node from one queue's mirrors or, if the node is the owner, lets an in-sync mirror take over.
  void remove_node(QueueRecord& queue, NodeId node, NodeExit reason);
  // Removes the node from as many queues as one command may change, and returns true. Returns false without any change
  // if remove_node() can handle all remaining queues. Requires: the node is leaving, or not running.
  bool remove_node_from_some(NodeId node, NodeExit reason);
  // Releases the retained replicas of a node that is being removed, for as many queues as one command may change, and
  // returns true. Returns false without any change if remove_node() can handle all remaining queues, or if the cluster
  // lacks kGradualRemovals. Requires: the node is not running.
  bool release_some_replicas(NodeId node);
  // Removes these nodes as mirrors of each other's classic queues, before a forced recovery marks them as down one
  // after another. That keeps them from taking over each other's queues meanwhile: if they continue on their own side
  // of a netsplit, only the real owner is sure to hold all messages of its epoch.
  void remove_mirrors(const std::vector<NodeId>& nodes);
  // Handles a failed disk: removes the node from the in-sync sets, and passes its queues to healthy in-sync mirrors,
  // for as many queues as one command may change. The node keeps its replicas.
  void relieve_of_some_queues(NodeId node);
  // Returns at most `count` of the queues that relieve_of_some_queues() would change.
  static std::vector<QueueRecord*> queues_to_relieve_of(const ReplicatedCatalog& catalog, NodeId node,
                                                        std::size_t count);
  // Begins new epochs for the node's mirrored queues after the node has restarted. The new process may have lost the
  // last messages of the previous one, and must not reuse their positions.
  void bump_epochs(NodeId node);
  // Begins new epochs for all mirrored queues after a forced recovery, so that their positions show under which
  // generation each message was accepted (docs/internals/two-node-split.md). Their owners stay.
  void fork_epochs(bool is_by_operator);
  // Makes the node a mirror of every queue whose policy wants another mirror. If these are too many queues for one
  // command, later commands handle the rest.
  void add_node(NodeId node);

  // Returns the assignment that the policy wants in the end. Its owner may differ from the current one, which then has
  // to transfer the queue first.
  static QueueAssignment preferred_assignment(const ReplicatedCatalog& catalog, const QueueDefinition& queue,
                                              const MirrorSpec& spec, const QueueAssignment& current);

 private:
  bool may_elect_unsynced(const QueueRecord& queue, NodeExit reason) const;
  // Sets EpochHistory::changed_revision to the revision of the current command.
  void record_change(QueueDefinition& queue) const;
  template <class Wanted>
  std::vector<QueueRecord*> queues(const Wanted& wanted) const;

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

QueueAssignment assignment_of(const QueueDefinition& queue);

}  // namespace warren::broker
