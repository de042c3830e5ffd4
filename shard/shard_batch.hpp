// Everything that one step of a shard sends to one other shard, of this node or another.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/cluster_mode.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/peer_state.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/queue/effects.hpp"
#include "broker/session/connection_counts.hpp"
#include "broker/session/session_messages.hpp"
#include "cluster/controller/status/space_status.hpp"
#include "mirror/messages.hpp"
#include "shard/divergent/divergent_queue.hpp"

namespace warren::shard {

// The nodes whose disks have failed or stalled. The lists may include this node.
struct UnhealthyDisks {
  std::vector<NodeId> failed;   // nodes with the disk failure alarm
  std::vector<NodeId> stalled;  // nodes whose disk has not responded for some seconds, but may only be busy
  friend bool operator==(const UnhealthyDisks&, const UnhealthyDisks&) = default;
};

// Everything that one step of a shard sends to another shard. The items within each list keep their order. The receiver
// applies the catalog commands first, because the other items may refer to objects that they create.
struct ShardBatch {
  ShardIndex from = 0;
  // The sender's catalog revision; a receiver with an older catalog keeps the batch until it has caught up.
  Revision catalog_revision;
  // If set, replaces the receiver's catalog before `catalog_commands` are applied. The image and the commands are sent
  // only within a node.
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  std::vector<broker::Command> catalog_commands;
  // Messages between queue owners and mirrors; sent only between nodes.
  std::vector<mirror::ReplicationMessage> replication;
  std::vector<broker::AddressedCommand> queue_commands;
  std::vector<broker::AddressedEvent> session_events;
  std::vector<broker::HistoryMessage> history;
  std::vector<broker::SessionMessage> session_messages;
  std::vector<broker::CatalogProposal> proposals;
  // Flow-controlled bytes in this batch (publishes, history, replication and bulk), which the receiver returns as
  // credit once it has processed them.
  std::int64_t publish_bytes = 0;
  std::int64_t credit_bytes = 0;  // credit returned to the receiver for bytes that it sent earlier
  bool catalog_applied = false;   // the sender has applied catalog commands, up to `catalog_revision`
  // The alarms of the other nodes (a set of broker::session::Alarm), if they have changed. Only within a node.
  std::optional<std::uint8_t> peer_alarms = {};
  // The running nodes from which no heartbeats arrive. Set only if the list has changed, and only within a node.
  std::optional<std::vector<NodeId>> unreachable = {};
  // What the node has observed of its peers. Set only if it has changed, and only within a node.
  std::optional<broker::PeerStates> peer_states = {};
  // The node's ClusterState. Set only if it has changed, and only within a node.
  std::optional<broker::ClusterState> cluster_state = {};
  // The nodes with failed or stalled disks. Set only if they have changed, and only within a node.
  std::optional<UnhealthyDisks> unhealthy_disks = {};
  // Client counts for enforcing connection and channel limits. An ordinary shard sends its own counts; the controller
  // shard sends the total of all clients except the receiver's. Only within a node.
  std::optional<broker::session::ClientTotals> connections = {};
  // The sizes of the sender's queues, if they have changed. Only for the controller shard of the same node.
  std::optional<cluster::QueueSizes> queue_sizes = {};
  // Queues of the receiver that may have divergent messages. Only together with `catalog_image`.
  std::vector<DivergentQueue> divergent_queues = {};
  // Keys of DivergentQueue records that the controller shard may erase. Only within a node.
  std::vector<std::string> replayed_keys = {};
  // The generation in which the sender has served a user (see ControlPort::report_use()), or zero if there is nothing
  // to report. Sent only within a node.
  std::uint64_t used_generation = 0;
  // The sender's count of catalog replacements by snapshots (HeldBatches::catalog_number()). Zero between nodes.
  std::uint64_t catalog_number = 0;

  bool empty() const {
    return catalog_image == nullptr && catalog_commands.empty() && replication.empty() && queue_commands.empty() &&
           session_events.empty() && history.empty() && session_messages.empty() && proposals.empty() &&
           credit_bytes == 0 && !catalog_applied && !peer_alarms && !unreachable && !peer_states && !cluster_state &&
           !unhealthy_disks && !connections && !queue_sizes && replayed_keys.empty() && used_generation == 0;
  }
};

}  // namespace warren::shard
