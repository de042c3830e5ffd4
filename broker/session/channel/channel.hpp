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
  std::optional<std::uint64_t> next_offset;  // none until the stream has reported it
  std::optional<amqp::Value> start;          // replaces the client's x-stream-offset until the offset is known
  std::uint32_t received = 0;                // deliveries for the current handle; wraps around
};

struct ChannelConsumer {
  ConsumerId id;
  std::string tag;
  QueueRef queue;         // with the epoch in which the consumer is subscribed
  NodeId owner_node;      // the queue's owner
  ConsumerHandle handle;  // none until the queue has accepted the consumer
  bool no_ack = false;
  bool exclusive = false;
  bool cancel_on_failover = false;     // cancelled when the epoch changes; other consumers are resubscribed
  bool paused = false;                 // the queue was asked to pause, because of the channel's shared limit
  bool awaits_owner = false;           // the owner is unreachable; the consumer is resubscribed when it returns
  bool pause_acked = false;            // the queue has confirmed the pause: no delivery is in transit
  bool window_update_due = false;      // the consumer is listed in Channel::due_consumers
  bool is_at_limit = false;            // window updates are withheld because of is_at_unacked_limit()
  bool starts_at_limit = false;        // subscribed at the unacked limit, and still paused
  bool is_announced = false;           // consumer.created was emitted, so its end emits an event too
  std::uint32_t granted = 0;           // deliveries allowed in this turn of the shared limit
  std::uint32_t received = 0;          // deliveries received in this turn
  std::vector<Position> refused = {};  // deliveries beyond the shared limit, to be returned to the queue
  std::int64_t refused_bytes = 0;      // window bytes of `refused`
  std::int64_t unreported_bytes = 0;   // window bytes written to the client, to be reported to the queue
  std::int32_t priority = 0;
  std::uint32_t ack_limit_ms = 0;  // see ConsumerArguments
  std::uint16_t prefetch = 0;
  amqp::Table arguments;
  std::shared_ptr<StreamCursor> stream;  // null: the queue is not a stream
  // If set, this is a PartitionedConsumer's subscription to one partition, and this is the id of its subscription to
  // partition 0.
  ConsumerId first;
  PartitionNumber partition = 0;
  std::uint32_t unacked = 0;  // subscriptions only: deliveries that the client holds
  std::uint32_t held = 0;     // subscriptions only: deliveries in PartitionedConsumer::held
};

// A client's consumer of a partitioned queue (partitioned_consumers.hpp).
struct PartitionedConsumer {
  std::vector<ConsumerId> subscriptions;  // by partition; each is in Channel::consumers
  Shares shares;
  std::uint16_t prefetch = 0;  // limit for all subscriptions together; 0: no limit
  std::uint32_t unacked = 0;   // unacked deliveries of all subscriptions
  Ring<Delivery> held = {};    // deliveries beyond the prefetch limit, which each partition applies separately
  bool is_cancelled = false;   // basic.cancel removes the subscriptions one by one, the last one first
  // Keeps the subscriptions counted in SessionState::partition_subscriptions until this object is destroyed.
  std::shared_ptr<void> counted = {};
};

// A method that asks the partitions of a queue one after the other (methods/partition_walk.hpp).
struct PartitionWalk {
  QueueId queue;                     // partition 0
  std::vector<std::uint32_t> ready;  // ready messages per answered partition; for a purge, the removed ones
  std::uint32_t consumers = 0;       // the highest consumer count of any partition
  std::size_t asked = 0;             // the partition to which the pending request went
  QueueId asked_queue = {};          // the id of that partition
  std::uint32_t withheld = 0;        // ready messages of partitions that returned none to basic.get
  std::uint64_t agreed_under = 0;    // see DeleteQueue; zero: the walk does not ask for agreements
  Instant began_at = 0;              // the counts in `ready` are no older than this
  bool is_continued = false;         // the counts are reused from the previous basic.get
  bool is_incomplete = false;        // a partition was skipped, or could not answer
  bool has_unresponsive = false;     // a partition was skipped because its node is unresponsive
  bool is_repeated = false;          // an incomplete walk of the same method has preceded this one
};

