// Catalog queries about partitioned queues.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// Returns why the queue cannot have partitions. `level`: the cluster's feature level.
CheckError check_partitionable(const QueueDefinition& queue, std::string_view vhost, FeatureLevel level);
// Returns the feature level whose restrictions apply to the queue of a DeclareQueue command. A queue that comes with a
// number of partitions is imported or restored, and may have been partitioned under the rules of any release.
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

// Returns the partition for a message with this slot, or `queue` if that is not partitioned. A message without a slot
// goes to the first partition from number `turn` on whose owner is reachable.
const QueueDefinition& choose_partition(const Catalog& catalog, const QueueDefinition& queue, std::optional<Slot> slot,
                                        std::size_t turn);
// Returns the partition for a message that was routed earlier. `queue` may be any partition; a message without a key
// stays with it.
const QueueDefinition& current_partition(const Catalog& catalog, const QueueDefinition& queue, const Message& message);

// Returns a hash of everything that invalidates a partition's agreement to delete its queue: a veto, a new epoch, a new
// process of its owner, or an added partition. Never zero. Requires: `first` is partition 0.
std::uint64_t agreement_fingerprint(const ReplicatedCatalog& catalog, const QueueDefinition& first);

// Adds the role of a partition to its settings.
void add_partition_settings(const ReplicatedCatalog& catalog, const QueueDefinition& partition,
                            QueueSettings& settings);

}  // namespace warren::broker
