#include "broker/catalog/topology_commands.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/partition_commands.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/delayed_commands.hpp"
#include "broker/catalog/previous_release.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"

namespace warren::broker {
namespace {

struct Predeclared {
  std::string_view name;
  std::string_view type;
  bool internal = false;
  std::string_view vhost = {};  // the only vhost that has it; empty: every vhost
};

// All are durable.
constexpr std::array<Predeclared, 8> kPredeclared{{{"", "direct"},
                                                   {"amq.direct", "direct"},
                                                   {"amq.fanout", "fanout"},
                                                   {"amq.topic", "topic"},
                                                   {"amq.headers", "headers"},
                                                   {"amq.match", "headers"},
                                                   {"amq.rabbitmq.trace", "topic", true},
                                                   {kEventExchange, "topic", true, kEventVhost}}};

}  // namespace

// ---- vhosts ----

CheckError ReplicatedCatalog::TopologyCommands::execute(const AddVhost& command) {
  if (tenants_.vhost(command.name) != nullptr) return {};
  VhostRecord& added = tenants_.insert(VhostDefinition{VhostId(++catalog_.counters_.vhost.value), command.name});
  add_predeclared_exchanges(added);
  changes_.push_back(VhostCreated{added.definition.id});
  return {};
}

void ReplicatedCatalog::TopologyCommands::add_predeclared_exchanges(VhostRecord& vhost) {
  for (const Predeclared& exchange : kPredeclared) {
    if (!exchange.vhost.empty() && exchange.vhost != vhost.definition.name) continue;
    if (topology_.exchange(vhost.definition.id, exchange.name) != nullptr) continue;
    add_exchange({.id = {},
                  .vhost = vhost.definition.id,
                  .name = std::string(exchange.name),
                  .type = std::string(exchange.type),
                  .durable = true,
                  .auto_delete = false,
                  .internal = exchange.internal,
                  .arguments = {}});
  }
}

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeleteVhost& command) {
  VhostRecord* vhost = tenants_.vhost(command.name);
  if (vhost == nullptr) return {};
  if (vhost->definition.metadata.is_protected)
    return precondition_failed("vhost '" + command.name +
                               "' is protected from deletion; run disable_vhost_protection_from_deletion first");
  if (topology_.remove_part_of_vhost(vhost->definition.id, changes_)) {
    // Clients must not declare faster than the parts delete.
    Tenants::clear_permissions(*vhost, changes_);
    return {};
  }
  topology_.remove_vhost(vhost->definition.id, changes_);
  tenants_.remove(*vhost, changes_);
  return {};
}

// ---- exchanges ----

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeclareExchange& command) {
  const ExchangeDefinition& wanted = command.exchange;
  VhostRecord* vhost = tenants_.vhost(wanted.vhost);
  if (vhost == nullptr) return vhost_deleted();
  if (const Exchange* existing = topology_.exchange(wanted.vhost, wanted.name)) {
    if (CheckError error = check_exchange_type(wanted.type)) return error;
    if (CheckError error = check_not_default_exchange(wanted.name)) return error;
    if (CheckError error = check_exchange_equivalence(existing->definition, wanted, vhost->definition.name))
      return error;
    return {};
  }
  if (CheckError error = check_new_exchange(wanted, vhost->definition.name)) return error;
  if (is_delayed(wanted))
    if (CheckError error =
            check_queue_room(catalog_, wanted.vhost, 1, "declare delayed exchange '" + wanted.name + "'"))
      return error;
  add_exchange(wanted);
  if (is_delayed(wanted)) DelayedCommands(catalog_, changes_).add_queue(wanted);
  return {};
}

void ReplicatedCatalog::TopologyCommands::add_exchange(ExchangeDefinition definition) {
  definition.id = ExchangeId(++catalog_.counters_.exchange.value);
  changes_.push_back(ExchangeCreated{definition.id});
  topology_.insert(std::move(definition));
}

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeleteExchange& command) {
  const VhostDefinition* vhost = catalog_.vhost(command.vhost);
  if (vhost == nullptr) return {};
  if (CheckError error = check_exchange_deletable(command.name, vhost->name)) return error;
  Exchange* exchange = topology_.exchange(command.vhost, command.name);
  if (exchange == nullptr) return {};
  if (command.if_unused)
    if (CheckError error = check_exchange_unused(*exchange, vhost->name)) return error;
  if (exchange->incoming_count + exchange->outgoing_count <= limits::kRemovedPerCommandMax)
    topology_.remove(*exchange, changes_);
  else
    topology_.remove_some_bindings(*exchange, changes_);
  topology_.delete_unused(changes_);
  return {};
}

