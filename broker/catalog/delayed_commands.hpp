// The effects of catalog commands on the hidden queues of delayed exchanges. Topology deletes them with their
// exchanges.
#pragma once

#include <vector>

#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Applies one command's effects on delayed queues. The object lives for that command only.
class ReplicatedCatalog::DelayedCommands {
 public:
  DelayedCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  // Creates the hidden queue that holds a new delayed exchange's messages. It is durable even if the exchange is not.
  void add_queue(const ExchangeDefinition& exchange);
  // Recreates, without messages, the delayed queues whose only replica was on a removed node, because their exchanges
  // remain.
  void replace_lost(NodeId node);

 private:
  // Chooses an owner, preferring running nodes with few queues. Returns none if only witnesses are left.
  NodeId choose_owner() const;
  std::vector<QueueRecord*> queues() const;

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
