#include "broker/catalog/assignment/member_commands.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "base/features.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::broker {
namespace {

CheckError check_changeable(const ReplicatedCatalog& catalog, const QueueRecord* queue) {
  if (queue == nullptr) return ClientError{amqp::ReplyCode::not_found, "the queue no longer exists"};
  if (!are_members_suspended(catalog)) return {};
  return precondition_failed("queue membership cannot change until a majority of the nodes has rejoined");
}

// Leaves out the arguments that only tune the former type.
amqp::Table converted_arguments(amqp::Table arguments, QueueType type) {
  for (const std::string_view name : kTuningArguments) arguments.erase(name);
  arguments.set(std::string(kQueueTypeArgument), amqp::Value(queue_type_name(type)));
  return arguments;
}

// A queue of the other type may match another policy. Returns the key that the conversion would take from the queue, so
// that it would drop messages which it keeps now; or an empty text.
std::string_view lost_protection(const ReplicatedCatalog& catalog, const QueueDefinition& queue, QueueType type) {
  const auto settings_for = [&](const QueueDefinition& definition) {
    const PolicyList::EffectivePolicyPtr policy = catalog.policy_for_queue(definition);
    return settings_of(definition, policy == nullptr ? nullptr : &policy->settings);
  };
  QueueDefinition converted = queue;
  converted.type = type;
  converted.group.edit() = {.is_converted = true};
  const QueueSettings before = settings_for(queue);
  const QueueSettings after = settings_for(converted);
  if (before.dead_letter && !after.dead_letter) return "dead-letter-exchange";
  const bool drops_head = after.overflow == Overflow::drop_head && (after.max_length || after.max_length_bytes);
  return drops_head && before.overflow != Overflow::drop_head ? "overflow" : "";
}

// Whether the owner of a classic queue may be a candidate that still waits for a better replica. A conversion would
// make it the only member, which wins at once. The catalog does not see elections, but a restart empties the in-sync
// set, and only a winner fills it again. Without any mirror, the better replica can only be a retained one, or on a
// node that is down.
bool may_await_better_replica(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  if (queue.has_members() || queue.ref.epoch == kFirstEpoch || !queue.in_sync.empty()) return false;
  bool is_any_down = false;
  catalog.for_each_node([&](const NodeDefinition& node) {
    is_any_down |= !node.running && node.incarnation != 0 && node.kind != NodeKind::witness;
  });
  return !queue.mirrors.empty() || !queue.retained->former_mirrors.empty() ||
         (is_any_down && catalog.has_mirror_policy(queue.ref.id));
}

}  // namespace

CheckError check_convertible(const ReplicatedCatalog& catalog, const QueueDefinition& queue, QueueType type) {
  const std::string& vhost = catalog.vhost(queue.vhost)->name;
  const auto refusal = [&](const std::string& reason) {
    return precondition_failed("cannot convert " + describe_queue(queue.name, vhost) + ": " + reason);
  };
  const auto is_convertible = [](QueueType one) { return one == QueueType::classic || one == QueueType::quorum; };
  if (!is_convertible(queue.type) || !is_convertible(type))
    return refusal("only classic and quorum queues can be converted into each other");
  if (!queue.survives_restart() || queue.auto_delete)
    return refusal("a quorum queue must be durable, and cannot be exclusive or auto-delete");
  if (auto checked = check_arguments(queue.name, vhost, converted_arguments(queue.arguments, type)); !checked)
    return refusal(checked.error().text);
  if (type == QueueType::classic && has_redelivery_arguments(queue.arguments))
    if (CheckError error = check_feature(catalog, kQueueControls)) return refusal(error->text);
  if (const std::string_view key = lost_protection(catalog, queue, type); !key.empty())
    return refusal("its policy does not apply to " + std::string(queue_type_name(type)) +
                   " queues, so it would lose '" + std::string(key) +
                   "'; first set a policy with that key for the new queue type");
  bool is_down = false;
  for_each_partition(catalog, queue, [&](const QueueDefinition& one) { is_down |= !catalog.node_running(one.owner); });
  if (is_down) return refusal("its owner is down");
  bool moves = false;
  for_each_partition(catalog, queue, [&](const QueueDefinition& one) { moves |= static_cast<bool>(one.move.to); });
  if (moves) return refusal("it is moving to another node; wait for the move to finish, or run cancel_rebalance");
  // The owner of a classic queue is trusted to have every confirmed message, so it must not be a candidate that may
  // still lose. The catalog does not see elections. But whenever one may be lost, a member has left the in-sync set,
  // and only a winner takes it back. So a full set proves that the owner has won.
  bool may_have_no_winner = false;
  for_each_partition(catalog, queue, [&](const QueueDefinition& one) {
    may_have_no_winner |= one.has_members() && 1 + one.in_sync.size() < seats_of(one);
  });
  if (may_have_no_winner) return refusal("not all of its members are in sync; wait for them, or remove them");
  if (catalog.feature_level() < kGuardedConversions.level) return {};
  for_each_partition(catalog, queue,
                     [&](const QueueDefinition& one) { may_have_no_winner |= may_await_better_replica(catalog, one); });
  if (may_have_no_winner)
    return refusal(
        "none of its mirrors is in sync, and another node may hold a more recent replica; wait for a mirror to sync");
  return {};
}

