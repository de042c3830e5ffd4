// ReplicatedCatalog commands that begin and cancel moves of queues, and record a rebalance. moves.hpp describes the
// rules.
#pragma once

#include <functional>

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Applies one move command, and lives for that command only. A command that fails changes nothing.
class ReplicatedCatalog::MoveCommands {
 public:
  MoveCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const MoveQueue& command);
  CheckError execute(const StartRebalance& command);
  CheckError execute(const EndRebalance& command);

  // Cancels the moves in progress for which `matches` is true. The placement planner runs few enough moves for one
  // command.
  void cancel_where(const std::function<bool(const QueueMove&)>& matches);

 private:
  void begin(QueueRecord& queue, const QueueMove& move);
  // Cancels the queue's move. The queue keeps those of its original replicas that still exist.
  void cancel(QueueRecord& queue);

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