// A channel's state for partitioned queues. Allocated when the channel first uses one.
struct ChannelPartitions {
  std::map<ConsumerId, PartitionedConsumer> consumers;  // by ChannelConsumer::first
  std::optional<PartitionWalk> walk;                    // the walk of the method in progress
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
  // The remaining values wait for the session's next turn, to continue:
  key_checks,   // the permission checks for the CC and BCC keys of the first deferred publish
  route,        // finding the route of a publish
  commit_rest,  // a tx.commit
  ack_rest,     // Channel::multiple_ack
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

// Work before channel.close-ok: auto-delete queues must be deleted first.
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

// The check that precedes a purge or a deletion on another node; see request_removal().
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
  QueueId queue = {};        // none: the channel has requeued nothing
  ConsumerId consumer = {};  // none: the message came from basic.get
  Instant at_ms = 0;
};

struct Channel {
  explicit Channel(ChannelRef channel_ref) : ref(channel_ref) {}

  ChannelRef ref;
  bool closing = false;            // channel.close was sent; only close and close-ok are processed
  bool is_close_waiting = false;   // see withhold_deliveries()
  bool has_failed_commit = false;  // a queue has rejected a publish, so the acks of the transaction were withheld
  ChannelMode mode = ChannelMode::plain;
  bool unflushed = false;      // the channel is listed in SessionState::unflushed_channels
  std::uint16_t prefetch = 0;  // prefetch limit for new consumers

  // ---- the method in progress ----
  ChannelWait awaiting = ChannelWait::none;
  ProposalOutcome catalog_reply = ProposalOutcome::none;
  OwnerProbe probe = OwnerProbe::none;
  bool replaces_queue = false;     // `catalog_reply` is for the deletion that precedes a declaration
  PendingRequest pending_request;  // while awaiting == queue_reply
  amqp::MethodId method_id{0, 0};
  std::uint32_t deleted_message_count = 0;  // ready messages when the queue accepted its deletion
  std::string method_payload;               // payload of the waiting method
  std::string generated_name;               // generated queue name of the waiting method
  MultipleAck multiple_ack;                 // while awaiting == ack_rest
  // The backend answers that the current method has received. They are kept here because the method may need several at
  // once, and the session may forget a grant.
  std::unique_ptr<BackendAnswers> backend_answers;
  Ring<DeferredItem> deferred;
  std::unique_ptr<PendingClose> pending_close;  // null until the client closes the channel

  // ---- publishing ----
  ContentReader content;
  std::unique_ptr<InterruptedPublish> interrupted_publish;  // while awaiting == route
  std::uint32_t unplaced = 0;                               // publishes in ProvisionalRoutes that are in no queue yet
  UnconfirmedPublishes unconfirmed;
  std::unique_ptr<ChannelTransaction> transaction;

  // ---- consuming ----
  FlatMap<ConsumerId, ChannelConsumer> consumers;  // changed by insert_consumer() and erase_consumer()
  std::size_t consumer_bytes = 0;                  // sum of consumer_footprint_bytes() over `consumers`
  std::map<std::string, ConsumerId, std::less<>> consumer_tags;
  UnackedDeliveries unacked;
  Ring<BufferedAck> parked_acks;            // acks that take effect once `unplaced` is zero
  std::vector<ConsumerId> due_consumers;    // consumers with enough bytes for a window update
  std::vector<std::string> cancelled_tags;  // tags of the consumers cancelled in this step
  std::uint64_t delivery_tag = 0;           // the last delivery tag used
  SharedPrefetch shared_prefetch;
  LastRequeue last_requeue;
  std::string last_queue;                         // last declared queue, which an empty queue name stands for
  std::unique_ptr<ChannelPartitions> partitions;  // null until a partitioned queue is used
  std::unique_ptr<ReplyConsumer> reply_consumer;  // null without a direct reply-to consumer
  std::unique_ptr<RecentAcks> recent_acks;        // null until an ack must be remembered

  std::unique_ptr<Tracked<MessageCounts>> counts;  // null: no message yet
  StatsInterval opened_in = 0;

  // The number of consumers as the client sees them: a partitioned consumer counts once.
  std::size_t consumer_count() const { return consumer_tags.size(); }
  ChannelPartitions& use_partitions() {
    if (partitions == nullptr) partitions = std::make_unique<ChannelPartitions>();
    return *partitions;
  }
  bool has_reply_tag(std::string_view tag) const { return reply_consumer && reply_consumer->tag == tag; }
  // Whether the consumer must stay paused, whatever the shared prefetch limit allows.
  bool withholds_from(const ChannelConsumer& consumer) const { return is_close_waiting || consumer.starts_at_limit; }
  // The consumer that the method in progress adds or cancels, and whose failure it handles.
  ConsumerId pending_consumer() const {
    return awaiting == ChannelWait::queue_reply ? pending_request.consumer : ConsumerId{};
  }
};

}  // namespace warren::broker::session
