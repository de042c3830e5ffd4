#include "broker/catalog/assignment/assigner.hpp"

#include <algorithm>
#include <utility>

#include "base/features.hpp"
#include "base/limits.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/member_commands.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/zones.hpp"
#include "broker/catalog/previous_release.hpp"

namespace warren::broker {
namespace {

using Nodes = std::vector<NodeId>;

void drop(QueueAssignment& assignment, NodeId node) {
  std::erase(assignment.mirrors, node);
  std::erase(assignment.in_sync, node);
}

bool takes_new_mirrors(const NodeDefinition& node) { return !is_going_away(node) && node.leaving == NodeExit::none; }

MirrorSpec spec_for(const ReplicatedCatalog& catalog, const QueueRecord& queue) {
  return catalog.has_mirror_policy(queue) ? mirror_spec(catalog, catalog.policy_of(queue)) : MirrorSpec{};
}

// Makes the oldest in-sync mirror the owner. Without one, `allow_unsynced` selects the oldest mirror, and so loses the
// messages that it lacks. Otherwise the owner stays although it is down, and the queue waits for it.
void elect_owner(QueueAssignment& assignment, bool allow_unsynced) {
  auto next_owner =
      std::ranges::find_if(assignment.mirrors, [&](NodeId node) { return contains(assignment.in_sync, node); });
  if (next_owner == assignment.mirrors.end() && allow_unsynced) next_owner = assignment.mirrors.begin();
  if (next_owner == assignment.mirrors.end()) return;
  assignment.owner = *next_owner;
  drop(assignment, assignment.owner);
}

// Returns `next` without its change of the owner. The catalog does not take a queue from a running owner, which would
// nack the publishes that wait there. That owner transfers the queue itself (ReplicatedCatalog::preferred_owner), and
// until then the future owner stays a mirror.
QueueAssignment until_transferred(const QueueAssignment& current, const QueueAssignment& next) {
  const auto stays = [&](NodeId node) { return node == next.owner || contains(next.mirrors, node); };
  QueueAssignment assignment{current.owner};
  std::ranges::copy_if(current.mirrors, std::back_inserter(assignment.mirrors), stays);
  std::ranges::copy_if(next.mirrors, std::back_inserter(assignment.mirrors),
                       [&](NodeId node) { return !contains(current.mirrors, node); });
  std::ranges::copy_if(current.in_sync, std::back_inserter(assignment.in_sync), stays);
  assignment.move = next.move;
  return assignment;
}

// A member whose node is being decommissioned takes over if no other one can. The planner moves it only after the owner
// has left, so otherwise each would wait for the other.
NodeId successor_of_leaving_owner(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  if (const NodeId best = healthy_successor(catalog, queue)) return best;
  for (const NodeId member : queue.in_sync) {
    const NodeDefinition* node = catalog.node(member);
    if (node == nullptr || !node->decommissioning) continue;
    if (node->health == NodeHealth::healthy && !contains(queue.group->leaving, member)) return member;
  }
  return {};
}

// Ends the move of a classic queue if its destination has been dropped, or has arrived. In the second case the source
// loses its replica.
void settle_move(const ReplicatedCatalog& catalog, QueueAssignment& assignment) {
  QueueMove& move = assignment.move;
  const auto has_replica = [&](NodeId node) { return node == assignment.owner || contains(assignment.mirrors, node); };
  if (!has_replica(move.to)) move = {};
  if (!has_replica(move.from)) move.from = {};
  if (!move.to) return;
  if (move.to == assignment.owner) {
    // The destination may be a candidate, whose election needs the other replica. The source is in sync when that is
    // over.
    const bool may_be_needed = move.from && !contains(assignment.in_sync, move.from) &&
                               catalog.node(move.from)->health != NodeHealth::failed_disk;
    if (may_be_needed) return;
  } else if (!contains(assignment.in_sync, move.to) || move.takes_over || move.from == assignment.owner) {
    return;
  }
  drop(assignment, std::exchange(move, {}).from);
}

// The catalog sees no messages, so it cannot know whether a node that loses its place holds the last copy of a message.
// A member needs no such care: it leaves only when its owner proposes that.
RetainedReplicas retained_after(const ReplicatedCatalog& catalog, const QueueDefinition& queue,
                                const QueueAssignment& next) {
  RetainedReplicas replicas = *queue.retained;
  if (catalog.feature_level() >= kRetainedReplicas.level && queue.survives_restart() && !queue.has_members()) {
    replicas.former_mirrors.push_back(queue.owner);
    std::ranges::copy(queue.mirrors, std::back_inserter(replicas.former_mirrors));
  }
  std::erase_if(replicas.former_mirrors, [&](NodeId node) {
    return node == next.owner || contains(next.mirrors, node) || catalog.node(node) == nullptr;
  });
  return replicas;
}

}  // namespace

QueueAssignment assignment_of(const QueueDefinition& queue) {
  return {queue.owner, queue.mirrors, queue.in_sync, queue.move};
}

bool ReplicatedCatalog::has_mirror_policy(QueueId queue) const {
  const QueueRecord* found = topology_.queue(queue);
  return found != nullptr && has_mirror_policy(*found);
}

bool ReplicatedCatalog::has_mirror_policy(const QueueRecord& queue) const {
  return !queue.definition.exclusive() && !queue.definition.has_members() &&
         policies_of(queue.definition.vhost).sets_mirrors() && is_mirrored(policy_of(queue));
}

void ReplicatedCatalog::Assigner::assign_new(QueueDefinition& definition, const EffectivePolicy* policy) const {
  catalog_.counters_.has_had_members |= definition.has_members();
  if (definition.has_members()) return choose_members(catalog_, definition);
  definition.group = {};
  QueueAssignment assignment{definition.owner};
  if (!definition.exclusive() && is_mirrored(policy)) {
    const MirrorSpec spec = mirror_spec(catalog_, policy);
    assignment = preferred_assignment(catalog_, definition, spec, assignment);
    // An empty queue is in sync everywhere. A node with a failed disk is left out, because confirms would wait for it.
    std::ranges::copy_if(assignment.mirrors, std::back_inserter(assignment.in_sync),
                         [this](NodeId node) { return catalog_.node(node)->health != NodeHealth::failed_disk; });
    if (!catalog_.node_running(assignment.owner)) elect_owner(assignment, false);
    // Only now are there in-sync mirrors, which may replace an owner that the policy does not name.
    if (spec.mode == MirrorSpec::Mode::nodes) assignment = preferred_assignment(catalog_, definition, spec, assignment);
  }
  definition.owner = assignment.owner;
  definition.mirrors = std::move(assignment.mirrors);
  definition.in_sync = std::move(assignment.in_sync);
  definition.mirrors_version = definition.mirrors.empty() ? 0 : 1;
}

void ReplicatedCatalog::Assigner::reassign(QueueRecord& queue) {
  if (queue.definition.has_members()) return MemberCommands(catalog_, changes_).update(queue);
  const QueueAssignment current = assignment_of(queue.definition);
  QueueAssignment next = preferred_assignment(catalog_, queue.definition, spec_for(catalog_, queue), current);
  if (next.owner != current.owner && catalog_.node_running(current.owner)) next = until_transferred(current, next);
  apply(queue, std::move(next));
}

void ReplicatedCatalog::Assigner::reassign_later(VhostDefinition& vhost, QueueId from) {
  if (vhost.reassign_from && vhost.reassign_from <= from) return;
  vhost.reassign_from = from;
  changes_.push_back(ReassignmentChanged{vhost.id});
}

// There are three reasons to transfer a queue, in this order: a move wants another owner; its owner is unhealthy or
// leaves the members; or `ha-mode: nodes` does not name its owner.
NodeId ReplicatedCatalog::preferred_owner(QueueId id) const {
  const QueueRecord* queue = topology_.queue(id);
  if (queue == nullptr || queue->definition.in_sync.empty()) return {};
  const QueueMove& move = queue->definition.move;
  const bool changes_owner = move.takes_over || move.from == queue->definition.owner;
  if (changes_owner && contains(queue->definition.in_sync, move.to) && node(move.to)->health == NodeHealth::healthy)
    return move.to;
  const NodeDefinition* present = node(queue->definition.owner);
  const bool is_unhealthy = present != nullptr && present->health != NodeHealth::healthy;
  const bool is_leaving = contains(queue->definition.group->leaving, queue->definition.owner);
  if (is_leaving && !move.takes_over) return successor_of_leaving_owner(*this, queue->definition);
  if (is_unhealthy) return healthy_successor(*this, queue->definition);
  if (!has_mirror_policy(*queue)) return {};
  const MirrorSpec spec = mirror_spec(*this, policy_of(*queue));
  const NodeId owner = queue->definition.owner;
  if (spec.mode != MirrorSpec::Mode::nodes || contains(spec.nodes, owner)) return {};
  const NodeId next =
      Assigner::preferred_assignment(*this, queue->definition, spec, assignment_of(queue->definition)).owner;
  return next == owner || node(next)->health != NodeHealth::healthy ? NodeId() : next;
}

QueueAssignment ReplicatedCatalog::Assigner::preferred_assignment(const ReplicatedCatalog& catalog,
                                                                  const QueueDefinition& queue, const MirrorSpec& spec,
                                                                  const QueueAssignment& current) {
  Nodes running;
  for (const auto& node : catalog.nodes_) {
    const bool is_assigned = node->id == current.owner || contains(current.mirrors, node->id);
    if (node->running && node->kind != NodeKind::witness && (is_assigned || takes_new_mirrors(*node)))
      running.push_back(node->id);
  }
  // A queue moves by replication: its destination is an additional mirror until the move ends.
  const NodeId destination = current.move.to;
  const bool moves = contains(running, destination) && spec.mode != MirrorSpec::Mode::nodes;
  running = preferred_order(queue.ref.id, std::move(running));
  if (spec.mode == MirrorSpec::Mode::exactly) order_by_zones(catalog, current.owner, current.mirrors, running);
  QueueAssignment next = assign_queue(spec, current, running);
  next.move = current.move;
  if (!moves || destination == next.owner || contains(next.mirrors, destination)) return next;
  next.mirrors.push_back(destination);
  if (contains(current.in_sync, destination)) next.in_sync.push_back(destination);
  return next;
}

void ReplicatedCatalog::Assigner::apply(QueueRecord& queue, QueueAssignment assignment) {
  QueueDefinition& definition = queue.definition;
  if (!definition.has_members()) settle_move(catalog_, assignment);
  const bool is_same_move = std::exchange(definition.move, assignment.move) == assignment.move;
  if (RetainedReplicas replicas = retained_after(catalog_, definition, assignment); replicas != *definition.retained)
    definition.retained.edit() = std::move(replicas);
  if (definition.owner != assignment.owner) bump_epoch(queue, assignment.owner);
  if (definition.mirrors == assignment.mirrors && definition.in_sync == assignment.in_sync && is_same_move) return;
  if (definition.in_sync != assignment.in_sync) record_change(definition);
  if (!definition.has_members() && !definition.mirrors.empty() && assignment.mirrors.empty())
    definition.unmirrored_epoch = definition.ref.epoch;
  changes_.push_back(MirrorsChanged{definition.ref.id, std::exchange(definition.mirrors, std::move(assignment.mirrors)),
                                    std::exchange(definition.in_sync, std::move(assignment.in_sync)),
                                    definition.syncing});
  // A sync that an operator has requested ends when all mirrors are in sync.
  definition.syncing &= definition.in_sync.size() < definition.mirrors.size();
  ++definition.mirrors_version;
}

void ReplicatedCatalog::Assigner::set_retained(QueueRecord& queue, RetainedReplicas replicas) {
  QueueDefinition& definition = queue.definition;
  std::erase_if(replicas.former_mirrors, [this](NodeId node) { return catalog_.node(node) == nullptr; });
  std::erase_if(replicas.unmerged,
                [this](const UnmergedReplica& replica) { return catalog_.node(replica.node) == nullptr; });
  std::erase_if(replicas.awaited, [this](NodeId node) { return catalog_.node(node) == nullptr; });
  definition.retained = {};
  if (!replicas.empty()) definition.retained.edit() = std::move(replicas);
  ++definition.mirrors_version;
  changes_.push_back(MirrorsChanged{definition.ref.id, definition.mirrors, definition.in_sync, definition.syncing});
}

void ReplicatedCatalog::Assigner::bump_epoch(QueueRecord& queue, NodeId to) {
  const NodeId from = catalog_.topology_.set_owner(queue, to);
  Epoch& epoch = queue.definition.ref.epoch;
  epoch = next_epoch(std::max(epoch, catalog_.counters_.epoch_floor), catalog_.counters_.epoch_offset);
  record_change(queue.definition);
  ++queue.definition.mirrors_version;
  // A member becomes the owner only after an election, which shows that it has every confirmed message.
  const bool is_unsynced = to != from && !contains(queue.definition.in_sync, to) && !queue.definition.has_members();
  const bool had_no_replica = !queue.definition.mirrored_by(to) || contains(queue.definition.group->joining, to);
  const bool has_lost_all_replicas = to != from && had_no_replica && catalog_.node(from) == nullptr;
  changes_.push_back(OwnerChanged{.queue = queue.definition.ref.id,
                                  .from = from,
                                  .to = to,
                                  .is_unsynced = is_unsynced,
                                  .has_lost_all_replicas = has_lost_all_replicas});
}

void ReplicatedCatalog::Assigner::concede(QueueRecord& queue, NodeId to) {
  const NodeId from = queue.definition.owner;
  // The best replica of a classic queue may be that of a former mirror. Unless that is retained, it is kept only while
  // the queue has mirrors.
  const bool is_mirror = queue.definition.mirrored_by(to);
  const bool is_kept = queue.definition.retained->has(to) || !queue.definition.mirrors.empty();
  const bool may_have_replica = is_mirror || (!queue.definition.has_members() && is_kept);
  // The winner may have dropped its replica since its answer, even if it is a mirror again by now.
  const bool is_outdated = queue.definition.unmirrored_epoch == queue.definition.ref.epoch;
  if (!may_have_replica || is_outdated || contains(queue.definition.group->joining, to) || !catalog_.node_running(to) ||
      catalog_.node(to)->leaving != NodeExit::none)
    return bump_epoch(queue, from);
  MemberRoles roles(queue.definition);
  roles.promote(to);
  std::erase(roles.assignment.in_sync, from);
  // The mirrors of a classic queue were in sync with an owner that has lacked messages, so they may lack them too.
  if (!queue.definition.has_members()) roles.assignment.in_sync.clear();
  // The winner was not a mirror, so the former owner makes one mirror too many, and reassign() drops the last. The next
  // election may need the replica of the former owner, so that moves to the front.
  if (!is_mirror) std::ranges::rotate(roles.assignment.mirrors, roles.assignment.mirrors.end() - 1);
  // The candidate may have gone down since it has conceded.
  if (!queue.definition.has_members())
    std::erase_if(roles.assignment.mirrors, [this](NodeId node) { return !catalog_.node_running(node); });
  const std::size_t first = changes_.size();
  apply(queue, std::move(roles.assignment));
  // The winner need not have been in sync, but the election has shown that no message is lost by this change.
  std::get<OwnerChanged>(changes_[first]).is_unsynced = false;
  if (!is_mirror || (queue.definition.has_members() && queue.definition.move.to)) reassign(queue);
}

// What the start of a generation changes is left out: each side of a split does that to every replicated queue, and it
// says nothing about the messages from before.
void ReplicatedCatalog::Assigner::record_change(QueueDefinition& queue) const {
  const std::vector<GenerationStart>& starts = catalog_.counters_.generations.starts;
  const bool is_generation_starting = !starts.empty() && starts.back().revision == catalog_.revision();
  if (!is_generation_starting) queue.history.edit().changed_revision = Revision(catalog_.revision().value + 1);
}

template <class Wanted>
std::vector<QueueRecord*> ReplicatedCatalog::Assigner::queues(const Wanted& wanted) const {
  const Topology& topology = catalog_.topology_;
  return topology.oldest_queues(topology.record_count(), wanted);
}

void ReplicatedCatalog::Assigner::remove_node(NodeId node, NodeExit reason) {
  const auto held = [&](const QueueRecord& queue) {
    const QueueDefinition& definition = queue.definition;
    return !definition.mirrors.empty() && (definition.owner == node || contains(definition.mirrors, node));
  };
  for (QueueRecord* queue : queues(held)) remove_node(*queue, node, reason);
  if (reason != NodeExit::removal) return;
  const auto retains = [&](const QueueRecord& queue) { return queue.definition.retained->has(node); };
  for (QueueRecord* queue : queues(retains)) set_retained(*queue, *queue->definition.retained);
}

// A queue that stays with the node for lack of a successor is left to remove_node(). It would otherwise be selected by
// every part, and the parts would never end.
bool ReplicatedCatalog::Assigner::remove_node_from_some(NodeId node, NodeExit reason) {
  const auto loses_node = [&](const QueueRecord& queue) {
    const QueueDefinition& definition = queue.definition;
    if (definition.has_members()) return MemberCommands(catalog_, changes_).loses(definition, node);
    if (definition.owner != node) return contains(definition.mirrors, node);
    return !definition.in_sync.empty() || (!definition.mirrors.empty() && may_elect_unsynced(queue, reason));
  };
  std::vector<QueueRecord*> part = catalog_.topology_.oldest_queues(limits::kReassignedPerCommandMax + 1, loses_node);
  if (part.size() <= limits::kReassignedPerCommandMax) return false;
  part.pop_back();
  for (QueueRecord* queue : part) remove_node(*queue, node, reason);
  return true;
}

bool ReplicatedCatalog::Assigner::release_some_replicas(NodeId node) {
  if (catalog_.feature_level() < kGradualRemovals.level) return false;
  const auto retains = [&](const QueueRecord& queue) {
    return contains(queue.definition.retained->former_mirrors, node);
  };
  std::vector<QueueRecord*> part = catalog_.topology_.oldest_queues(limits::kReassignedPerCommandMax + 1, retains);
  if (part.size() <= limits::kReassignedPerCommandMax) return false;
  part.pop_back();
  for (QueueRecord* queue : part) {
    RetainedReplicas replicas = *queue->definition.retained;
    std::erase(replicas.former_mirrors, node);
    set_retained(*queue, std::move(replicas));
  }
  return true;
}

// A node that is removed never returns, so a mirror with some of the messages is better than none. Otherwise the policy
// decides (`ha-promote-on-shutdown`, `ha-promote-on-failure`).
bool ReplicatedCatalog::Assigner::may_elect_unsynced(const QueueRecord& queue, NodeExit reason) const {
  return reason == NodeExit::removal || allows_unsynced_owner(catalog_.policy_of(queue), reason == NodeExit::shutdown);
}

void ReplicatedCatalog::Assigner::remove_node(QueueRecord& queue, NodeId node, NodeExit reason) {
  if (queue.definition.has_members()) {
    MemberRoles roles(queue.definition);
    if (reason == NodeExit::removal) roles.vacate(node);
    return MemberCommands(catalog_, changes_).apply(queue, std::move(roles));
  }
  QueueAssignment assignment = assignment_of(queue.definition);
  drop(assignment, node);
  // The unfinished replica of a move must not take over. The policy accepts a loss only in favour of its own mirrors.
  const QueueMove move = assignment.move;
  if (assignment.owner == node && move.from && !contains(assignment.in_sync, move.to) && reason != NodeExit::removal) {
    if (move.to != node) drop(assignment, move.to);
    assignment.move = {};
  }
  if (assignment.owner == node) elect_owner(assignment, may_elect_unsynced(queue, reason));
  const MirrorSpec spec = spec_for(catalog_, queue);
  // Only this mode has spare nodes, of which one replaces the lost replica.
  if (spec.mode == MirrorSpec::Mode::exactly)
    assignment = preferred_assignment(catalog_, queue.definition, spec, assignment);
  apply(queue, std::move(assignment));
}

void ReplicatedCatalog::Assigner::remove_mirrors(const std::vector<NodeId>& nodes) {
  const auto is_orphaned = [&](const QueueRecord& queue) {
    return !queue.definition.mirrors.empty() && !queue.definition.has_members() &&
           contains(nodes, queue.definition.owner);
  };
  for (QueueRecord* queue : queues(is_orphaned)) {
    QueueAssignment assignment = assignment_of(queue->definition);
    for (const NodeId node : nodes) drop(assignment, node);
    apply(*queue, std::move(assignment));
  }
}

std::vector<QueueRecord*> ReplicatedCatalog::Assigner::queues_to_relieve_of(const ReplicatedCatalog& catalog,
                                                                            NodeId node, std::size_t count) {
  return catalog.topology_.oldest_queues(count, [&](const QueueRecord& record) {
    const QueueDefinition& queue = record.definition;
    return queue.owner == node ? static_cast<bool>(healthy_successor(catalog, queue)) : contains(queue.in_sync, node);
  });
}

void ReplicatedCatalog::Assigner::relieve_of_some_queues(NodeId node) {
  if (are_members_suspended(catalog_)) return;
  for (QueueRecord* queue : queues_to_relieve_of(catalog_, node, limits::kReassignedPerCommandMax)) {
    MemberRoles roles(queue->definition);
    if (roles.assignment.owner == node) roles.promote(healthy_successor(catalog_, queue->definition));
    std::erase(roles.assignment.in_sync, node);
    apply(*queue, std::move(roles.assignment));
  }
}

// A queue that was ever mirrored keeps getting new epochs, even if it has no mirrors now. Positions are derived from
// the epoch, so a former mirror that returns cannot mistake new messages for those it has.
void ReplicatedCatalog::Assigner::bump_epochs(NodeId node) {
  const auto owned = [&](const QueueRecord& queue) {
    return queue.definition.owner == node &&
           (catalog_.has_numbered_publishes(queue.definition) || catalog_.has_mirror_policy(queue));
  };
  for (QueueRecord* queue : queues(owned)) {
    bump_epoch(*queue, node);
    QueueAssignment assignment = assignment_of(queue->definition);
    // Each replica must be compared with that of the new process before it counts again.
    assignment.in_sync.clear();
    apply(*queue, std::move(assignment));
  }
}

void ReplicatedCatalog::Assigner::fork_epochs(bool is_by_operator) {
  const auto mirrored = [&](const QueueRecord& queue) {
    return queue.definition.mirrors_version != 0 || queue.definition.has_members() || catalog_.has_mirror_policy(queue);
  };
  for (QueueRecord* queue : queues(mirrored)) {
    QueueDefinition& definition = queue->definition;
    // If both sides serve the queue, each may deliver the same messages, which must then be flagged as redelivered.
    // That holds even for a queue without mirrors: the other side may not know that its replica has been removed. A
    // queue with members is suspended instead, unless an operator has forced the recovery, or the other side may not
    // know of its conversion and still serve it as a classic queue.
    const bool serves_on_both_sides = !definition.has_members() || definition.group->is_converted || is_by_operator;
    if (serves_on_both_sides) definition.history.edit().last_split_epoch = definition.ref.epoch;
    previous_release::record_fork(definition, catalog_.counters_);
    bump_epoch(*queue, definition.owner);
  }
}

void ReplicatedCatalog::Assigner::add_node(NodeId node) {
  const NodeDefinition* member = catalog_.node_record(node);
  if (member == nullptr || !member->running || !takes_new_mirrors(*member) || member->kind == NodeKind::witness) return;
  const auto missing = [&](const QueueRecord& queue) {
    const QueueDefinition& definition = queue.definition;
    return definition.owner != node && !contains(definition.mirrors, node) && catalog_.has_mirror_policy(queue);
  };
  std::vector<QueueRecord*> part = catalog_.topology_.oldest_queues(limits::kReassignedPerCommandMax + 1, missing);
  if (part.size() > limits::kReassignedPerCommandMax) {
    catalog_.tenants_.for_each_vhost([&](VhostRecord& vhost) {
      if (vhost.policies.sets_mirrors()) reassign_later(vhost.definition, part.back()->definition.ref.id);
    });
    part.pop_back();
  }
  for (QueueRecord* queue : part) {
    const MirrorSpec spec = spec_for(catalog_, *queue);
    QueueAssignment assignment = assignment_of(queue->definition);
    const bool named = spec.mode == MirrorSpec::Mode::nodes && contains(spec.nodes, node);
    const bool too_few = spec.mode == MirrorSpec::Mode::exactly && assignment.mirrors.size() + 1 < spec.count;
    if (spec.mode != MirrorSpec::Mode::all && !named && !too_few) continue;
    assignment.mirrors.push_back(node);
    apply(*queue, std::move(assignment));
  }
}

}  // namespace warren::broker
