#include "broker/catalog/catalog.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

#include "base/limits.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/nodes.hpp"

namespace warren::broker {
namespace {

constexpr Epoch kFirstEpoch{1};

struct Predeclared {
  std::string_view name;
  std::string_view type;
  bool internal = false;
  std::string_view vhost = {};  // the only vhost that has it; empty: every vhost
};

// All are durable (amqp.md 3.2, 4.12).
constexpr std::array<Predeclared, 8> kPredeclared{{{"", "direct"},
                                                   {"amq.direct", "direct"},
                                                   {"amq.fanout", "fanout"},
                                                   {"amq.topic", "topic"},
                                                   {"amq.headers", "headers"},
                                                   {"amq.match", "headers"},
                                                   {"amq.rabbitmq.trace", "topic", true},
                                                   {kEventExchange, "topic", true, kEventVhost}}};

// Routes of the default exchange do not count.
bool affects_routes(const Change& change) {
  return std::holds_alternative<ExchangeCreated>(change) || std::holds_alternative<ExchangeDeleted>(change) ||
         std::holds_alternative<BindingCreated>(change) || std::holds_alternative<BindingDeleted>(change) ||
         std::holds_alternative<OwnerChanged>(change);
}

}  // namespace

std::vector<Command> default_definitions(std::string password_hash, const FirstUser& user) {
  return {AddVhost{user.vhost}, PutUser{{user.name, std::move(password_hash), user.tags}},
          SetPermission{user.vhost, user.name, user.configure, user.write, user.read}};
}

Catalog::Catalog() = default;
Catalog::~Catalog() = default;

Result<CatalogChanges, ClientError> Catalog::apply(const Command& command) {
  alternates_changed_ = false;
  ApplyResult result = std::visit(
      [this](const auto& known) -> ApplyResult {
        CatalogChanges applied;
        if constexpr (requires { tenants_.execute(known); }) {
          return tenants_.execute(known);
        } else if constexpr (requires(NodeCommands commands) { commands.execute(known); }) {
          if (CheckError error = NodeCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else {
          return execute(known);
        }
      },
      command);
  if (!result || result->changes.empty()) return result;
  ++counters_.revision.value;
  if (alternates_changed_ || std::ranges::any_of(result->changes, affects_routes)) routes_revision_ = revision();
  return result;
}

bool Catalog::is_unfinished(const Command& command) const {
  if (const auto* exchange = std::get_if<DeleteExchange>(&command))
    return topology_.exchange(exchange->vhost, exchange->name) != nullptr;
  if (const auto* queue = std::get_if<DeleteQueue>(&command)) return topology_.queue(queue->queue) != nullptr;
  if (const auto* queues = std::get_if<DeleteExclusiveQueues>(&command))
    return topology_.exclusive_queue(queues->owner) != nullptr;
  return false;
}

void Catalog::reset() {
  const std::uint64_t instance = instance_ + 1;
  std::vector<NodeId> unreachable = std::move(unreachable_);
  *this = Catalog();
  instance_ = instance;
  unreachable_ = std::move(unreachable);
}

const BindingsTo& Catalog::bindings_of(QueueId queue) const {
  static const BindingsTo kNone;
  const QueueRecord* found = topology_.queue(queue);
  return found == nullptr ? kNone : found->incoming;
}

// ---- nodes ----

const NodeDefinition* Catalog::node(NodeId id) const { return node_record(id); }

const NodeDefinition* Catalog::find_node(std::string_view name) const {
  const auto found = std::ranges::find_if(nodes_, [&](const auto& held) { return held->name == name; });
  return found == nodes_.end() ? nullptr : found->get();
}

bool Catalog::node_running(NodeId id) const {
  const NodeDefinition* found = node_record(id);
  return found != nullptr && found->running;
}

bool Catalog::node_reachable(NodeId id) const {
  return node_running(id) && !std::ranges::binary_search(unreachable_, id);
}

void Catalog::set_unreachable(std::vector<NodeId> nodes) {
  if (nodes == unreachable_) return;
  unreachable_ = std::move(nodes);
  ++instance_;
}

NodeDefinition* Catalog::node_record(NodeId id) const {
  const auto found = std::ranges::lower_bound(nodes_, id, {}, [](const auto& held) { return held->id; });
  return found == nodes_.end() || (*found)->id != id ? nullptr : found->get();
}

// ---- vhosts ----

Catalog::ApplyResult Catalog::execute(const AddVhost& command) {
  CatalogChanges applied;
  if (tenants_.vhost(command.name) != nullptr) return applied;
  VhostRecord& added = tenants_.insert(VhostDefinition{VhostId(++counters_.vhost.value), command.name});
  add_predeclared_exchanges(added, applied.changes);
  applied.changes.push_back(VhostCreated{added.definition.id});
  return applied;
}

void Catalog::add_predeclared_exchanges(VhostRecord& vhost, Changes& changes) {
  for (const Predeclared& exchange : kPredeclared) {
    if (!exchange.vhost.empty() && exchange.vhost != vhost.definition.name) continue;
    if (topology_.exchange(vhost.definition.id, exchange.name) != nullptr) continue;
    add_exchange(vhost,
                 {.id = {},
                  .vhost = vhost.definition.id,
                  .name = std::string(exchange.name),
                  .type = std::string(exchange.type),
                  .durable = true,
                  .auto_delete = false,
                  .internal = exchange.internal,
                  .arguments = {}},
                 changes);
  }
}

Catalog::ApplyResult Catalog::execute(const DeleteVhost& command) {
  CatalogChanges applied;
  VhostRecord* vhost = tenants_.vhost(command.name);
  if (vhost == nullptr) return applied;
  topology_.remove_vhost(vhost->definition.id, applied.changes);
  tenants_.remove(*vhost, applied.changes);
  return applied;
}

// ---- exchanges ----

Catalog::ApplyResult Catalog::execute(const DeclareExchange& command) {
  const ExchangeDefinition& wanted = command.exchange;
  CatalogChanges applied;
  VhostRecord* vhost = tenants_.vhost(wanted.vhost);
  if (vhost == nullptr) return vhost_deleted();
  if (const Exchange* existing = topology_.exchange(wanted.vhost, wanted.name)) {
    if (CheckError error = check_exchange_type(wanted.type)) return *error;
    if (CheckError error = check_not_default_exchange(wanted.name)) return *error;
    if (CheckError error = check_exchange_equivalence(existing->definition, wanted, vhost->definition.name))
      return *error;
    return applied;
  }
  if (CheckError error = check_new_exchange(wanted, vhost->definition.name)) return *error;
  add_exchange(*vhost, wanted, applied.changes);
  return applied;
}

void Catalog::add_exchange(VhostRecord& vhost, ExchangeDefinition definition, Changes& changes) {
  definition.id = ExchangeId(++counters_.exchange.value);
  changes.push_back(ExchangeCreated{definition.id});
  PolicyList::EffectivePolicyPtr policy = vhost.policies.for_exchange(definition.name);
  topology_.insert(std::move(definition), std::move(policy));
}

Catalog::ApplyResult Catalog::execute(const DeleteExchange& command) {
  CatalogChanges applied;
  const VhostDefinition* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return applied;
  if (CheckError error = check_exchange_deletable(command.name, vhost->name)) return *error;
  Exchange* exchange = topology_.exchange(command.vhost, command.name);
  if (exchange == nullptr) return applied;
  if (command.if_unused)
    if (CheckError error = check_exchange_unused(*exchange, vhost->name)) return *error;
  if (exchange->incoming_count + exchange->outgoing_count <= limits::kRemovedPerCommandMax)
    topology_.remove(*exchange, applied.changes);
  else
    topology_.remove_some_bindings(*exchange, applied.changes);
  topology_.delete_unused(applied.changes);
  return applied;
}

// ---- queues ----

Catalog::ApplyResult Catalog::execute(const DeclareQueue& command) {
  CatalogChanges applied;
  VhostRecord* vhost = tenants_.vhost(command.queue.vhost);
  if (vhost == nullptr) return vhost_deleted();
  if (topology_.queue(command.queue.vhost, command.queue.name) != nullptr) return applied;
  if (CheckError error = check_queue_limit(*this, command.queue)) return *error;
  if (CheckError error = check_queue_owner(*this, command.queue)) return *error;
  QueueDefinition definition = command.queue;
  definition.ref = {QueueId(++counters_.queue.value), kFirstEpoch};
  PolicyList::EffectivePolicyPtr policy = vhost->policies.for_queue(definition.name);
  Assigner(*this, applied.changes).assign_new(definition, policy.get());
  topology_.insert(std::move(definition), std::move(policy));
  applied.changes.push_back(QueueCreated{counters_.queue});
  return applied;
}

Catalog::ApplyResult Catalog::execute(const DeleteQueue& command) {
  CatalogChanges applied;
  std::size_t budget = limits::kRemovedPerCommandMax;
  if (QueueRecord* queue = topology_.queue(command.queue))
    topology_.remove_within_budget(budget, *queue, applied.changes);
  topology_.delete_unused(applied.changes);
  return applied;
}

Catalog::ApplyResult Catalog::execute(const DeleteExclusiveQueues& command) {
  CatalogChanges applied;
  std::size_t budget = limits::kRemovedPerCommandMax;
  while (QueueRecord* queue = topology_.exclusive_queue(command.owner))
    if (!topology_.remove_within_budget(budget, *queue, applied.changes)) break;
  topology_.delete_unused(applied.changes);
  return applied;
}

// ---- bindings ----

Catalog::ApplyResult Catalog::execute(const Bind& command) {
  if (vhost(command.vhost) == nullptr) return vhost_deleted();
  if (CheckError error = check_bind(*this, command)) return *error;
  CatalogChanges applied;
  const Topology::Endpoints ends = topology_.endpoints_of(command);
  BindingDefinition definition = ends.define(command);
  if (topology_.binding(definition) != nullptr) return applied;
  const Binding& placed = topology_.insert(ends, std::move(definition), ++counters_.binding);
  applied.changes.push_back(BindingCreated{placed.definition, placed.number});
  return applied;
}

Catalog::ApplyResult Catalog::execute(const Unbind& command) {
  CatalogChanges applied;
  if (CheckError error = check_binding_names(command.binding)) return *error;
  Binding* binding = topology_.binding(command.binding);
  if (binding == nullptr) return applied;
  topology_.remove(*binding, applied.changes);
  topology_.delete_unused(applied.changes);
  return applied;
}

}  // namespace warren::broker
