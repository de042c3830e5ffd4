// Commands from sessions to queues, and events from queues to sessions. They are plain values, because they travel
// between shards and nodes. A request names the channel that waits for the reply; a channel waits for one reply at a
// time. Events that are valid in one epoch only carry it, so that sessions recognise late ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "amqp/table.hpp"
#include "base/features.hpp"
#include "base/hash.hpp"
#include "base/ids.hpp"
#include "base/limits.hpp"
#include "broker/message.hpp"
#include "broker/queue/route_basis.hpp"
#include "broker/queue/services.hpp"
#include "broker/queue/storage/position_set.hpp"

namespace warren::broker {

// A channel of a session. The serial number distinguishes it from later channels with the same number.
struct ChannelRef {
  std::uint32_t serial = 0;
  ChannelNumber number = 0;
  friend constexpr auto operator<=>(const ChannelRef&, const ChannelRef&) = default;
};

// A consumer's number, assigned by its session and never reused there.
using ConsumerId = Id<struct ConsumerKind, std::uint32_t>;

// A consumer's number, assigned by its queue in ConsumeOk. The session uses it from then on.
using ConsumerHandle = Id<struct ConsumerHandleKind, std::uint64_t>;

// Builds the *receipt* that stream deliveries and acks carry instead of a position, because several consumers on one
// channel may receive the same message. It combines the consumer's handle (32 bits) with the number of earlier
// deliveries to that consumer.
constexpr Position stream_receipt(ConsumerHandle handle, std::uint32_t number) { return handle.value << 32 | number; }
constexpr ConsumerHandle handle_of_receipt(Position receipt) { return ConsumerHandle(receipt >> 32); }

// ---- commands ----

// Identifies a *producer*, as in Kafka: the consecutively numbered publishes that a shard's resender sends to one
// queue, and resends after a failover. The queue treats a producer as a channel of the resender, so its confirms are
// collected and sent like a client's.
using ProducerId = std::uint32_t;
constexpr ChannelRef channel_of(ProducerId producer) { return {producer, 0}; }
constexpr ProducerId producer_of(ChannelRef channel) { return channel.serial; }

// Where a publish comes from. The values are sent between nodes.
enum class PublishOrigin : std::uint8_t {
  client,  // a client, shovel or federation link, a dead letter, or a delayed message that is due
  // Migrated from another broker. The message is never dropped as a duplicate, and is rejected if it would displace a
  // newer message.
  migration,
  broker,  // replayed by Warren itself; never dropped as a duplicate
  // Moved from another queue by an operator, or republished from a whole divergent replica. The message is never
  // dropped as a duplicate, and is rejected if the queue is full (feature kGuardedMoves).
  moved,
};

struct Enqueue {
  MessageRef message;
  SessionRef publisher;
  ChannelRef channel;
  std::uint64_t sequence = 0;  // the publish's sequence number for its confirm; 0 if no confirm is wanted
  bool redelivered = false;    // a client may already have received the message from another queue
  PublishOrigin origin = PublishOrigin::client;
  // Whether the message must go through the WAL, because its original is removed without waiting for the confirm: by an
  // ack in the same transaction, or by the source queue of a dead letter.
  bool needs_wal = false;
  RouteBasis route = {};
  // The remaining fields apply only to publishes that the resender has numbered (is_numbered()).
  bool starts = false;      // all earlier publishes of this producer have been answered
  bool is_awaited = false;  // a client waits for the confirm
  bool is_refused = false;  // the owner's shard wants the queue to reject this publish; not sent between nodes
  bool is_late = false;     // the publish was sent to a former epoch; set by the owner's shard, not sent between nodes
  // Whether the queue may already hold this message. Set by the queue, and not sent between nodes.
  bool may_be_duplicate = false;
  Epoch repeats_from = {};  // the epoch of the first attempt if this publish is a resend; otherwise empty

