// Commands that create and delete vhosts, exchanges, queues and bindings.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Applies one command, and lives for that command only. It checks the command, assigns ids, and appends the results to
// `changes`. A command that fails changes nothing. Declaring an existing object or deleting a missing one succeeds
// without a change.
class ReplicatedCatalog::TopologyCommands {
 public:
  TopologyCommands(ReplicatedCatalog& catalog, Changes& changes)
      : catalog_(catalog), tenants_(catalog.tenants_), topology_(catalog.topology_), changes_(changes) {}

  CheckError execute(const AddVhost& command);
  CheckError execute(const DeleteVhost& command);
  CheckError execute(const DeclareExchange& command);
  CheckError execute(const DeleteExchange& command);
  CheckError execute(const DeclareQueue& command);
  CheckError execute(const DeleteQueue& command);
  CheckError execute(const DeleteOwnedQueue& command);
  // Whether the queue exists, is not partitioned, and belongs to the process that the command names.
  static bool applies(const ReplicatedCatalog& catalog, const DeleteOwnedQueue& command);
  CheckError execute(const DeleteExclusiveQueues& command);
  CheckError execute(const Bind& command);
  CheckError execute(const Unbind& command);

  // Adds the predeclared exchanges that the vhost lacks.
  void add_predeclared_exchanges(VhostRecord& vhost);

 private:
  void add_exchange(ExchangeDefinition definition);
  // Removes as much of the queue as one command may. `is_conditional`: the deletion relies on the queue being empty or
  // unused, which nodes of the previous release need to know (previous_release.hpp).
  void delete_queue(QueueRecord& queue, bool is_conditional);

  ReplicatedCatalog& catalog_;
  Tenants& tenants_;
  Topology& topology_;
  Changes& changes_;
};

}  // namespace warren::broker