// ---- queues ----

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeclareQueue& command) {
  VhostRecord* vhost = tenants_.vhost(command.queue.vhost);
  if (vhost == nullptr) return vhost_deleted();
  if (topology_.queue(command.queue.vhost, command.queue.name) != nullptr) return {};
  if (CheckError error = check_queue_limit(catalog_, command.queue)) return error;
  if (CheckError error = check_queue_owner(catalog_, command.queue)) return error;
  QueueDefinition definition = command.queue;
  definition.ref = {QueueId(++catalog_.counters_.queue.value), kFirstEpoch};
  definition.move = {};
  definition.history = {};
  definition.retained = {};
  definition.partitioning = {};
  PolicyList::Match policy;
  if (vhost->policies.sets_mirrors() || vhost->policies.sets_partitions())
    catalog_.update_policy(definition.vhost, policy, PolicyList::target_of(definition));
  Assigner(catalog_, changes_).assign_new(definition, policy.policy.get());
  // The loser of a split brain declares its queues again.
  if (command.queue.group->is_converted && catalog_.feature_level() >= kWholeReplicas.level)
    definition.group.edit().is_converted = true;
  topology_.insert(std::move(definition), std::move(policy));
  changes_.push_back(QueueCreated{catalog_.counters_.queue});
  if (!command.queue.arguments.empty() || command.queue.partitioning->count != 0 || vhost->policies.sets_partitions())
    PartitionCommands(catalog_, changes_).on_declared(*topology_.queue(catalog_.counters_.queue), command.queue);
  return {};
}

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeleteQueue& command) {
  constexpr std::ptrdiff_t kBindingsMax = limits::kRemovedPerCommandMax;
  QueueRecord* queue = topology_.queue(command.queue);
  if (queue != nullptr && queue->definition.is_hidden())
    return precondition_failed("a partition cannot be deleted separately from its queue");
  const bool has_condition = queue != nullptr && command.agreed_under != 0;
  if (has_condition && command.agreed_under != agreement_fingerprint(catalog_, queue->definition))
    return precondition_failed("the queue was used, or its partitions changed, while it was being deleted; try again");
  // The deletion would have several parts, and a veto between two of them would leave the queue without some bindings.
  if (has_condition && std::distance(queue->incoming.begin(), queue->incoming.end()) >= kBindingsMax)
    return precondition_failed("a partitioned queue with " + std::to_string(kBindingsMax) +
                               " or more bindings cannot be deleted with if-empty or if-unused");
  if (queue != nullptr) delete_queue(*queue, has_condition);
  return {};
}

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeleteOwnedQueue& command) {
  if (!applies(catalog_, command)) return {};
  delete_queue(*topology_.queue(command.queue.id), command.cause != DeletionCause::request || command.has_condition);
  return {};
}

void ReplicatedCatalog::TopologyCommands::delete_queue(QueueRecord& queue, bool is_conditional) {
  const QueueId id = queue.definition.ref.id;
  VhostDefinition& vhost = tenants_.vhost(queue.definition.vhost)->definition;
  const bool is_recorded =
      is_conditional && previous_release::records_deletion_of(queue.definition, catalog_.counters_);
  std::size_t budget = limits::kRemovedPerCommandMax;
  if (topology_.remove_within_budget(budget, queue, changes_) && is_recorded)
    previous_release::record_deletion(id, vhost, changes_);
  topology_.delete_unused(changes_);
}

bool ReplicatedCatalog::TopologyCommands::applies(const ReplicatedCatalog& catalog, const DeleteOwnedQueue& command) {
  const QueueDefinition* queue = catalog.queue(command.queue.id);
  if (queue == nullptr || queue->is_partition()) return false;
  const NodeDefinition* owner = catalog.node(queue->owner);
  return owner != nullptr && owner->incarnation == command.incarnation;
}

CheckError ReplicatedCatalog::TopologyCommands::execute(const DeleteExclusiveQueues& command) {
  std::size_t budget = limits::kRemovedPerCommandMax;
  while (QueueRecord* queue = topology_.exclusive_queue(command.owner))
    if (!topology_.remove_within_budget(budget, *queue, changes_)) break;
  topology_.delete_unused(changes_);
  return {};
}

// ---- bindings ----

CheckError ReplicatedCatalog::TopologyCommands::execute(const Bind& command) {
  if (catalog_.vhost(command.vhost) == nullptr) return vhost_deleted();
  if (CheckError error = check_bind(catalog_, command)) return error;
  const Topology::Endpoints ends = topology_.endpoints_of(command);
  BindingDefinition definition = ends.define(command);
  if (topology_.binding(definition) != nullptr) return {};
  const Binding& placed = topology_.insert(ends, std::move(definition), ++catalog_.counters_.binding);
  changes_.push_back(BindingCreated{placed.definition, placed.number});
  return {};
}

CheckError ReplicatedCatalog::TopologyCommands::execute(const Unbind& command) {
  if (CheckError error = check_binding_names(command.binding)) return error;
  Binding* binding = topology_.binding(command.binding);
  if (binding == nullptr) return {};
  topology_.remove(*binding, changes_);
  topology_.delete_unused(changes_);
  return {};
}

}  // namespace warren::broker
