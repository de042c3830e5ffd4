// Everything that one step of a shard sends to one other shard, of this node or another.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/queue/effects.hpp"
#include "broker/session/connection_counts.hpp"
#include "broker/session/session_messages.hpp"
#include "cluster/controller/members/absent_peers.hpp"
#include "cluster/controller/status/space_status.hpp"
#include "mirror/messages.hpp"
#include "shard/divergent/divergent_queue.hpp"

namespace warren::shard {

// The nodes whose disks make no progress, this one included.
struct SickDisks {
  std::vector<NodeId> failed;   // they have the alarm
  std::vector<NodeId> stalled;  // they have not answered for some seconds, but may only be busy
  friend bool operator==(const SickDisks&, const SickDisks&) = default;
};

// Items of one kind keep their order. Catalog commands are applied first, because the rest may refer to what they
// create.
struct ShardBatch {
  ShardIndex from = 0;
  Revision catalog_revision;  // of the sender; a receiver with an older catalog keeps the batch until it has caught up
  // Replaces the catalog before the commands are applied. Both are sent only within a node.
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  std::vector<broker::Command> catalog_commands;
  std::vector<mirror::ReplicationMessage> replication;  // only between nodes
  std::vector<broker::AddressedCommand> queue_commands;
  std::vector<broker::AddressedEvent> session_events;
  std::vector<broker::HistoryMessage> history;
  std::vector<broker::SessionMessage> session_messages;
  std::vector<broker::CatalogProposal> proposals;
  std::int64_t publish_bytes = 0;  // of publishes, history, replication and bulk; returned as credit once processed
  std::int64_t credit_bytes = 0;   // credit for publishes that the receiver of this batch has sent
  bool catalog_applied = false;    // the sender has applied catalog commands, up to `catalog_revision`
  // The alarms of the other nodes (a set of broker::session::Alarm), if they have changed. Only within a node.
  std::optional<std::uint8_t> peer_alarms = {};
  // The running nodes without heartbeats, if they have changed. Only within a node.
  std::optional<std::vector<NodeId>> unreachable = {};
  // Set if they have changed. Only within a node.
  std::optional<cluster::AbsentPeers> absent_peers = {};
  // The disks that make no progress, if they have changed. Only within a node.
  std::optional<SickDisks> sick_disks = {};
  // Connections to vhosts with a limit: the sender's or, if the controller shard sends them, all but the receiver's.
  // Only within a node.
  std::optional<broker::session::ClientTotals> connections = {};
  // The sizes of the sender's queues, if they have changed. Only for the controller shard of the same node.
  std::optional<cluster::QueueSizes> queue_sizes = {};
  // Queues of the receiver that may have divergent messages. Only together with `catalog_image`.
  std::vector<DivergentQueue> divergent_queues = {};
  // Keys of DivergentQueue records that the controller shard may erase. Only within a node.
  std::vector<std::string> replayed_keys = {};
  // HeldBatches::catalog_number() of the sender. Only within a node; zero between nodes.
  std::uint64_t catalog_number = 0;
  // Between nodes: its encoding may have each large body once (kSharedBodies). False in a decoded batch.
  bool shares_bodies = false;

  bool empty() const {
    return catalog_image == nullptr && catalog_commands.empty() && replication.empty() && queue_commands.empty() &&
           session_events.empty() && history.empty() && session_messages.empty() && proposals.empty() &&
           credit_bytes == 0 && !catalog_applied && !peer_alarms && !unreachable && !absent_peers && !sick_disks &&
           !connections && !queue_sizes && replayed_keys.empty();
  }
};

}  // namespace warren::shard
