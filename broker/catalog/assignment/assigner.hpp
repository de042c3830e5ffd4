// Selects owner and mirrors of queues after every event that affects them.
#pragma once

#include <cstdint>

#include "broker/catalog/assignment/assignment.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::broker {

// Lives for one command. Invariant: the owner and the in-sync mirrors of a queue have every confirmed message. The
// owner proposes additions to the in-sync set; nodes that go down are removed from it. MemberCommands decides for
// queues with members.
class Catalog::Assigner {
 public:
  Assigner(Catalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  // Assigns a new queue. It has no confirmed messages yet, so any running node may own it.
  void assign_new(QueueDefinition& definition, const EffectivePolicy* policy) const;
  // Assigns the queue according to its current policy.
  void reassign(QueueRecord& queue);
  // Leaves the queues of the vhost from this id on to ReassignMirrors.
  void reassign_later(VhostDefinition& vhost, QueueId from);
  // Sets owner and mirrors. A new owner begins a new epoch.
  void apply(QueueRecord& queue, QueueAssignment assignment);
  // The owner has found a better copy than its own on this mirror, which becomes the owner. If it cannot any
  // more, the owner begins another election.
  void concede(QueueRecord& queue, NodeId to);
  // Begins a new epoch with this owner.
  void bump_epoch(QueueRecord& queue, NodeId to);

  // Removes the node from the mirrors. An in-sync mirror takes over the queues that it owns. Requires: the node is no
  // longer marked as running.
  void remove_node(NodeId node, NodeExit reason);
  // Does the same for as many queues as one command may change. Returns false without any change if remove_node() may
  // do all. Requires: the node is leaving, or not running.
  bool remove_node_from_some(NodeId node, NodeExit reason);
  // The nodes are about to be removed together. None of them may take over a queue from another one: if they continue
  // in a partition of their own, only the owner is sure to have all messages of its epoch.
  void remove_mirrors(const std::vector<NodeId>& nodes);
  // The node's disk has failed. For as many queues as one command may change, it leaves the in-sync set, and gives the
  // ownership to a healthy in-sync mirror. It keeps its copies.
  void relieve_of_some_queues(NodeId node);
  // Returns at most `count` of the queues that this would change.
  static std::vector<QueueRecord*> queues_to_relieve_of(const Catalog& catalog, NodeId node, std::size_t count);
  // Begins new epochs for the mirrored queues of the node, because another process of it owns them now.
  void bump_epochs(NodeId node);
  // Begins new epochs for all mirrored queues, after a forced recovery. Their owners stay.
  void fork_epochs(bool is_by_operator);
  // Makes the node a mirror wherever the policy wants one more; of many queues, later.
  void add_node(NodeId node);

  // Returns the assignment that the policy wants in the end.
  static QueueAssignment preferred_assignment(const Catalog& catalog, const QueueDefinition& queue,
                                              const MirrorSpec& spec, const QueueAssignment& current);

 private:
  void remove_node(QueueRecord& queue, NodeId node, NodeExit reason);
  bool may_elect_unsynced(const QueueRecord& queue, NodeExit reason) const;
  // The revision that this command begins.
  Revision next_revision() const;
  template <class Wanted>
  std::vector<QueueRecord*> queues(const Wanted& wanted) const;

  Catalog& catalog_;
  Changes& changes_;
};

QueueAssignment assignment_of(const QueueDefinition& queue);

}  // namespace warren::broker
