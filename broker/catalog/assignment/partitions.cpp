#include "broker/catalog/assignment/partitions.hpp"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.hpp"
#include "broker/queue/deduplication_arguments.hpp"

namespace warren::broker {
namespace {

// These need one view of all consumers of the queue.
std::string_view obstacle_of(const QueueDefinition& queue, FeatureLevel level) {
  if (queue.type == QueueType::stream) return "it is a stream";
  if (queue.exclusive()) return "it is exclusive";
  if (queue.auto_delete) return "it is auto-delete";
  if (queue.arguments.find("x-expires") != nullptr) return "it was declared with x-expires";
  const amqp::Value* single = queue.arguments.find("x-single-active-consumer");
  if (single != nullptr && *single == amqp::Value(true)) return "it was declared with x-single-active-consumer";
  // A catalog from an earlier version may contain such queues with partitions.
  if (level >= kDeduplication.level && !queue.is_partition() && asks_for_deduplication(queue.arguments))
    return "it was declared with x-message-deduplication";
  // Every partition stores a copy of the arguments.
  if (amqp::encoded_size(queue.arguments) > 1024) return "its arguments are larger than 1024 bytes";
  return {};
}

// The partitions in use, and the retired ones that still have messages of the slots that they hand over.
std::size_t delivering_partitions(const Partitioning& state) {
  std::set<PartitionNumber> retired;
  for (const SlotRange& range : state.slots->ranges)
    if (range.hand_over != 0 && range.source >= state.count) retired.insert(range.source);
  return state.count + retired.size();
}

}  // namespace

CheckError check_partitionable(const QueueDefinition& queue, std::string_view vhost, FeatureLevel level) {
  const std::string_view obstacle = obstacle_of(queue, level);
  if (obstacle.empty()) return {};
  return precondition_failed(describe_queue(queue.name, vhost) + " cannot have partitions: " + std::string(obstacle));
}

FeatureLevel rules_for_declared(const QueueDefinition& declared, FeatureLevel level) {
  return declared.partitioning->count != 0 && level >= kImportedPartitions.level ? kFirstFeatureLevel : level;
}

const QueueDefinition& partition_at(const ReplicatedCatalog& catalog, const QueueDefinition& first,
                                    std::size_t number) {
  const std::vector<QueueId>& partitions = first.partitioning->partitions;
  const QueueDefinition* found = number < partitions.size() ? catalog.queue(partitions[number]) : nullptr;
  return found == nullptr ? first : *found;
}

const QueueDefinition& choose_partition(const Catalog& catalog, const QueueDefinition& queue, std::optional<Slot> slot,
                                        std::size_t turn) {
  const Partitioning& state = *queue.partitioning;
  if (state.slots == nullptr) return queue;
  if (slot) return partition_at(catalog, queue, state.slots->range_of(*slot).partition);
  const QueueDefinition* awaited = &queue;
  for (std::size_t tried = 0; tried < state.count; ++tried) {
    const QueueDefinition& partition = partition_at(catalog, queue, (turn + tried) % state.count);
    if (catalog.node_reachable(partition.owner)) return partition;
    if (catalog.node_available(partition.owner)) awaited = &partition;
  }
  return *awaited;
}

const QueueDefinition& current_partition(const Catalog& catalog, const QueueDefinition& queue, const Message& message) {
  const QueueDefinition* first = catalog.queue(queue.partitioning->first);
  const std::optional<Slot> slot = first == nullptr ? std::nullopt : message_slot(queue.name, message);
  return slot ? choose_partition(catalog, *first, slot, 0) : queue;
}

std::uint64_t agreement_fingerprint(const ReplicatedCatalog& catalog, const QueueDefinition& first) {
  std::uint64_t hash = hash_number(first.partitioning->vetoes + 1);
  for_each_partition(catalog, first, [&](const QueueDefinition& partition) {
    const NodeDefinition* owner = catalog.node(partition.owner);
    hash = hash_number(hash ^ partition.ref.epoch.value);
    hash = hash_number(hash ^ (owner == nullptr ? 0 : owner->incarnation));
  });
  return hash | 1;
}

void add_partition_settings(const ReplicatedCatalog& catalog, const QueueDefinition& partition,
                            QueueSettings& settings) {
  settings.expires_ms.reset();
  const QueueDefinition* first = catalog.queue(partition.partitioning->first);
  // After a split brain, the partition may be of a queue that the winner has never partitioned.
  if (first == nullptr || !first->is_partition()) return;
  const Partitioning& state = *first->partitioning;
  PartitionRole role{partition.name, partition.partitioning->number, state.slots};
  if (const NodeDefinition* owner = catalog.node(partition.owner)) role.incarnation = owner->incarnation;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if ((node.running || node.may_return) && node.kind != NodeKind::witness) role.nodes.push_back(node.id);
  });
  if (settings.delivery_rate) *settings.delivery_rate /= static_cast<double>(delivering_partitions(state));
  role.count = state.count;
  role.owner = partition.owner;
  settings.partition = std::make_shared<const PartitionRole>(std::move(role));
}

}  // namespace warren::broker
