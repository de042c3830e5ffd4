// The state of one open channel.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "amqp/assembler.hpp"
#include "amqp/methods.hpp"
#include "base/flat_map.hpp"
#include "base/ring.hpp"
#include "broker/access/access.hpp"
#include "broker/counts/counts.hpp"
#include "broker/counts/history.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/channel/content_reader.hpp"
#include "broker/session/channel/publish.hpp"
#include "broker/session/channel/shared_prefetch.hpp"
#include "broker/session/channel/shares.hpp"
#include "broker/session/channel/transaction.hpp"
#include "broker/session/channel/unacked.hpp"
#include "broker/session/channel/unconfirmed.hpp"
#include "broker/session/quorum/recent_acks.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::broker::session {

// How far a consumer has read its stream (stream_consumers.hpp).
struct StreamCursor {
  // The offset of the next message to deliver; nullopt until the stream has reported it.
  std::optional<std::uint64_t> next_offset;
  // The start point that replaces the client's x-stream-offset until `next_offset` is known.
  std::optional<amqp::Value> start;
  std::uint32_t received = 0;  // the number of deliveries under the consumer's current handle; wraps around
};

struct ChannelConsumer {
  ConsumerId id;
  std::string tag;
  QueueRef queue;         // the consumer's queue, with the epoch in which it subscribed
  NodeId owner_node;      // the queue's owner
  ConsumerHandle handle;  // the queue's number for this consumer; none until the queue has accepted it
  bool no_ack = false;
  bool exclusive = false;
  bool cancel_on_failover = false;  // cancel the consumer when the queue's epoch changes, instead of resubscribing it
  bool paused = false;  // the queue was asked to pause this consumer, because of the channel's shared prefetch limit
  bool awaits_owner = false;       // the owner is unreachable; the consumer is resubscribed when it returns
  bool pause_acked = false;        // the queue has confirmed the pause: no delivery is in transit
  bool window_update_due = false;  // the consumer is listed in Channel::due_consumers
  // The connection holds too many unacked deliveries, so this consumer's window updates are withheld.
  bool is_at_limit = false;
  // The consumer has subscribed with its deliveries paused, and send_window_updates() has not resumed it yet.
  bool starts_paused = false;
  bool is_announced = false;  // the event consumer.created was emitted, so consumer.deleted must follow
  // Counts down the deliveries until the first window update is due. Unset once it was sent, or if the queue needs none
  // (limits::kFirstDeliveriesMax).
  std::optional<std::uint8_t> until_first_update = {};
  // The number of deliveries that the consumer may receive in its current turn of the shared prefetch limit.
  std::uint32_t granted = 0;
  std::uint32_t received = 0;          // the number of deliveries received in the current turn
  std::vector<Position> refused = {};  // deliveries beyond the shared prefetch limit, to be returned to the queue
  std::int64_t refused_bytes = 0;      // the bytes that `refused` takes in the consumer's flow-control window
  std::int64_t unreported_bytes = 0;   // flow-control bytes written to the client, but not yet reported to the queue
  std::int32_t priority = 0;
  std::uint32_t ack_limit_ms = 0;  // the consumer's own x-consumer-timeout; 0 if it is not set
  std::uint16_t prefetch = 0;
  amqp::Table arguments;
  std::shared_ptr<StreamCursor> stream;  // the consumer's read position; null if the queue is not a stream
  // Identifies the PartitionedConsumer to which this subscription belongs, by the id of its subscription to partition
  // 0. None for a consumer of an ordinary queue.
  ConsumerId first;
  PartitionNumber partition = 0;
  std::uint32_t unacked = 0;  // for a subscription to a partition: the number of its unacked deliveries
  // For a subscription to a partition: the number of its deliveries in PartitionedConsumer::held.
  std::uint32_t held = 0;
};

// A client's consumer of a partitioned queue (partitioned_consumers.hpp).
struct PartitionedConsumer {
  std::vector<ConsumerId> subscriptions;  // the consumer's entries in Channel::consumers, indexed by partition
  Shares shares;
  std::uint16_t prefetch = 0;  // the prefetch limit for all subscriptions together; 0: no limit
  std::uint32_t unacked = 0;   // unacked deliveries of all subscriptions
  // Deliveries that wait because they exceed `prefetch`. They arrive because each partition applies the limit
  // separately.
  Ring<Delivery> held = {};
  bool is_cancelled = false;  // basic.cancel is in progress; it removes the subscriptions one by one, from the last
  // Keeps the subscriptions counted in SessionState::partition_subscriptions until this object is destroyed.
  std::shared_ptr<void> counted = {};
};

