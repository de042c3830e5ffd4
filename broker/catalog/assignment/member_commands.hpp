// ReplicatedCatalog commands and events of the cluster that change queues with members. members.hpp has the rules, and
// docs/internals/election.md the reasons.
#pragma once

#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Returns why the queue cannot get this type now. Requires: it has another one.
CheckError check_convertible(const ReplicatedCatalog& catalog, const QueueDefinition& queue, QueueType type);

// Lives for one command.
class ReplicatedCatalog::MemberCommands {
 public:
  MemberCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  // A request to add or remove a member. It only marks the node as joining or leaving.
  CheckError execute(const SetMember& command);
  // The owner's proposal to let a joining node count, to drop a leaving one, or to give up the vacant seats.
  CheckError execute(const ChangeMembers& command);
  // Turns a classic queue into a quorum queue or back, with all its partitions.
  CheckError execute(const ConvertQueue& command);

  // Gives the queue these roles, after MemberRoles::update() has adapted them to the nodes that are down.
  void apply(QueueRecord& queue, MemberRoles roles);
  // Applies the state of the nodes, and continues the move.
  void update(QueueRecord& queue);
  // Whether update() would change the queue because this node is down.
  bool loses(const QueueDefinition& queue, NodeId node) const;
  // Names owners for the queues of which the node is a member, and whose owner is down.
  void on_node_up(NodeId node);
  // The queues of which this node and others have copies.
  std::vector<QueueRecord*> shared_with(NodeId node) const;
  // A node that has lost its data, and was added to the cluster again under a new id, joins these queues again.
  void readmit(NodeId node, const std::vector<QueueId>& queues);

  // ---- forced recovery ----

  // Suspended queues resume if a majority of the nodes runs.
  void resume_with_majority();
  // An operator has given up the other nodes. Queues without a running majority continue with this node as their only
  // member, if it is the owner or in sync. Confirmed messages by which it lagged behind are lost.
  void resume_alone(NodeId node);

 private:
  void resume();
  void convert(QueueRecord& queue, QueueType type);
  // Shards store and reconcile a queue only if a change names it. Adds one, unless there is one from changes_[first]
  // on.
  void report(const QueueDefinition& queue, std::size_t first);
  std::vector<QueueRecord*> queues_where(const Topology::QueueFilter& wanted) const;

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
