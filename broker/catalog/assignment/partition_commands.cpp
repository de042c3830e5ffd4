#include "broker/catalog/assignment/partition_commands.hpp"

#include <fmt/core.h>

#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/partitions.hpp"

namespace warren::broker {
namespace {

ClientError queue_deleted() { return {amqp::ReplyCode::not_found, "the queue no longer exists"}; }

std::size_t partitions_on(const ReplicatedCatalog& catalog, const QueueDefinition& first, NodeId node) {
  std::size_t count = 0;
  for_each_partition(catalog, first, [&](const QueueDefinition& one) { count += one.owner == node ? 1 : 0; });
  return count;
}

// With retired ones. An ordinary queue would become partition 0.
std::size_t existing_partitions(const QueueDefinition& first) {
  return std::max<std::size_t>(first.partitioning->partitions.size(), 1);
}

}  // namespace

// ---- the number of partitions ----

CheckError ReplicatedCatalog::PartitionCommands::execute(const SetPartitions& command) {
  QueueRecord* queue = topology_.queue(command.queue);
  if (queue == nullptr || queue->definition.is_hidden()) return queue_deleted();
  if (command.count == 0 || command.count > kPartitionsMax)
    return precondition_failed(fmt::format("the number of partitions must be from 1 to {}", kPartitionsMax));
  if (CheckError error = check_partitionable(queue->definition, catalog_.vhost(queue->definition.vhost)->name,
                                             catalog_.feature_level()))
    return error;
  const QueueDefinition& definition = queue->definition;
  const std::size_t added = command.count - std::min<std::size_t>(command.count, existing_partitions(definition));
  if (CheckError error = check_queue_room(catalog_, definition.vhost, added, fmt::format("add {} partitions", added)))
    return error;
  resize(*queue, command.count, false);
  return {};
}

void ReplicatedCatalog::PartitionCommands::on_declared(QueueRecord& queue, const QueueDefinition& declared) {
  std::size_t count = declared.partitioning->count;
  const PartitionNumber of_policy = count_of_policy(queue);
  if (count == 0) count = partition_count(queue.definition.arguments.find(kPartitionsArgument));
  if (count == 0) count = of_policy;
  const FeatureLevel rules = rules_for_declared(declared, catalog_.feature_level());
  if (count == 0 || count > kPartitionsMax || check_partitionable(queue.definition, {}, rules)) return;
  resize(queue, count, true);
  queue.definition.partitioning.edit().policy_count = of_policy;
}

PartitionNumber ReplicatedCatalog::PartitionCommands::count_of_policy(const QueueRecord& queue) const {
  const QueueDefinition& definition = queue.definition;
  if (!catalog_.policies_of(definition.vhost).sets_partitions()) return 0;
  const EffectivePolicy* policy = catalog_.policy_of(queue);
  if (policy == nullptr || definition.arguments.find(kPartitionsArgument) != nullptr) return 0;
  return check_partitionable(definition, {}, catalog_.feature_level())
             ? 0
             : partition_count(policy->settings.find(kPartitionsKey));
}

void ReplicatedCatalog::PartitionCommands::apply_policy(QueueRecord& queue, bool is_vhost_full) {
  if (queue.definition.is_hidden()) return;
  const PartitionNumber count = count_of_policy(queue);
  if (count == queue.definition.partitioning->policy_count) return;
  if (is_vhost_full && count > existing_partitions(queue.definition)) return;
  if (count != 0) resize(queue, count, false);
  queue.definition.partitioning.edit().policy_count = count;
  changes_.push_back(PartitionsChanged{queue.definition.ref.id});
}

void ReplicatedCatalog::PartitionCommands::resize(QueueRecord& queue, std::size_t count, bool is_empty) {
  // A policy cannot be refused, so it gives a queue as many partitions as the vhost's limit allows.
  const std::size_t room = std::min<std::size_t>(queue_room(catalog_, queue.definition.vhost), kPartitionsMax);
  count = std::min(count, existing_partitions(queue.definition) + room);
  Partitioning& state = queue.definition.partitioning.edit();
  if (state.count == count) return;
  // The queue becomes partition 0. If it may have messages, it begins with all slots, so that resized() below starts a
  // hand-over for each slot that moves.
  if (!state.first) {
    state.first = queue.definition.ref.id;
    state.partitions = {state.first};
    state.slots = std::make_shared<const SlotMap>(SlotMap::even(is_empty ? count : 1));
    topology_.mark_partitioned(state.first);
  }
  state.count = static_cast<PartitionNumber>(count);
  while (state.partitions.size() < count) add_partition(queue);
  if (!is_empty) state.slots = std::make_shared<const SlotMap>(state.slots->resized(count));
  changes_.push_back(PartitionsChanged{state.first});
}

void ReplicatedCatalog::PartitionCommands::add_partition(QueueRecord& first) {
  const QueueDefinition& model = first.definition;
  std::vector<QueueId>& partitions = first.definition.partitioning.edit().partitions;
  QueueDefinition added;
  added.ref = {QueueId(++catalog_.counters_.queue.value), kFirstEpoch};
  added.vhost = model.vhost;
  added.name = model.name;
  added.durable = model.durable;
  added.arguments = model.arguments;
  added.controls = model.controls;
  added.type = model.type;
  if (model.group->wanted_size != 0) added.group.edit().wanted_size = model.group->wanted_size;
  if (model.group->has_default_type) added.group.edit().has_default_type = true;
  added.owner = choose_owner(model);
  if (!added.owner) added.owner = model.owner;
  // The partitions on one node go to different shards, so that they use several cores.
  added.declared_on = static_cast<ShardIndex>(model.declared_on + partitions_on(catalog_, model, added.owner));
  added.partitioning.edit() = {.first = model.ref.id, .number = static_cast<PartitionNumber>(partitions.size())};
  Assigner(catalog_, changes_).assign_new(added, catalog_.policy_of(first));
  partitions.push_back(added.ref.id);
  topology_.insert(std::move(added), first.policy);
  changes_.push_back(QueueCreated{partitions.back()});
}

// ---- slots ----

void ReplicatedCatalog::PartitionCommands::set_slots(QueueRecord& first, SlotMap slots) {
  if (slots == *first.definition.partitioning->slots) return;
  first.definition.partitioning.edit().slots = std::make_shared<const SlotMap>(std::move(slots));
  changes_.push_back(PartitionsChanged{first.definition.ref.id});
}

CheckError ReplicatedCatalog::PartitionCommands::execute(const MoveSlots& command) {
  QueueRecord* queue = topology_.queue(command.queue);
  if (queue == nullptr || queue->definition.partitioning->slots == nullptr) return queue_deleted();
  const Partitioning& state = *queue->definition.partitioning;
  if (command.first > command.last || command.last >= kSlots)
    return precondition_failed(fmt::format("slots are numbered from 0 to {}", kSlots - 1));
  if (command.to >= state.count)
    return precondition_failed(fmt::format("the queue's partitions are numbered from 0 to {}", state.count - 1));
  SlotMap slots = state.slots->moved(command.first, command.last, command.to);
  // A map that hand-overs have split beyond the limit may still be changed, as long as it does not grow.
  if (slots.ranges.size() > std::max(SlotMap::kRangesMax, state.slots->ranges.size()))
    return precondition_failed(fmt::format("a queue can have at most {} slot ranges", SlotMap::kRangesMax));
  set_slots(*queue, std::move(slots));
  return {};
}

CheckError ReplicatedCatalog::PartitionCommands::execute(const EndHandOver& command) {
  const QueueDefinition* source = catalog_.queue(command.source.id);
  if (source == nullptr) return {};
  const NodeDefinition* owner = catalog_.node(source->owner);
  QueueRecord* first = topology_.queue(source->partitioning->first);
  // A partition without mirrors keeps its epoch over a restart. Its new process begins without a fence, and may have
  // accepted further messages of the slots, so only that process can say that they are done.
  if (first == nullptr || owner == nullptr || owner->incarnation != command.incarnation) return {};
  const SlotMap& slots = *first->definition.partitioning->slots;
  set_slots(*first, slots.ended(source->partitioning->number, command.hand_over, command.busy));
  return {};
}

// ---- deletion ----

CheckError ReplicatedCatalog::PartitionCommands::execute(const VetoDeletion& command) {
  const QueueDefinition* partition = catalog_.queue(command.partition.id);
  QueueRecord* first = partition == nullptr ? nullptr : topology_.queue(partition->partitioning->first);
  if (first == nullptr) return {};
  ++first->definition.partitioning.edit().vetoes;
  changes_.push_back(PartitionsChanged{first->definition.ref.id});
  return {};
}

// ---- owners ----

NodeId ReplicatedCatalog::PartitionCommands::choose_owner(const QueueDefinition& first) const {
  std::vector<std::size_t> owned(catalog_.nodes_.size());
  for_each_partition(catalog_, first, [&](const QueueDefinition& one) {
    for (std::size_t i = 0; i < owned.size(); ++i) owned[i] += catalog_.nodes_[i]->id == one.owner ? 1 : 0;
  });
  std::optional<std::tuple<bool, bool, std::size_t, std::size_t, NodeId>> best;
  for (std::size_t i = 0; i < owned.size(); ++i) {
    const NodeDefinition& node = *catalog_.nodes_[i];
    if (node.kind == NodeKind::witness || node.incarnation == 0) continue;
    // Running nodes come first, then those that stay, then the fewest partitions of this queue, and then the
    // fewest queues of all.
    const std::tuple rank(!node.running, is_going_away(node), owned[i], catalog_.queues_of(node.id), node.id);
    if (!best || rank < *best) best = rank;
  }
  return best ? std::get<NodeId>(*best) : NodeId();
}

void ReplicatedCatalog::PartitionCommands::replace_lost(NodeId node) {
  if (topology_.partitioned_queues().empty()) return;
  const auto is_lost = [node](const QueueRecord& one) {
    return one.definition.is_partition() && one.definition.owner == node;
  };
  for (QueueRecord* queue : topology_.oldest_queues(topology_.record_count(), is_lost)) {
    const QueueDefinition* first = catalog_.queue(queue->definition.partitioning->first);
    const NodeId owner = first == nullptr ? NodeId() : choose_owner(*first);
    if (!owner) continue;
    Assigner assigner(catalog_, changes_);
    assigner.apply(*queue, {owner});
    assigner.reassign(*queue);
  }
}

}  // namespace warren::broker
