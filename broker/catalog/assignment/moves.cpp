#include "broker/catalog/assignment/moves.hpp"

#include <cstddef>
#include <string>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"

namespace warren::broker {
namespace {

// The three functions below return the end of the sentence "cannot move queue ...: ", or an empty text.

std::string obstacle_of_queue(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  if (queue.exclusive()) return "it is exclusive, and stays on the node of its connection";
  if (queue.has_members() && are_members_suspended(catalog))
    return "its members cannot change until a majority of the nodes has rejoined";
  if (!catalog.node_running(queue.owner)) return "its owner is down";
  if (queue.move.to) return "it is already moving to node " + catalog.node(queue.move.to)->name;
  return {};
}

std::string obstacle_of_destination(const ReplicatedCatalog& catalog, const QueueDefinition& queue, NodeId to) {
  const NodeDefinition* node = catalog.node(to);
  if (node == nullptr) return "the destination is not a member of the cluster";
  const std::string subject = "node " + node->name;
  if (node->kind == NodeKind::witness) return subject + " is a witness, which stores no messages";
  if (!node->running || node->leaving != NodeExit::none) return subject + " is down";
  if (node->decommissioning) return subject + " is being decommissioned";
  if (node->draining) return subject + " is in maintenance mode";
  if (node->health != NodeHealth::healthy) return subject + " is not healthy";
  if (to == queue.owner) return subject + " already owns it";
  if (contains(queue.group->leaving, to)) return subject + " is being removed from the queue's members";
  if (!queue.has_replica_on(to) && has_fixed_nodes(catalog, queue)) return "its policy does not name " + subject;
  return {};
}

std::string obstacle_of_roles(const ReplicatedCatalog& catalog, const QueueDefinition& queue, const QueueMove& move) {
  const bool adds_replica = move.to && !queue.has_replica_on(move.to);
  if (move.from && (move.from == move.to || !queue.has_replica_on(move.from)))
    return "the source node must hold a replica and differ from the destination";
  if (move.to ? !adds_replica && !move.takes_over : move.takes_over) return "the move has no effect on its destination";
  if (!queue.has_members())
    return adds_replica == static_cast<bool>(move.from) ? "" : "its policy determines the number of replicas";
  if (adds_replica || !move.from) return {};
  const NodeDefinition* source = catalog.node(move.from);
  if (source == nullptr || !source->decommissioning) return "it would lose a member";
  return MemberRoles(queue).dismiss(move.from) ? "" : "it would lose its last member";
}

}  // namespace

bool has_fixed_nodes(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  if (!catalog.has_mirror_policy(queue.ref.id)) return false;
  return mirror_spec(catalog, catalog.policy_of(queue.ref.id).get()).mode != MirrorSpec::Mode::exactly;
}

CheckError check_move(const ReplicatedCatalog& catalog, const QueueDefinition& queue, const QueueMove& move) {
  std::string obstacle = obstacle_of_queue(catalog, queue);
  if (obstacle.empty() && move.to) obstacle = obstacle_of_destination(catalog, queue, move.to);
  if (obstacle.empty()) obstacle = obstacle_of_roles(catalog, queue, move);
  if (obstacle.empty()) return {};
  return precondition_failed("cannot move " + describe_queue(queue.name, catalog.vhost(queue.vhost)->name) + ": " +
                             obstacle);
}

bool may_have_lost_messages(const QueueDefinition& queue, NodeId node) {
  const UnmergedReplica* replica = queue.retained->find_unmerged(node);
  return (replica != nullptr && !replica->version) || contains(queue.retained->awaited, node);
}

bool needs_node(const ReplicatedCatalog& catalog, const QueueDefinition& queue, NodeId node) {
  if (may_have_lost_messages(queue, node)) return true;
  if (queue.exclusive() || !queue.has_replica_on(node)) return false;
  if (queue.has_members()) return true;
  // The messages of a transient queue are gone with the process of its owner.
  if (queue.owner == node) return queue.durable || catalog.node_running(node);
  return queue.move.from == node || !catalog.node_running(queue.owner);
}

CheckError check_dispensable(const ReplicatedCatalog& catalog, const NodeDefinition& node) {
  std::size_t others = 0;
  std::size_t running = 0;
  bool has_disc_node = false;
  bool has_running_disc_node = false;
  catalog.for_each_node([&](const NodeDefinition& other) {
    if (other.id == node.id) return;
    ++others;
    running += other.running;
    const bool is_staying_disc_node = other.kind == NodeKind::disc && !other.decommissioning;
    has_disc_node |= is_staying_disc_node;
    has_running_disc_node |= is_staying_disc_node && other.running;
  });
  const auto refusal = [&](const std::string& reason) {
    return precondition_failed("cannot decommission node " + node.name + ": " + reason);
  };
  if (!has_disc_node) return refusal("it is the last disc node; add another one first");
  if (!has_running_disc_node) return refusal("no other disc node is running");
  if (2 * running <= others) return refusal("too few of the other nodes are running to form a majority");
  return {};
}

}  // namespace warren::broker
