// Catalog queries about partitioned queues.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// Returns an error if the queue cannot be partitioned at the cluster's feature level `level`.
CheckError check_partitionable(const QueueDefinition& queue, std::string_view vhost, FeatureLevel level);
// Returns the feature level whose partitioning restrictions apply to a DeclareQueue command. A queue that is declared
// with a partition count is being imported or restored, and may have been partitioned under the rules of any release.
FeatureLevel rules_for_declared(const QueueDefinition& declared, FeatureLevel level);

// Calls visit(const QueueDefinition&) for each partition in order, including retired ones. For an ordinary queue or a
// hidden partition, visits only `first`.
template <class Visit>
void for_each_partition(const ReplicatedCatalog& catalog, const QueueDefinition& first, Visit&& visit) {
  if (first.partitioning->partitions.empty()) return visit(first);
  for (const QueueId id : first.partitioning->partitions)
    if (const QueueDefinition* partition = catalog.queue(id)) visit(*partition);
}

// Returns the partition with this number, or `first` if there is none.
const QueueDefinition& partition_at(const ReplicatedCatalog& catalog, const QueueDefinition& first, std::size_t number);

// Returns the partition for a message with this slot, or `queue` if it is not partitioned. A message without a slot
// goes to the first partition with a reachable owner, starting the search at partition number `turn`.
const QueueDefinition& choose_partition(const Catalog& catalog, const QueueDefinition& queue, std::optional<Slot> slot,
                                        std::size_t turn);
// Returns the partition that is now responsible for a message that was routed earlier to `queue`, which may be any
// partition. A message without a key stays with `queue`.
const QueueDefinition& current_partition(const Catalog& catalog, const QueueDefinition& queue, const Message& message);

// Returns a hash of everything that invalidates a partition's agreement to delete its queue: a veto, a new epoch, a new
// process of its owner, or an added partition. Never zero. Requires: `first` is partition 0.
std::uint64_t agreement_fingerprint(const ReplicatedCatalog& catalog, const QueueDefinition& first);

// Adjusts `settings` for a partition: adds its PartitionRole, removes the queue expiry, and divides the delivery rate
// among the partitions.
void add_partition_settings(const ReplicatedCatalog& catalog, const QueueDefinition& partition,
                            QueueSettings& settings);

}  // namespace warren::broker
