// Messages that sessions send and receive, besides queue events (broker/queue/queue_protocol).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>

#include "base/ids.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/message.hpp"
#include "broker/queue/proposals.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// The loss of another node. All messages in transit between it and this node are lost.
struct NodeLoss {
  NodeId node;        // the lost node; none if no node was lost
  bool ended = true;  // the node's process has ended; otherwise its queues may still exist
};

// The controller's reply to a session's proposal. The receiver's catalog already contains the change.
struct ProposalReply {
  ChannelRef channel;
  std::optional<ClientError> error;
  bool changed = false;  // the command changed the catalog; if false without an `error`, no change was necessary
  Revision shared_revision = {};  // every shard of the node has applied this revision
};

// The result of a DeleteOwnedQueue or a VetoDeletion. It goes to the queue's shard, whose catalog contains the change,
// if there was one.
struct DeletionResult {
  QueueRef queue;
  std::optional<ClientError> error;
  // False if the controller has stopped waiting, although the command may still be applied. The final result follows
  // when a majority has committed either the command or its withdrawal.
  bool is_final = true;
};

// A message for the direct reply-to consumer of a channel.
struct DirectReply {
  ChannelRef channel;
  std::uint64_t secret = 0;
  MessageRef message;
  SessionRef publisher = {};  // the session to pause while the window to the consumer is full; not sent to other nodes
  VhostId vhost = {};         // the publisher's vhost
};

// Asks whether a direct reply-to consumer still exists. Answered by ReplyConsumerStatus.
struct ReplyConsumerCheck {
  ChannelRef channel;
  std::uint64_t secret = 0;
  SessionRef requester;
  ChannelRef requesting_channel;
  VhostId vhost = {};  // the requester's vhost
};

struct ReplyConsumerStatus {
  ChannelRef channel;
  bool alive = false;
};

// A request to close a connection during the sender's memory alarm. Only version 0.6.0 sends it, and it is ignored.
struct MemoryHolderNotice {
  std::uint64_t bytes = 0;  // memory that the connection holds on that node
};

// A message that an exchange stores for later bindings. The controller's shard keeps it.
struct HistoryMessage {
  ExchangeId exchange;
  MessageRef message;
  SessionRef publisher = {};  // the publishing session; none if the message is not from a client
};

// ---- changes of other nodes, for every session ----

// An unreachable node has returned with its queues, or its process has ended. Consumers that waited for it are
// resubscribed or cancelled.
struct NodeResolved {
  NodeLoss found;
};
// The node has processed nothing for too long. Publishes to its queues are rejected; other requests keep waiting.
struct NodeStalled {
  NodeId node;
};
// `node` will not confirm the publishes that former owners of its queues have forwarded to it, because it has restarted
// or too much time has passed. NodeLoss covers the publishes that were sent to it directly.
struct ForwardedPublishesLost {
  NodeId node;
};
// New publishes to `owner` no longer wait for the earlier publishes that `former_owner` may still be forwarding. The
// earlier publishes are rejected, so that no confirmed message is out of order.
struct RouteAbandoned {
  NodeId former_owner;
  NodeId owner;
};
// Queues have new epochs, and the fate of the unnumbered (never resent) publishes to their former owners is unknown.
// Either the former owners are down, or this shard may have missed earlier owner changes. OwnersMoved follows.
struct MovesMissed {
  std::span<const OwnerChanged> moves;
};
// Queues have new epochs, which the catalog already contains.
struct OwnersMoved {
  std::span<const OwnerChanged> moves;  // the moves after which the former owner may forward this shard's publishes
};
// Partitioned queues may have gained partitions, or retired some.
struct PartitionsUpdated {};
// Tells sessions to retry their waiting methods: the wait for a replicated queue, for current definitions, for a
// majority or for a probe may be over.
struct WaitsEnded {};

using PeerChange = std::variant<NodeLoss, NodeResolved, NodeStalled, ForwardedPublishesLost, RouteAbandoned,
                                MovesMissed, OwnersMoved, PartitionsUpdated, WaitsEnded>;

struct SessionMessage {
  SessionRef to;  // the receiving session; for a DeletionResult, only the node and the shard are set
  std::variant<ProposalReply, DeletionResult, DirectReply, ReplyConsumerCheck, ReplyConsumerStatus, MemoryHolderNotice>
      content;
};

}  // namespace warren::broker
