#include "broker/catalog/assignment/move_commands.hpp"

#include <utility>

#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/member_commands.hpp"
#include "broker/catalog/assignment/moves.hpp"

namespace warren::broker {

CheckError ReplicatedCatalog::MoveCommands::execute(const MoveQueue& command) {
  QueueRecord* queue = catalog_.topology_.queue(command.queue);
  if (queue == nullptr) return ClientError{amqp::ReplyCode::not_found, "the queue no longer exists"};
  const QueueDefinition& definition = queue->definition;
  if (command.planned_for && *command.planned_for != definition.mirrors_version)
    return precondition_failed("the queue's replicas have changed since the move was planned");
  if (command.move == definition.move) return {};
  if (command.move == QueueMove{}) {
    cancel(*queue);
    return {};
  }
  if (CheckError error = check_move(catalog_, definition, command.move)) return error;
  begin(*queue, command.move);
  return {};
}

void ReplicatedCatalog::MoveCommands::begin(QueueRecord& queue, const QueueMove& move) {
  const bool adds_replica = move.to && !queue.definition.has_replica_on(move.to);
  if (queue.definition.has_members()) {
    MemberRoles roles(queue.definition);
    roles.assignment.move = move;
    if (adds_replica) roles.invite(move.to);
    return MemberCommands(catalog_, changes_).apply(queue, std::move(roles));
  }
  QueueAssignment assignment = assignment_of(queue.definition);
  assignment.move = move;
  if (adds_replica) assignment.mirrors.push_back(move.to);
  Assigner(catalog_, changes_).apply(queue, std::move(assignment));
}

void ReplicatedCatalog::MoveCommands::cancel(QueueRecord& queue) {
  if (queue.definition.has_members()) {
    MemberRoles roles(queue.definition);
    roles.cancel_move();
    return MemberCommands(catalog_, changes_).apply(queue, std::move(roles));
  }
  QueueAssignment assignment = assignment_of(queue.definition);
  const QueueMove move = std::exchange(assignment.move, {});
  // The destination is the owner already, and the move ends by itself when its election is over.
  if (move.to == assignment.owner) return;
  if (move.from) {
    std::erase(assignment.mirrors, move.to);
    std::erase(assignment.in_sync, move.to);
  }
  Assigner assigner(catalog_, changes_);
  assigner.apply(queue, std::move(assignment));
  // The destination may have taken the place of a mirror that has failed.
  assigner.reassign(queue);
}

void ReplicatedCatalog::MoveCommands::cancel_where(const std::function<bool(const QueueMove&)>& matches) {
  const Topology& topology = catalog_.topology_;
  const auto is_cancelled = [&](const QueueRecord& queue) {
    return queue.definition.move.to && matches(queue.definition.move);
  };
  for (QueueRecord* queue : topology.oldest_queues(topology.record_count(), is_cancelled)) cancel(*queue);
}

CheckError ReplicatedCatalog::MoveCommands::execute(const StartRebalance& command) {
  RebalanceDefinition& rebalance = catalog_.rebalance_;
  if (rebalance.is_running() && rebalance.scope == command.scope) return {};
  if (rebalance.is_running())
    return precondition_failed("a rebalance of other queues is running; wait for it, or run cancel_rebalance");
  rebalance = {.scope = command.scope,
               .large_queues = command.large_queues,
               .state = RebalanceDefinition::State::running,
               .begun_at = Revision(catalog_.revision().value + 1)};
  catalog_.for_each_node([&](const NodeDefinition& node) {
    if (takes_new_queues(node) && node.health == NodeHealth::healthy) rebalance.nodes.push_back(node.id);
  });
  changes_.push_back(RebalanceChanged{});
  return {};
}

CheckError ReplicatedCatalog::MoveCommands::execute(const EndRebalance& command) {
  using State = RebalanceDefinition::State;
  RebalanceDefinition& rebalance = catalog_.rebalance_;
  const bool is_cancelled = !command.finished;
  // Version 0.4.0 also takes back the moves of a decommission, and all members must do the same.
  const auto is_taken_back = [this](const QueueMove& move) {
    const NodeDefinition* source = catalog_.node(move.from);
    return catalog_.feature_level() == kFirstFeatureLevel || source == nullptr || !source->decommissioning;
  };
  if (is_cancelled) cancel_where(is_taken_back);
  if (!rebalance.is_running() || (!is_cancelled && command.finished != rebalance.begun_at)) return {};
  rebalance = {.state = is_cancelled ? State::cancelled : State::finished, .begun_at = rebalance.begun_at};
  changes_.push_back(RebalanceChanged{});
  return {};
}

}  // namespace warren::broker
