// ReplicatedCatalog commands that partition queues, move their slots, and place their partitions
// (docs/internals/slot-hand-over.md).
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Applies one command about partitions, and lives for that command only. A command that fails changes nothing.
//
// Partition 0 is the queue that clients have declared, and stores the slot map and the list of all partitions. The
// other partitions are hidden queues. No partition is ever removed from that list: a smaller count only retires the
// last partitions, whose messages can still be consumed.
class ReplicatedCatalog::PartitionCommands {
 public:
  PartitionCommands(ReplicatedCatalog& catalog, Changes& changes)
      : catalog_(catalog), topology_(catalog.topology_), changes_(changes) {}

  CheckError execute(const SetPartitions& command);
  CheckError execute(const MoveSlots& command);
  // Ends a hand-over once the old partition has no more messages of the slots. Has no effect if the proposal comes from
  // an earlier process of the partition's owner.
  CheckError execute(const EndHandOver& command);
  CheckError execute(const VetoDeletion& command);

  // Partitions a new queue if a count is given by `declared` or, failing that, by the queue's argument or policy.
  void on_declared(QueueRecord& queue, const QueueDefinition& declared);
  // Applies the policy's `partitions` value if it has changed, unless an argument sets the count or the queue cannot be
  // partitioned. An unchanged value does nothing, so it does not undo a count that an operator has set since. If the
  // vhost is at its definitions limit (`is_vhost_full`), a higher value has no effect until a policy changes again.
  void apply_policy(QueueRecord& queue, bool is_vhost_full);
  // Recreates, empty and on other nodes, the partitions whose only replica was on a node that has left the cluster.
  void replace_lost(NodeId node);

 private:
  // Returns the partition count that the queue's policy sets, or zero if the policy has no effect on the queue.
  PartitionNumber count_of_policy(const QueueRecord& queue) const;
  // Changes the number of partitions. `is_empty`: the queue has never held a message, so no hand-over is needed.
  void resize(QueueRecord& queue, std::size_t count, bool is_empty);
  void add_partition(QueueRecord& first);
  // Chooses the owner of a new partition among the nodes that own the fewest partitions of this queue. Returns none if
  // no node is eligible.
  NodeId choose_owner(const QueueDefinition& first) const;
  void set_slots(QueueRecord& first, SlotMap slots);

  ReplicatedCatalog& catalog_;
  Topology& topology_;
  Changes& changes_;
};

}  // namespace warren::broker