  bool is_numbered() const { return publisher.id == session_id(Service::resender); }
  // Whether the original publisher expects a confirm or nack for this message.
  bool wants_confirm() const { return is_numbered() ? is_awaited : sequence != 0; }
};

// The bytes that a queue needs to track one unacked delivery. They stay in use even when the message is paged out.
inline constexpr std::size_t kQueueUnackedBytes = 64;

// Registers a consumer. The reply is ConsumeOk or ConsumeRefused.
struct Consume {
  SessionRef session;
  ChannelRef channel;
  ConsumerId consumer;
  std::string tag;
  amqp::Table arguments;
  std::int32_t priority = 0;
  std::uint16_t prefetch = 0;  // the maximum number of unacked deliveries; 0: no limit
  bool no_ack = false;
  bool exclusive = false;
  bool paused = false;  // the consumer starts with its deliveries paused (see Pause)
};

// Removes a consumer. The reply is CancelOk, which follows all deliveries to the consumer. Its unacked messages stay
// with the channel. For the last consumer of an auto-delete queue, the reply also waits for the queue's deletion.
struct Cancel {
  SessionRef session;
  ChannelRef channel;
  ConsumerId consumer;
  ConsumerHandle handle;
};

// Fetches one message for basic.get. The reply is GetReply.
struct Get {
  SessionRef session;
  ChannelRef channel;
  bool no_ack = false;
};

enum class AckOutcome : std::uint8_t {
  acked,
  requeued,     // reject or nack with requeue, recover, or channel close; the message is marked as redelivered
  rejected,     // reject or nack without requeue: dead-lettered or dropped
  undelivered,  // the client never got the message; marked as redelivered only if a later message was delivered
};

// Why messages are requeued.
enum class RequeueCause : std::uint8_t {
  nack,  // basic.nack or basic.recover
  reject,
  channel_end,  // the channel has closed; the range may include messages of other channels
  broker,       // the channel ended, but the client did not cause it, so no delivery limit counts the requeue
};

// Applies an outcome to the unacked messages of the channel at positions first..last.
struct Ack {
  SessionRef session;
  ChannelRef channel;
  Position first = 0;
  Position last = 0;
  AckOutcome outcome = AckOutcome::acked;
  RequeueCause cause = RequeueCause::nack;
};

// Tells the new owner of a quorum queue which messages from earlier epochs the channel still holds unacked. It is sent
// after the consumer's Consume command.
struct Reclaim {
  static constexpr std::size_t kRangesMax = 1024;