// The progress of a method that asks the partitions of a queue one after the other (methods/partition_walk.hpp).
struct PartitionWalk {
  QueueId queue;                     // the id of the queue's partition 0
  std::vector<std::uint32_t> ready;  // the ready (or purged) message count of each partition that has answered
  std::uint32_t consumers = 0;       // the highest consumer count of any partition
  std::size_t asked = 0;             // the partition to which the pending request went
  QueueId asked_queue = {};          // the queue id of partition `asked`
  std::uint32_t withheld = 0;        // the ready messages of the partitions that delivered nothing to basic.get
  // The queue's agreement_fingerprint() from before the partitions were asked to agree to a conditional deletion. Zero
  // if the walk does not ask for agreements.
  std::uint64_t agreed_under = 0;
  Instant began_at = 0;           // the counts in `ready` are no older than this
  bool is_continued = false;      // the counts are reused from the previous basic.get
  bool is_incomplete = false;     // a partition was skipped, or could not answer
  bool has_unresponsive = false;  // a partition was skipped because its node is unresponsive
  bool is_repeated = false;       // the method is being retried after an incomplete walk
};

// A channel's state for partitioned queues. Allocated when the channel first uses one.
struct ChannelPartitions {
  // The consumers of partitioned queues, keyed by ChannelConsumer::first.
  std::map<ConsumerId, PartitionedConsumer> consumers;
  std::optional<PartitionWalk> walk;  // the walk of the method in progress
  // The walk of the last basic.get that returned a message. It is kept while the channel only sends gets and acks.
  std::optional<PartitionWalk> last_get;
  std::size_t next_get = 0;  // the partition that the next basic.get tries first
};

// A channel's direct reply-to consumer.
struct ReplyConsumer {
  std::string tag;
  std::uint64_t secret = 0;  // the unguessable part of its reply address
};

// The event that a channel waits for. It defers later methods until then.
enum class ChannelWait : std::uint8_t {
  none,
  catalog_reply,  // the controller's reply
  queue_reply,    // the reply of a queue, or of the session with a direct reply-to consumer
  backend_reply,  // the reply of the user's authorization backend
  commit,         // confirms of all publishes of a transaction
  // A change in the cluster, after which the method runs again: a verdict on a queue for which Catalog::is_ending() is
  // true, a new owner of a replicated queue, or definitions that are current again.
  cluster,
  // With the remaining values, the channel waits for the session's next turn to continue its work.
  key_checks,   // continue the permission checks for the CC and BCC keys of the first deferred publish
  route,        // continue routing a publish
  commit_rest,  // continue a tx.commit
  ack_rest,     // continue the acks in Channel::multiple_ack
};

// The target of the request that a channel waits for: a queue or, if the queue is none, a direct reply-to consumer on
// `owner_node`.
struct PendingRequest {
  QueueRef queue;
  NodeId owner_node;
  ConsumerId consumer = {};  // consumer that the request adds or cancels
};

// The state of a method that acks, rejects or requeues all unacked deliveries up to a tag.
struct MultipleAck {
  std::uint64_t last_tag = 0;
  AckOutcome outcome = AckOutcome::acked;
};

// The work that remains before channel.close-ok can be sent: auto-delete queues must be deleted first.
struct PendingClose {
  std::vector<ConsumerId> consumers;  // consumers of auto-delete queues, still to be cancelled
  bool has_deleted_queue = false;     // one of the cancelled consumers was the last one of its queue
};

// The controller's reply to the method in progress.
enum class ProposalOutcome : std::uint8_t {
  none,
  unchanged,  // no change was necessary
  changed,
};

// The state of the probe that checks whether a queue's owner answers, before a purge or a deletion is sent to that node
// (request_removal()).
enum class OwnerProbe : std::uint8_t { none, sent, answered };

// A method that arrived while the channel was waiting: its payload, or a publish with its content.
using DeferredMethod = std::variant<std::string, std::unique_ptr<IncomingPublish>>;
struct DeferredItem {
  DeferredMethod command;
  std::size_t bytes = 0;
};

using BackendAnswers = std::map<access::Question, access::Verdict, access::QuestionOrder>;

enum class ChannelMode : std::uint8_t { plain, confirming, transactional };

// The last delivery that a channel has requeued. doctor uses it to name the consumers in a redelivery loop.
struct LastRequeue {
  QueueId queue = {};        // the delivery's queue; none if the channel has requeued nothing
  ConsumerId consumer = {};  // the delivery's consumer; none if the message came from basic.get
  Instant at_ms = 0;
};

