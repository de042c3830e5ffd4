// ReplicatedCatalog commands that begin and cancel moves of queues, and record a rebalance. moves.hpp has the rules.
#pragma once

#include <functional>

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Lives for one command. An error changes nothing.
class ReplicatedCatalog::MoveCommands {
 public:
  MoveCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const MoveQueue& command);
  CheckError execute(const StartRebalance& command);
  CheckError execute(const EndRebalance& command);

  // Cancels the matching moves in progress. The planner keeps their number small enough for one command.
  void cancel_where(const std::function<bool(const QueueMove&)>& matches);

 private:
  void begin(QueueRecord& queue, const QueueMove& move);
  // The queue keeps the copies that it had before, as far as it still has them.
  void cancel(QueueRecord& queue);

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
