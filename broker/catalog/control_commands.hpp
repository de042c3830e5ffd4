// ReplicatedCatalog commands by which operators control a queue that is in use: they update its arguments, or pause it.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Returns the queue's definition with `changes` applied to its arguments, or an error if an argument is unknown, has an
// invalid value, or is read only when a queue is created. An unchanged value is never refused. Requires: the queue is
// not hidden from clients.
Result<QueueDefinition, ClientError> updated_queue(const ReplicatedCatalog& catalog, const QueueDefinition& queue,
                                                   const amqp::Table& changes);

// Returns why the queue cannot be paused or resumed.
CheckError check_pausable(const ReplicatedCatalog& catalog, const QueueDefinition& queue);

// Refuses a new queue that uses a kQueueControls setting while not all cluster members support that feature. Checked
// only before a proposal.
CheckError check_controls_supported(const ReplicatedCatalog& catalog, const QueueDefinition& wanted);

// Applies one command that updates or pauses a queue. The object lives for that command only.
class ReplicatedCatalog::ControlCommands {
 public:
  ControlCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const UpdateQueue& command);
  CheckError execute(const SetPaused& command);

 private:
  // Returns the queue, or null if it does not exist or is hidden from clients.
  const QueueDefinition* find(QueueId id) const;
  // Gives the queue and all its partitions the arguments and controls of `next`.
  void apply(const QueueDefinition& queue, const QueueDefinition& next);

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
