// ReplicatedCatalog commands that partition queues, move their slots, and place their partitions
// (docs/internals/slot-hand-over.md).
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Partition 0 is the queue that clients have declared, and has the slot map and the list of all partitions. The other
// partitions are hidden queues. None is ever removed from that list: a smaller count only retires the last ones, whose
// messages can still be consumed.
//
// Lives for one command. An error changes nothing.
class ReplicatedCatalog::PartitionCommands {
 public:
  PartitionCommands(ReplicatedCatalog& catalog, Changes& changes)
      : catalog_(catalog), topology_(catalog.topology_), changes_(changes) {}

  CheckError execute(const SetPartitions& command);
  CheckError execute(const MoveSlots& command);
  // The old partition has finished with slots. Has no effect if the proposal comes from a former process of its owner.
  CheckError execute(const EndHandOver& command);
  CheckError execute(const VetoDeletion& command);

  // Gives a new queue the partitions of its declaration, or else those of its argument or policy, if any.
  void on_declared(QueueRecord& queue, const QueueDefinition& declared);
  // Applies the policy key if its value has changed, unless the queue has the argument or cannot be partitioned. An
  // unchanged value does nothing, so it does not undo a count that an operator has set since. In a full vhost, a higher
  // value stays without effect until the next change of a policy.
  void apply_policy(QueueRecord& queue, bool is_vhost_full);
  // The node has left the cluster with the only copy of some partitions. They continue empty on other nodes.
  void replace_lost(NodeId node);

 private:
  // Zero: the policy has no effect on the queue.
  PartitionNumber count_of_policy(const QueueRecord& queue) const;
  // `is_empty`: the queue has never had a message, so that no hand-over is needed.
  void resize(QueueRecord& queue, std::size_t count, bool is_empty);
  void add_partition(QueueRecord& first);
  // The node for another partition: one of those with the fewest of this queue. None: no node can own one.
  NodeId choose_owner(const QueueDefinition& first) const;
  void set_slots(QueueRecord& first, SlotMap slots);

  ReplicatedCatalog& catalog_;
  Topology& topology_;
  Changes& changes_;
};

}  // namespace warren::broker
