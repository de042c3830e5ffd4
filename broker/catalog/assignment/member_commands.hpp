// Catalog commands and events of the cluster that change queues with members (members.hpp).
#pragma once

#include <vector>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::broker {

// Lives for one command.
class Catalog::MemberCommands {
 public:
  MemberCommands(Catalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const SetMember& command);
  CheckError execute(const ChangeMembers& command);
  CheckError execute(const ConvertQueue& command);

  // Gives the queue these roles, after MemberRoles::update().
  void apply(QueueRecord& queue, MemberRoles roles);
  // Applies the state of the nodes, and the destination of a partition.
  void update(QueueRecord& queue);
  // Whether update() would change the queue because this node is down.
  bool loses(const QueueDefinition& queue, NodeId node) const;
  // Names owners for the queues of which the node is a member, and whose owner is down.
  void on_node_up(NodeId node);
  // The queues of which this node and others have copies.
  std::vector<QueueRecord*> shared_with(NodeId node) const;
  // A node that has lost its data joins these queues again.
  void readmit(NodeId node, const std::vector<QueueId>& queues);

  // ---- forced recovery ----

  // Suspended queues resume if a majority of the nodes runs.
  void resume_with_majority();
  // An operator has given up the other nodes. Queues without a majority continue on this one, if it is in sync.
  void resume_alone(NodeId node);

 private:
  void resume();
  void convert(QueueRecord& queue, QueueType type);
  // Makes sure that the queue is stored and reconciled, if nothing was reported from changes_[first] on.
  void report(const QueueDefinition& queue, std::size_t first);
  std::vector<QueueRecord*> queues_where(const Topology::QueueFilter& wanted) const;

  Catalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
