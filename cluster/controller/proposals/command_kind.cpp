#include "cluster/controller/proposals/command_kind.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <string>
#include <variant>

#include "broker/exchange/types/delayed_exchange.hpp"

namespace warren::cluster {
namespace {

template <class... Kinds>
bool is_one_of(const broker::Command& command) {
  return (std::holds_alternative<Kinds>(command) || ...);
}

}  // namespace

bool is_transient(const broker::Command& command, const broker::Catalog& catalog) {
  const auto survives = [&](VhostId vhost, const std::string& queue) {
    const broker::QueueDefinition* found = catalog.find_queue(vhost, queue);
    return found != nullptr && found->survives_restart();
  };
  if (const auto* declare = std::get_if<broker::DeclareQueue>(&command)) return !declare->queue.survives_restart();
  if (const auto* declare = std::get_if<broker::DeclareExchange>(&command))
    return !declare->exchange.durable && !broker::is_delayed(declare->exchange);
  const auto is_transient_queue = [&](QueueId id) {
    const broker::QueueDefinition* queue = catalog.queue(id);
    return queue == nullptr || !queue->survives_restart();
  };
  if (const auto* remove = std::get_if<broker::DeleteQueue>(&command)) return is_transient_queue(remove->queue);
  if (const auto* remove = std::get_if<broker::DeleteOwnedQueue>(&command)) return is_transient_queue(remove->queue.id);
  const auto is_transient_binding = [&](const broker::Bind& bind) {
    return bind.kind == broker::DestinationKind::queue && !survives(bind.vhost, bind.destination);
  };
  if (const auto* bind = std::get_if<broker::Bind>(&command)) return is_transient_binding(*bind);
  if (const auto* unbind = std::get_if<broker::Unbind>(&command)) return is_transient_binding(unbind->binding);
  // Mirrored queues need a second node; without one, the state of nodes changes no owner.
  if (std::holds_alternative<broker::NodeUp>(command) || std::holds_alternative<broker::NodeDown>(command))
    return catalog.node_count() <= 1;
  return std::holds_alternative<broker::DeleteExclusiveQueues>(command);
}

bool is_declaration(const broker::Command& command) {
  return is_one_of<broker::DeclareQueue, broker::DeclareExchange, broker::Bind>(command);
}

// Clean-up after an event and changes of mirrors need no disc node (ARCHITECTURE.md, Definitions).
raft::EntryType entry_type_of(const broker::Command& command) {
  using namespace broker;
  if (const auto* deletion = std::get_if<DeleteOwnedQueue>(&command))
    return deletion->cause == DeletionCause::request ? kDefinitions : kTopology;
  const bool topology = is_one_of<DeleteExclusiveQueues, SetInSync, ChangeMembers, TransferOwner, SyncMirrors,
                                  ReassignMirrors, EndHandOver, VetoDeletion, SetRetained>(command);
  return topology ? kTopology : kDefinitions;
}

bool may_have_parts(const broker::Command& command) {
  using namespace broker;
  return is_one_of<DeleteExchange, DeleteQueue, DeleteOwnedQueue, DeleteExclusiveQueues, DeleteVhost, SetPolicy,
                   ClearPolicy, ReassignMirrors, NodeUp, NodeDown, RemoveNode, SetNodeHealth>(command);
}

}  // namespace warren::cluster
