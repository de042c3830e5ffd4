#include "broker/catalog/delayed_commands.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/member_commands.hpp"

namespace warren::broker {

void ReplicatedCatalog::DelayedCommands::add_queue(const ExchangeDefinition& exchange) {
  QueueDefinition queue;
  queue.ref = {QueueId(++catalog_.counters_.queue.value), kFirstEpoch};
  queue.vhost = exchange.vhost;
  queue.name = exchange.name;
  queue.durable = true;
  queue.arguments = exchange.arguments;
  queue.type = QueueType::delayed;
  queue.owner = choose_owner();
  queue.declared_on = static_cast<ShardIndex>(catalog_.queues_of(queue.owner));
  Assigner(catalog_, changes_).assign_new(queue, nullptr);
  changes_.push_back(QueueCreated{queue.ref.id});
  catalog_.topology_.insert(std::move(queue));
}

void ReplicatedCatalog::DelayedCommands::replace_lost(NodeId node) {
  for (QueueRecord* queue : queues()) {
    const NodeId owner = queue->definition.owner == node ? choose_owner() : NodeId();
    if (!owner) continue;
    Assigner(catalog_, changes_).apply(*queue, {owner});
    MemberRoles roles(queue->definition);
    for (const NodeId member : further_members(catalog_, queue->definition, {owner})) roles.invite(member);
    MemberCommands(catalog_, changes_).apply(*queue, std::move(roles));
  }
}

NodeId ReplicatedCatalog::DelayedCommands::choose_owner() const {
  const auto best = std::ranges::min_element(catalog_.nodes_, {}, [this](const auto& node) {
    return std::tuple(node->kind == NodeKind::witness, !node->running, is_going_away(*node),
                      catalog_.queues_of(node->id));
  });
  return best == catalog_.nodes_.end() || (*best)->kind == NodeKind::witness ? NodeId() : (*best)->id;
}

std::vector<QueueRecord*> ReplicatedCatalog::DelayedCommands::queues() const {
  const Topology& topology = catalog_.topology_;
  const std::size_t hidden = topology.record_count() - topology.queue_count();
  if (hidden == 0) return {};
  return topology.oldest_queues(hidden, [](const QueueRecord& queue) { return queue.definition.is_delayed(); });
}

}  // namespace warren::broker
