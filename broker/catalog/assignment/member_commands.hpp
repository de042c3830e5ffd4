// ReplicatedCatalog commands and events of the cluster that change queues with members. members.hpp describes the
// rules, and docs/internals/election.md the reasons.
#pragma once

#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Returns why the queue cannot be converted to this type now. Requires: the queue is of a different type.
CheckError check_convertible(const ReplicatedCatalog& catalog, const QueueDefinition& queue, QueueType type);

// Applies one command that affects queues with members. The object lives for that command only.
class ReplicatedCatalog::MemberCommands {
 public:
  MemberCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  // Applies a request to add or remove a member, which only marks the node as joining or leaving.
  CheckError execute(const SetMember& command);
  // Applies the owner's proposal to promote a joining node to a member, to drop a leaving member, or to stop counting
  // lost members (vacant seats).
  CheckError execute(const ChangeMembers& command);
  // Turns a classic queue into a quorum queue or back, with all its partitions.
  CheckError execute(const ConvertQueue& command);

  // Gives the queue these roles, after MemberRoles::update() has adapted them to the nodes that are down.
  void apply(QueueRecord& queue, MemberRoles roles);
  // Adapts the queue's roles to the current state of the nodes, and continues its move, if any.
  void update(QueueRecord& queue);
  // Whether update() would change the queue because this node is down.
  bool loses(const QueueDefinition& queue, NodeId node) const;
  // Assigns a new owner to each queue whose owner is down and of which this node is a member.
  void on_node_up(NodeId node);
  // Returns the queues that have replicas both on this node and on others.
  std::vector<QueueRecord*> shared_with(NodeId node) const;
  // Lets a node rejoin these queues after it has lost its data and was added to the cluster again under a new id.
  void readmit(NodeId node, const std::vector<QueueId>& queues);

  // ---- forced recovery ----

  // Resumes the queues with members, which a forced recovery has suspended, if a majority of the nodes is running.
  void resume_with_majority();
  // Called when an operator has declared the other nodes failed. Queues without a running majority continue with this
  // node as their only member, if it is the owner or in sync. Confirmed messages that this node had not received are
  // lost.
  void resume_alone(NodeId node);

 private:
  void resume();
  void convert(QueueRecord& queue, QueueType type);
  // Appends a change that names the queue, unless changes_ already contains one at index `first` or later. Shards store
  // and reconcile a queue only if a change names it.
  void report(const QueueDefinition& queue, std::size_t first);
  std::vector<QueueRecord*> queues_where(const Topology::QueueFilter& wanted) const;

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
