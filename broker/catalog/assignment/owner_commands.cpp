// ReplicatedCatalog commands about the owner and the mirrors of a queue.
#include <utility>

#include "base/features.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::broker {
// No effect if the proposal refers to older mirrors, or to a node that is no longer a mirror.
ReplicatedCatalog::ApplyResult ReplicatedCatalog::execute(const SetInSync& command) {
  CatalogChanges applied;
  QueueRecord* queue = topology_.queue(command.queue);
  if (queue == nullptr) return applied;
  if (queue->definition.mirrors_version != command.mirrors_version) return applied;
  QueueAssignment assignment = assignment_of(queue->definition);
  if (!contains(assignment.mirrors, command.node) || contains(assignment.in_sync, command.node) == command.in_sync ||
      contains(queue->definition.group->joining, command.node))
    return applied;
  if (command.in_sync)
    assignment.in_sync.push_back(command.node);
  else
    std::erase(assignment.in_sync, command.node);
  // The owner waits for a new version, even if the member is down by now and leaves the set again.
  const bool was_moving = static_cast<bool>(assignment.move.to);
  Assigner assigner(*this, applied.changes);
  assigner.apply(*queue, std::move(assignment));
  // The owner's proposal can be committed after the owner was marked down. The failover must not depend on that order.
  const NodeId owner = queue->definition.owner;
  if (command.in_sync && !queue->definition.has_members() && !node_running(owner) &&
      feature_level() >= kLateFailovers.level)
    assigner.remove_node(*queue, owner, NodeExit::failure);
  // Another mirror may have failed during the move, so that the policy wants one more now.
  if (queue->definition.has_members() || (was_moving && !queue->definition.move.to)) assigner.reassign(*queue);
  return applied;
}

// No effect if the proposal refers to older mirrors: the replacement of a released replica may have failed since.
ReplicatedCatalog::ApplyResult ReplicatedCatalog::execute(const SetRetained& command) {
  CatalogChanges applied;
  QueueRecord* queue = topology_.queue(command.queue.id);
  if (queue != nullptr && queue->definition.mirrors_version == command.mirrors_version)
    Assigner(*this, applied.changes).set_retained(*queue, command.replicas);
  return applied;
}

ReplicatedCatalog::ApplyResult ReplicatedCatalog::execute(const TransferOwner& command) {
  CatalogChanges applied;
  QueueRecord* queue = topology_.queue(command.queue);
  if (queue == nullptr) return ClientError{amqp::ReplyCode::not_found, "the queue no longer exists"};
  const QueueDefinition& definition = queue->definition;
  const std::string phrase = describe_queue(definition.name, vhost(definition.vhost)->name);
  if (command.is_conceded) {
    Assigner(*this, applied.changes).concede(*queue, command.to);
    return applied;
  }
  if (!contains(definition.in_sync, command.to))
    return precondition_failed("that node is not an in-sync mirror of " + phrase);
  // The former owner of a classic queue stays in sync: the new owner confirms nothing without it.
  QueueAssignment assignment = assignment_of(definition);
  // The former owner may be down, for example below kLateFailovers. Only a member stays then.
  const bool keeps_replica = definition.has_members() || node_running(definition.owner);
  for (std::vector<NodeId>* nodes : {&assignment.mirrors, &assignment.in_sync}) {
    std::erase(*nodes, command.to);
    if (keeps_replica) nodes->push_back(assignment.owner);
  }
  // A member may lose its election. The former owner is in sync again when it has won, which a conversion relies on.
  if (definition.has_members()) std::erase(assignment.in_sync, assignment.owner);
  assignment.owner = command.to;
  const bool was_moving = static_cast<bool>(assignment.move.to);
  Assigner assigner(*this, applied.changes);
  assigner.apply(*queue, std::move(assignment));
  // The policy may not name the former owner.
  if (has_mirror_policy(command.queue) || was_moving || definition.has_members()) assigner.reassign(*queue);
  return applied;
}

ReplicatedCatalog::ApplyResult ReplicatedCatalog::execute(const SyncMirrors& command) {
  CatalogChanges applied;
  QueueRecord* queue = topology_.queue(command.queue);
  if (queue == nullptr) return ClientError{amqp::ReplyCode::not_found, "the queue no longer exists"};
  QueueDefinition& definition = queue->definition;
  const bool on = command.on && definition.in_sync.size() < definition.mirrors.size();
  if (std::exchange(definition.syncing, on) == on) return applied;
  applied.changes.push_back(MirrorsChanged{command.queue, definition.mirrors, definition.in_sync, !on});
  return applied;
}

}  // namespace warren::broker
