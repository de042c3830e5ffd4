// Builds the definitions of a cluster backup. They describe a single-node cluster that has not started yet (decision
// 49).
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

// A durable queue or partition, with the nodes that hold it in the running cluster.
struct PlacedQueue {
  WantedQueue wanted;
  NodeId owner;
  std::vector<NodeId> in_sync;
  QueueId whole;      // the id of the whole queue, shared by all its partitions
  std::string vhost;  // the vhost's name; like `name`, it is converted to printable text
  std::string name;
  broker::QueueType type = broker::QueueType::classic;
  // A replica that may still hold messages that the owner has lost to disk damage.
  struct LastReplica {
    NodeId node;
    // The owner has not merged this replica's messages yet. If false, the replica is needed only for a repair.
    bool is_unmerged = false;
  };
  std::vector<LastReplica> last_replicas = {};

  // Names the queue for an operator, such as "queue 'orders' in vhost '/'".
  std::string text() const;
};

struct BackupDefinitions {
  std::vector<broker::DefinitionWrite> writes;  // the records to write to the backup's store
  std::map<QueueId, PlacedQueue> queues;
};

// Changes the definition so that the first node of a new cluster owns the queue, in a new epoch and without replicas.
void reduce_to_single_node(broker::QueueDefinition& queue);

// Converts the catalog's records into the definitions of a backup. Omits the nodes, and the queues that do not survive
// a restart together with their bindings. A node that starts from the backup adds itself. Requires: `records` come from
// all_definition_writes().
BackupDefinitions backup_definitions(std::vector<broker::DefinitionWrite> records);

// Returns a text table for operators, with one row per queue; the partitions of a queue are summed. `counts`: the
// number of messages in each queue.
std::string queue_table(const BackupDefinitions& definitions, const std::map<QueueId, std::uint64_t>& counts);

}  // namespace warren::shard