CheckError ReplicatedCatalog::MemberCommands::execute(const SetMember& command) {
  QueueRecord* queue = catalog_.topology_.queue(command.queue);
  if (CheckError error = check_changeable(catalog_, queue)) return error;
  const QueueDefinition& definition = queue->definition;
  const std::string phrase = describe_queue(definition.name, catalog_.vhost(definition.vhost)->name);
  if (!definition.has_members()) return precondition_failed(phrase + " is a classic queue, and has no members");
  MemberRoles roles(definition);
  const NodeId node = command.node;
  if (command.joins_again) {
    // The node's replica cannot be trusted: it stops counting, and must be admitted like a new member.
    if (!definition.mirrored_by(node) || contains(roles.group.joining, node)) return {};
    roles.forget(node);
    roles.invite(node);
  } else if (command.is_member) {
    const bool may_join = catalog_.node_running(node) && catalog_.node(node)->kind != NodeKind::witness;
    if (!definition.has_replica_on(node) && !may_join)
      return precondition_failed("a new member of " + phrase + " must be a running node that is not a witness");
    if (may_join && catalog_.node(node)->decommissioning)
      return precondition_failed("node '" + catalog_.node(node)->name + "' is being decommissioned");
    if (!definition.has_replica_on(node)) roles.invite(node);
    // These two take a request to leave back.
    std::erase(roles.group.leaving, node);
    if (roles.assignment.move.from == node) roles.assignment.move.from = {};
    roles.set_wanted_size(std::max(wanted_members(definition), roles.planned_size()));
  } else if (definition.has_replica_on(node)) {
    if (!roles.dismiss(node)) return precondition_failed("that node is the last member of " + phrase);
    roles.set_wanted_size(std::min(wanted_members(definition), roles.planned_size()));
  }
  apply(*queue, std::move(roles));
  return {};
}

// The owner has checked that the change is safe for the members of one version of the definition. For any other version
// it may not be, so the command then has no effect, and the owner decides again.
CheckError ReplicatedCatalog::MemberCommands::execute(const ChangeMembers& command) {
  QueueRecord* queue = catalog_.topology_.queue(command.queue.id);
  if (queue == nullptr || queue->definition.mirrors_version != command.mirrors_version) return {};
  MemberRoles roles(queue->definition);
  MemberGroup& group = roles.group;
  switch (command.kind) {
    case ChangeMembers::Kind::add:
      if (std::erase(group.joining, command.node) == 0) return {};
      roles.assignment.in_sync.push_back(command.node);
      if (group.vacant_seats != 0) --group.vacant_seats;
      break;
    case ChangeMembers::Kind::remove:
      if (!contains(group.leaving, command.node) || command.node == roles.assignment.owner) return {};
      roles.forget(command.node);
      break;
    case ChangeMembers::Kind::remove_seats: group.vacant_seats = 0; break;
  }
  apply(*queue, std::move(roles));
  return {};
}

CheckError ReplicatedCatalog::MemberCommands::execute(const ConvertQueue& command) {
  QueueRecord* queue = catalog_.topology_.queue(command.queue);
  if (CheckError error = check_changeable(catalog_, queue)) return error;
  const QueueDefinition& first = *catalog_.queue(queue->definition.whole_id());
  if (first.type == command.type) return {};
  if (CheckError error = check_convertible(catalog_, first, command.type)) return error;
  for_each_partition(catalog_, first,
                     [&](const QueueDefinition& one) { convert(*catalog_.topology_.queue(one.ref.id), command.type); });
  catalog_.counters_.has_had_members = true;
  return {};
}

// The owner has the confirmed messages under both types, so the epoch continues.
void ReplicatedCatalog::MemberCommands::convert(QueueRecord& queue, QueueType type) {
  const std::size_t first = changes_.size();
  QueueDefinition& definition = queue.definition;
  definition.type = type;
  catalog_.topology_.set_arguments(queue, converted_arguments(definition.arguments, type), definition.controls);
  definition.group.edit() = {.is_converted = true};
  queue.policy = {};
  MemberRoles roles(definition);
  QueueAssignment& next = roles.assignment;
  if (definition.has_members()) {
    for (const NodeId node : further_members(catalog_, definition, members_of(definition)))
      next.mirrors.push_back(node);
    // Only an in-sync mirror is known to have every confirmed message, so all other nodes begin as joining.
    std::ranges::copy_if(next.mirrors, std::back_inserter(roles.group.joining),
                         [&](NodeId node) { return !contains(next.in_sync, node); });
    roles.set_wanted_size(std::max(roles.planned_size(), kDefaultGroupSize));
    apply(queue, std::move(roles));
  } else {
    std::erase_if(next.mirrors, [this](NodeId node) { return !catalog_.node_running(node); });
    // An in-sync member may lack confirmed messages, which an in-sync mirror must not.
    next.in_sync.clear();
    Assigner assigner(catalog_, changes_);
    assigner.apply(queue, std::move(next));
    assigner.reassign(queue);
  }
  // A change of members that the owner has proposed under the former type must have no effect.
  if (!definition.mirrors.empty()) ++definition.mirrors_version;
  report(definition, first);
  if (auto* change = std::get_if<MirrorsChanged>(&changes_.back())) change->has_new_type = true;
}

