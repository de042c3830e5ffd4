#include "broker/catalog/replicated_catalog.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/catalog/assignment/member_commands.hpp"
#include "broker/catalog/assignment/move_commands.hpp"
#include "broker/catalog/assignment/partition_commands.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/control_commands.hpp"
#include "broker/catalog/nodes.hpp"
#include "broker/catalog/policies/policy_commands.hpp"
#include "broker/catalog/topology_commands.hpp"

namespace warren::broker {
namespace {

// Routes of the default exchange do not count.
bool affects_routes(const Change& change) {
  return std::holds_alternative<ExchangeCreated>(change) || std::holds_alternative<ExchangeDeleted>(change) ||
         std::holds_alternative<BindingCreated>(change) || std::holds_alternative<BindingDeleted>(change) ||
         std::holds_alternative<OwnerChanged>(change);
}

// Returns the queue of an OwnerCommand if it has another epoch than the one that the command names.
const QueueDefinition* find_superseded(const ReplicatedCatalog& catalog, const Command& command) {
  return std::visit(
      [&]<class Kind>(const Kind& known) -> const QueueDefinition* {
        if constexpr (OwnerCommand<Kind>) {
          const QueueDefinition* queue = catalog.queue(known.decided_in().id);
          if (queue != nullptr && queue->ref != known.decided_in()) return queue;
        }
        return nullptr;
      },
      command);
}

}  // namespace

std::vector<Command> default_definitions(std::string password_hash, const FirstUser& user) {
  return {AddVhost{user.vhost}, PutUser{{user.name, std::move(password_hash), user.tags}},
          SetPermission{user.vhost, user.name, user.configure, user.write, user.read}};
}

ReplicatedCatalog::ReplicatedCatalog() = default;
ReplicatedCatalog::~ReplicatedCatalog() = default;

Result<CatalogChanges, ClientError> ReplicatedCatalog::apply(const Command& command) {
  if (const QueueDefinition* queue = find_superseded(*this, command)) {
    if (!std::holds_alternative<TransferOwner>(command)) return CatalogChanges();
    return precondition_failed(describe_queue(queue->name, vhost(queue->vhost)->name) + " has a new owner");
  }
  alternates_changed_ = false;
  ApplyResult result = std::visit(
      [this](const auto& known) -> ApplyResult {
        CatalogChanges applied;
        if constexpr (requires { tenants_.execute(known); }) {
          return tenants_.execute(known);
        } else if constexpr (requires(NodeCommands commands) { commands.execute(known); }) {
          if (CheckError error = NodeCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else if constexpr (requires(TopologyCommands commands) { commands.execute(known); }) {
          if (CheckError error = TopologyCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else if constexpr (requires(PolicyCommands commands) { commands.execute(known); }) {
          if (CheckError error = PolicyCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else if constexpr (requires(PartitionCommands commands) { commands.execute(known); }) {
          if (CheckError error = PartitionCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else if constexpr (requires(MemberCommands commands) { commands.execute(known); }) {
          if (CheckError error = MemberCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else if constexpr (requires(MoveCommands commands) { commands.execute(known); }) {
          if (CheckError error = MoveCommands(*this, applied.changes).execute(known)) return *std::move(error);
          return applied;
        } else if constexpr (requires(ControlCommands commands) { commands.execute(known); }) {
          if (CheckError error = ControlCommands(*this, applied.changes).execute(known)) return *std::move(error);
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

std::optional<Command> ReplicatedCatalog::rest_of(const Command& command) const {
  const auto again_if = [&](bool is_unfinished) { return is_unfinished ? std::optional(command) : std::nullopt; };
  if (const auto* exchange = std::get_if<DeleteExchange>(&command))
    return again_if(topology_.exchange(exchange->vhost, exchange->name) != nullptr);
  if (const auto* queue = std::get_if<DeleteQueue>(&command)) return again_if(topology_.queue(queue->queue) != nullptr);
  if (const auto* owned = std::get_if<DeleteOwnedQueue>(&command))
    return again_if(find_superseded(*this, command) == nullptr && TopologyCommands::applies(*this, *owned));
  if (const auto* queues = std::get_if<DeleteExclusiveQueues>(&command))
    return again_if(topology_.exclusive_queue(queues->owner) != nullptr);
  if (const auto* deleted = std::get_if<DeleteVhost>(&command)) return again_if(find_vhost(deleted->name) != nullptr);
  if (const auto* set = std::get_if<SetPolicy>(&command)) return next_reassignment(find_vhost(set->vhost));
  if (const auto* clear = std::get_if<ClearPolicy>(&command)) return next_reassignment(find_vhost(clear->vhost));
  if (const auto* part = std::get_if<ReassignMirrors>(&command)) return next_reassignment(vhost(part->vhost));
  return again_if(NodeCommands::is_unfinished(*this, command));
}

void ReplicatedCatalog::reset() {
  const std::uint64_t instance = instance_ + 1;
  *this = ReplicatedCatalog();
  instance_ = instance;
}

const BindingsTo& ReplicatedCatalog::bindings_of(QueueId queue) const {
  static const BindingsTo kNone;
  const QueueRecord* found = topology_.queue(queue);
  return found == nullptr ? kNone : found->incoming;
}

// ---- nodes ----

const NodeDefinition* ReplicatedCatalog::node(NodeId id) const { return node_record(id); }

const NodeDefinition* ReplicatedCatalog::find_node(std::string_view name) const {
  const auto found = std::ranges::find_if(nodes_, [&](const auto& held) { return held->name == name; });
  return found == nodes_.end() ? nullptr : found->get();
}

bool ReplicatedCatalog::node_running(NodeId id) const {
  const NodeDefinition* found = node_record(id);
  return found != nullptr && found->running;
}

NodeDefinition* ReplicatedCatalog::node_record(NodeId id) const {
  const auto found = std::ranges::lower_bound(nodes_, id, {}, [](const auto& held) { return held->id; });
  return found == nodes_.end() || (*found)->id != id ? nullptr : found->get();
}

const Exchange* subscribed_event_exchange(const ReplicatedCatalog& catalog) {
  const VhostDefinition* vhost = catalog.find_vhost(kEventVhost);
  const Exchange* exchange = vhost == nullptr ? nullptr : catalog.find_exchange(vhost->id, kEventExchange);
  return exchange == nullptr || exchange->outgoing_count == 0 ? nullptr : exchange;
}

bool ReplicatedCatalog::has_topic_permission(VhostId vhost, std::string_view user, std::string_view exchange) const {
  const VhostRecord* record = tenants_.vhost(vhost);
  if (record == nullptr) return false;
  const auto found = record->topic_permissions.find(std::string(user));
  return found != record->topic_permissions.end() && found->second.contains(std::string(exchange));
}

}  // namespace warren::broker

template struct warren::OutOfLine<warren::broker::ChangeVariant>;
template struct warren::OutOfLine<warren::broker::CommandVariant>;