  SessionRef session;
  ChannelRef channel;
  ConsumerId consumer;                     // the consumer that received the messages; empty for basic.get
  std::vector<PositionRange> ranges = {};  // the positions of the unacked messages, in ascending order
};

// Returns `bytes` to a consumer's flow control window, after that many bytes were written to the consumer's socket.
struct WindowUpdate {
  ConsumerHandle handle;
  std::int64_t bytes = 0;
};

// Pauses or resumes deliveries to a consumer, for example while its channel is at its shared prefetch limit. The reply
// to a pause is PauseOk.
struct Pause {
  ConsumerHandle handle;
  bool paused = true;
  std::uint32_t after = 0;  // the maximum number of ready messages to deliver before the pause begins
};

// Asks for the number of messages and consumers. The reply is InspectReply. `declared` is true for a (re)declaration,
// which postpones expiry.
struct Inspect {
  SessionRef session;
  ChannelRef channel;
  bool declared = false;
  bool counts_demand = false;  // count only the consumers that can receive now and have a priority of 0 or more
};

// Removes the ready messages. The reply is PurgeReply.
struct Purge {
  SessionRef session;
  ChannelRef channel;
};

// Asks the owner to delete the queue. The reply is DeleteReply, which comes when the controller has a result. A
// partition only agrees to the deletion, and the session proposes it once all partitions have agreed (decision 71).
struct Delete {
  SessionRef session;
  ChannelRef channel;
  bool if_unused = false;
  bool if_empty = false;
  std::string user = {};  // the session's user, for the queue.deleted event
};

// Identifies one consumer across all partitions of its queue. Zero means no consumer.
using ConsumerIdentity = std::uint64_t;

inline ConsumerIdentity consumer_identity(const SessionRef& session, ChannelRef channel, std::string_view tag) {
  const std::uint64_t place =
      hash_number(session.id.value) ^ (std::uint64_t{session.node.value} << 32 | channel.serial);
  return hash_text(tag, place) | 1;
}

// Makes the consumer the partition's active consumer, if `expected` is still the active one (compare-and-swap). The
// reply is ActiveConsumer.
struct PartitionClaim {
  SessionRef session;
  ChannelRef channel;
  ConsumerId consumer;
  ConsumerIdentity expected = 0;
  // If not zero, the command claims nothing. Instead, the consumer acknowledges the ActiveConsumer::activation with
  // this number, and reports that it has finished requeuing messages.
  std::uint32_t confirmed = 0;
};

// Tells a partition that the sending shard will send no more publishes that were routed by a slot map older than
// `version`.
struct RoutesFlushed {
  NodeId node;
  ShardIndex shard = 0;
  ShardIndex shards = 0;  // the number of shards on `node`
  std::uint64_t version = 0;
};

// Tells the new owner of a quorum queue that the sessions of the sending shard have sent all their Reclaim commands.
struct ReclaimsSent {
  NodeId node;
  ShardIndex shard = 0;
  ShardIndex shards = 0;  // the number of shards on `node`
};

// A marker that a shard sends to a queue that has moved, on the same route as the shard's earlier commands. The reply,
// BarrierPassed, proves that those commands have arrived. The marker changes nothing in the queue
// (shard/routing/order_barriers.hpp).
struct Barrier {
  SessionRef session;
};

using QueueCommand = std::variant<Enqueue, Consume, Cancel, Get, Ack, WindowUpdate, Pause, Inspect, Purge, Delete,
                                  PartitionClaim, RoutesFlushed, Reclaim, ReclaimsSent, Barrier>;

// A command for a queue on any node.
struct AddressedCommand {
  QueueRef to;
  QueueCommand command;
};

// Returns whether the command stays valid if the queue's epoch has changed since it was sent. Only publishes and acks
// do: the former epoch's consumers are gone, and sessions repeat requests that got no reply.
inline bool valid_across_epochs(const QueueCommand& command) {
  return std::holds_alternative<Enqueue>(command) || std::holds_alternative<Ack>(command);
}

// ---- events ----

// The number of bytes that a delivery of this message takes from the consumer's flow control window.
inline std::int64_t delivery_window_bytes(const Message& message) {
  return static_cast<std::int64_t>(message.body_bytes()) + limits::kDeliveryOverheadBytes;
}

// The number of bytes that a waiting publish is charged against a publisher's credit or a buffer on this node.
inline std::int64_t waiting_publish_bytes(const Message& message) {
  return delivery_window_bytes(message) + std::ssize(message.properties());
}

// Whether the message's properties are long enough to need separate flow control. Queue and session must agree on
// delivery_window_bytes(), which excludes properties as in version 0.4.0. So long properties count against a separate
// window. Any WindowUpdate reopens that window, and the session sends one soon after each such delivery.
inline bool has_long_properties(const Message& message) {
  return message.properties().size() > limits::kShortPropertiesBytesMax;
}

// The WorkBudget units to charge for searching the message's properties, as for a deduplication key. Zero if the
// properties are short.
inline std::uint64_t property_units(const Message& message) {
  constexpr std::size_t kBytesPerUnit = 4;
  const std::size_t bytes = message.properties().size();
  return bytes <= limits::kShortPropertiesBytesMax ? 0 : bytes / kBytesPerUnit;
}

// The WorkBudget units to charge for each queue of a fanout, for copying the message to the WAL and to other nodes.
// This limits a step to about 10 MB of such copies, after which flow control can stop the publisher. A large message
// costs nothing, because it is not copied.
inline std::uint64_t copy_units(const Message& message) {
  constexpr std::size_t kBytesPerUnit = 32;
  return (message.is_large() ? 0 : message.footprint_bytes() / kBytesPerUnit) + property_units(message);
}

// Selects the message header, if any, into which the session writes Delivery::counter.
enum class CounterKind : std::uint8_t { none, delivery_count, stream_offset };

struct Delivery {
  MessageRef message;
  QueueRef queue;
  Position position = 0;
  ChannelRef channel;
  ConsumerId consumer;
  bool redelivered = false;
  CounterKind counter_kind = CounterKind::none;
  std::uint64_t counter = 0;
};

// The queue has accepted the publishes first..last of the channel. One event covers a run of consecutive publishes.
struct PublishConfirmed {
  ChannelRef channel;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

// Nacks the publishes first..last of the channel, because the queue is full or cannot guarantee to keep them.
struct PublishRejected {
  ChannelRef channel;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

// Tells the resender that some of this producer's publishes must be resent to get an answer, because the queue has
// moved or an earlier publish is missing. The resender does so when it learns of the new owner or the lost connection.
struct ResendRequested {
  ProducerId producer = 0;
};

// An event that a stream sends to itself to learn when its writes are committed. Like a confirm, it waits for the WAL
// and the members (stream/commits.hpp). It never leaves the shard.
struct StreamCommitted {
  QueueId stream;
  std::uint64_t ticket = 0;
  bool is_committed = true;  // false if the wait for the commit was abandoned, so the outcome is unknown
};

// Whether a queue has processed a request. Between nodes, every value but `processed` arrives as `undeliverable`.
enum class RequestStatus : std::uint8_t {
  processed,
  undeliverable,  // the queue is deleted, cannot serve, or has no reachable owner; the catalog shows which
  uncertain,      // the owner has processed the request, but a replica that may have taken over has not
  abandoned,      // the queue is about to be deleted, and only waits for its dead letters to be confirmed
};

// The reply to a Barrier: the queue has processed every command that was sent before it.
struct BarrierPassed {
  QueueRef queue;
  RequestStatus status = RequestStatus::processed;
};

struct ConsumeOk {
  QueueRef queue;
  ChannelRef channel;
  ConsumerId consumer;
  ConsumerHandle handle;
  std::optional<std::uint64_t> offset = {};  // a stream consumer's start offset, unless it asked for a timestamp
};

struct ConsumeRefused {
  QueueRef queue;
  ChannelRef channel;
  ConsumerId consumer;
  RequestStatus status = RequestStatus::processed;  // `processed` means refused because of an exclusive consumer
};

struct CancelOk {
  QueueRef queue;
  ChannelRef channel;
  ConsumerId consumer;
  bool has_deleted_queue = false;  // the cancel deleted an auto-delete queue by removing its last consumer
};

struct GetReply {
  MessageRef message;  // the fetched message, or null if the queue is empty
  QueueRef queue;
  Position position = 0;
  ChannelRef channel;
  std::uint32_t remaining = 0;  // the number of ready messages left in the queue
  bool redelivered = false;
  bool no_ack = false;
  RequestStatus status = RequestStatus::processed;
  CounterKind counter_kind = CounterKind::none;
  std::uint64_t counter = 0;
};

struct InspectReply {
  QueueRef queue;
  ChannelRef channel;
  std::uint32_t ready = 0;
  std::uint32_t consumers = 0;
  RequestStatus status = RequestStatus::processed;
};

struct PurgeReply {
  QueueRef queue;
  ChannelRef channel;
  std::uint32_t messages = 0;
  RequestStatus status = RequestStatus::processed;
};

struct DeleteReply {
  enum class DeleteStatus : std::uint8_t {
    deleted,
    in_use,
    not_empty,
    failed,  // the controller has not committed the deletion
    gone,    // the request did not reach the queue, which was already deleted or whose owner is unreachable
    agreed,  // a partition agrees to the deletion, but will veto it if if-unused or if-empty stops holding
  };
  QueueRef queue;
  ChannelRef channel;
  DeleteStatus status = DeleteStatus::deleted;
  std::uint32_t ready = 0;
  std::string failure = {};  // why the deletion failed, for the client
};

// The reply to Pause: the consumer is paused, and all earlier deliveries to it precede this event.
struct PauseOk {
  QueueRef queue;
  ChannelRef channel;
  ConsumerId consumer;
};

// Tells a session that its consumer was cancelled because the queue was deleted.
struct ConsumerCancelled {
  QueueRef queue;
  ChannelRef channel;
  ConsumerId consumer;
};

// Announces a partition's active consumer: to each new consumer, and to all consumers when it changes. All deliveries
// to the previous active consumer precede this event.
struct ActiveConsumer {
  QueueRef queue;
  ChannelRef channel;
  ConsumerId consumer;
  ConsumerIdentity active = 0;
  std::uint32_t activation = 0;  // counts the changes of the active consumer
  NodeId active_node = {};       // the node to which the active consumer is connected; empty without an active consumer
};

using QueueEvent = std::variant<Delivery, PublishConfirmed, PublishRejected, ConsumeOk, ConsumeRefused, CancelOk,
                                GetReply, InspectReply, PurgeReply, DeleteReply, PauseOk, ConsumerCancelled,
                                ActiveConsumer, ResendRequested, StreamCommitted, BarrierPassed>;

}  // namespace warren::broker