void ReplicatedCatalog::MemberCommands::apply(QueueRecord& queue, MemberRoles roles) {
  roles.update(catalog_);
  const std::size_t first = changes_.size();
  Assigner(catalog_, changes_).apply(queue, std::move(roles.assignment));
  if (roles.group == *queue.definition.group) return;
  queue.definition.group.edit() = std::move(roles.group);
  // The owner's open proposals were made for the former group.
  if (changes_.size() == first) ++queue.definition.mirrors_version;
  report(queue.definition, first);
}

void ReplicatedCatalog::MemberCommands::report(const QueueDefinition& queue, std::size_t first) {
  if (changes_.size() == first)
    changes_.push_back(MirrorsChanged{queue.ref.id, queue.mirrors, queue.in_sync, queue.syncing});
}

void ReplicatedCatalog::MemberCommands::update(QueueRecord& queue) { apply(queue, MemberRoles(queue.definition)); }

bool ReplicatedCatalog::MemberCommands::loses(const QueueDefinition& queue, NodeId node) const {
  if (queue.owner != node && !contains(queue.in_sync, node)) return false;
  MemberRoles roles(queue);
  roles.update(catalog_);
  return roles.assignment.owner != queue.owner || roles.assignment.in_sync != queue.in_sync;
}

std::vector<QueueRecord*> ReplicatedCatalog::MemberCommands::queues_where(const Topology::QueueFilter& wanted) const {
  const Topology& topology = catalog_.topology_;
  return topology.oldest_queues(topology.record_count(), [&](const QueueRecord& queue) {
    return queue.definition.has_members() && wanted(queue);
  });
}

void ReplicatedCatalog::MemberCommands::on_node_up(NodeId node) {
  if (!catalog_.counters_.has_had_members) return;
  const auto is_affected = [&](const QueueRecord& queue) {
    return queue.definition.owner == node || queue.definition.mirrored_by(node);
  };
  for (QueueRecord* queue : queues_where(is_affected)) update(*queue);
}

std::vector<QueueRecord*> ReplicatedCatalog::MemberCommands::shared_with(NodeId node) const {
  return queues_where([node](const QueueRecord& record) {
    const QueueDefinition& queue = record.definition;
    return queue.owner == node ? !queue.mirrors.empty() : queue.mirrored_by(node);
  });
}

void ReplicatedCatalog::MemberCommands::readmit(NodeId node, const std::vector<QueueId>& queues) {
  for (const QueueId id : queues) {
    QueueRecord* queue = catalog_.topology_.queue(id);
    if (queue == nullptr) continue;  // that of an auto-delete exchange
    MemberRoles roles(queue->definition);
    roles.assignment.mirrors.push_back(node);
    // If there is only one other replica, it holds all that is left. Then the new node counts at once, so that messages
    // are not confirmed on a single disk.
    if (roles.assignment.mirrors.size() > 1) roles.group.joining.push_back(node);
    apply(*queue, std::move(roles));
  }
}

// ---- forced recovery ----

// A forced recovery marks all other nodes as down, so a node that runs has joined this generation. A node that was
// added but has never started cannot have continued alone, and does not count.
void ReplicatedCatalog::MemberCommands::resume_with_majority() {
  if (!are_members_suspended(catalog_)) return;
  const auto running = std::ranges::count_if(catalog_.nodes_, [](const auto& node) { return node->running; });
  const auto started = std::ranges::count_if(catalog_.nodes_, [](const auto& node) { return node->incarnation != 0; });
  if (2 * running > started) resume();
}

// Every queue gets a new epoch, and with it an election. The new epochs are above all that the nodes have reported from
// their former generations.
void ReplicatedCatalog::MemberCommands::resume() {
  catalog_.counters_.generations.suspends_members = false;
  for (QueueRecord* queue : queues_where([](const QueueRecord&) { return true; })) {
    const NodeId owner = queue->definition.owner;
    update(*queue);
    if (queue->definition.owner == owner) Assigner(catalog_, changes_).bump_epoch(*queue, owner);
  }
}

void ReplicatedCatalog::MemberCommands::resume_alone(NodeId node) {
  for (QueueRecord* queue : shared_with(node)) {
    const QueueDefinition& definition = queue->definition;
    const auto running = std::ranges::count_if(members_of(definition),
                                               [&](NodeId one) { return one == node || catalog_.node_running(one); });
    if (static_cast<std::size_t>(running) >= majority_of(definition)) continue;
    if (definition.owner != node && !contains(definition.in_sync, node)) continue;
    MemberRoles roles(definition);
    roles.reduce_to(node);
    apply(*queue, std::move(roles));
  }
  resume();
}

}  // namespace warren::broker