struct Channel {
  explicit Channel(ChannelRef channel_ref) : ref(channel_ref) {}

  ChannelRef ref;
  bool closing = false;  // channel.close was sent; only close and close-ok are processed
  // The client is closing while earlier methods still wait, so the consumers stay paused.
  bool is_close_waiting = false;
  bool has_failed_commit = false;  // a queue has rejected a publish of a transaction, so its acks were withheld
  ChannelMode mode = ChannelMode::plain;
  bool unflushed = false;      // the channel is listed in SessionState::unflushed_channels
  std::uint16_t prefetch = 0;  // prefetch limit for new consumers

  // ---- the method in progress ----
  ChannelWait awaiting = ChannelWait::none;
  ProposalOutcome catalog_reply = ProposalOutcome::none;
  OwnerProbe probe = OwnerProbe::none;
  // `catalog_reply` answers the deletion of a queue that the current queue.declare replaces.
  bool replaces_queue = false;
  // The target of the request that the channel waits for, while awaiting == queue_reply.
  PendingRequest pending_request;
  amqp::MethodId method_id{0, 0};
  // The message count for queue.delete-ok, taken when the queue accepted its deletion.
  std::uint32_t deleted_message_count = 0;
  std::string method_payload;  // payload of the waiting method
  std::string generated_name;  // generated queue name of the waiting method
  MultipleAck multiple_ack;    // the unfinished ack of many deliveries, while awaiting == ack_rest
  // The authorization backend's answers to the current method's permission checks. They are kept here because the
  // method may need several at once, and the session may forget a grant.
  std::unique_ptr<BackendAnswers> backend_answers;
  Ring<DeferredItem> deferred;
  // The work that remains before close-ok; null until the client closes the channel.
  std::unique_ptr<PendingClose> pending_close;

  // ---- publishing ----
  ContentReader content;
  // The publish whose routing is unfinished, while awaiting == route.
  std::unique_ptr<InterruptedPublish> interrupted_publish;
  // The number of this channel's publishes in ProvisionalRoutes that have reached no queue yet.
  std::uint32_t unplaced = 0;
  UnconfirmedPublishes unconfirmed;
  std::unique_ptr<ChannelTransaction> transaction;

  // ---- consuming ----
  // The channel's consumers; change only with insert_consumer() and erase_consumer().
  FlatMap<ConsumerId, ChannelConsumer> consumers;
  std::size_t consumer_bytes = 0;  // sum of consumer_footprint_bytes() over `consumers`
  std::map<std::string, ConsumerId, std::less<>> consumer_tags;
  UnackedDeliveries unacked;
  // Acks that wait until all of the channel's publishes have reached a queue or a final route (`unplaced` is zero).
  Ring<BufferedAck> parked_acks;
  // The consumers that are due to send a flow-control window update to their queue.
  std::vector<ConsumerId> due_consumers;
  std::vector<std::string> cancelled_tags;  // tags of the consumers cancelled in this step
  std::uint64_t delivery_tag = 0;           // the last delivery tag used
  SharedPrefetch shared_prefetch;
  LastRequeue last_requeue;
  std::string last_queue;                         // last declared queue, which an empty queue name stands for
  std::unique_ptr<ChannelPartitions> partitions;  // the state for partitioned queues; null until the channel uses one
  std::unique_ptr<ReplyConsumer> reply_consumer;  // the channel's direct reply-to consumer, or null
  std::unique_ptr<RecentAcks> recent_acks;  // acks to repeat after a failover; null until an ack must be remembered

  std::unique_ptr<Tracked<MessageCounts>> counts;  // the channel's message counters; null until its first message
  StatsInterval opened_in = 0;

  // The number of consumers as the client sees them: a partitioned consumer counts once.
  std::size_t consumer_count() const { return consumer_tags.size(); }
  ChannelPartitions& use_partitions() {
    if (partitions == nullptr) partitions = std::make_unique<ChannelPartitions>();
    return *partitions;
  }
  bool has_reply_tag(std::string_view tag) const { return reply_consumer && reply_consumer->tag == tag; }
  // Whether the consumer must stay paused, whatever the shared prefetch limit allows.
  bool withholds_from(const ChannelConsumer& consumer) const { return is_close_waiting || consumer.starts_paused; }
  // Returns the consumer that the waiting method adds or cancels, or none. That method handles the consumer's failure.
  ConsumerId pending_consumer() const {
    return awaiting == ChannelWait::queue_reply ? pending_request.consumer : ConsumerId{};
  }
};

}  // namespace warren::broker::session
