// The definitions of a backup of the cluster: those of a cluster of one node that has not started yet (decision 49).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "broker/definitions/definitions.hpp"
#include "shard/backup/messages.hpp"

namespace warren::shard {

// A durable queue or partition, where the running cluster has it.
struct PlacedQueue {
  WantedQueue wanted;
  NodeId owner;
  std::vector<NodeId> in_sync;
  QueueId whole;      // the same for all partitions of a queue
  std::string vhost;  // printable, like the name
  std::string name;
  broker::QueueType type = broker::QueueType::classic;
  std::vector<broker::UnmergedCopy> last_copies = {};  // these may have messages that damage has taken from the owner

  // Names it for an operator, such as "queue 'orders' in vhost '/'".
  std::string text() const;
};

struct BackupDefinitions {
  std::vector<broker::DefinitionWrite> writes;  // for the store of the backup
  std::map<QueueId, PlacedQueue> queues;
};

// Makes the founder of a new cluster the owner of the queue, in a new epoch and without other copies.
void reduce_to_single_node(broker::QueueDefinition& queue);

// Leaves out the nodes, and the queues that do not survive a restart with their bindings. The node that starts with the
// result adds itself. Requires: `records` are from all_definition_writes().
BackupDefinitions backup_definitions(std::vector<broker::DefinitionWrite> records);

// A table for operators, with a row for each queue; partitions count together. `counts`: messages by queue.
std::string queue_table(const BackupDefinitions& definitions, const std::map<QueueId, std::uint64_t>& counts);

}  // namespace warren::shard
