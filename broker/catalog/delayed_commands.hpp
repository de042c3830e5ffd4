// The effects of catalog commands on the hidden queues of delayed exchanges. Topology deletes them with their
// exchanges.
#pragma once

#include <vector>

#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Lives for one command.
class ReplicatedCatalog::DelayedCommands {
 public:
  DelayedCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  // Creates the queue of a new exchange. It is durable even if the exchange is not.
  void add_queue(const ExchangeDefinition& exchange);
  // A node was removed. The queues that only it had begin again without messages, because their exchanges stay.
  void replace_lost(NodeId node);

 private:
  // Prefers running nodes with few queues. None: only witnesses are left.
  NodeId choose_owner() const;
  std::vector<QueueRecord*> queues() const;

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
