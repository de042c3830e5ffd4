// Limits on input, memory and message sizes. Static assertions check how they relate.
//
// A limit on one object protects nothing if a client can create any number of objects. So each comment also says what
// bounds the total. Decision 57 describes how the memory watermark is divided.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::limits {

// The maximum size of AMQP names and short strings (0-9-1 spec 4.2.5.3). The limits on the definitions or messages that
// contain them bound the total.
inline constexpr std::size_t kShortStringBytesMax = 255;
inline constexpr std::size_t kReplyTextBytesMax = 255;

// The maximum size of a user name, which is part of size-limited store keys. Nothing bounds the total, because only
// administrators add users.
inline constexpr std::size_t kUserNameBytesMax = 128;
inline constexpr std::size_t kUserTagsMax = 64;
// The maximum size of a user name from an external authentication backend. It must fit into the user_id property.
inline constexpr std::size_t kExternalNameBytesMax = 255;
// The maximum size of an OAuth 2 token. If the node accepts tokens, an unauthenticated client may send this much.
inline constexpr std::size_t kTokenBytesMax = 64 << 10;

// The maximum number of deduplication keys of one queue. Thresholds::key_bytes bounds the total.
inline constexpr std::int64_t kDeduplicationKeysMax = 10'000'000;

// The limits on policies, whose names are part of store keys. DefinitionLimits::vhost_bytes bounds the total.
inline constexpr std::size_t kPolicyNameBytesMax = 128;
inline constexpr std::size_t kPolicyBytesMax = 64 << 10;  // the maximum size of a policy's definition
inline constexpr std::size_t kPoliciesMax = 1024;         // the maximum number of policies per vhost

// The limits on runtime parameters, whose component and name are part of store keys. DefinitionLimits::vhost_bytes
// bounds the total.
inline constexpr std::size_t kComponentBytesMax = 64;
inline constexpr std::size_t kParameterNameBytesMax = 128;
inline constexpr std::size_t kParameterBytesMax = 64 << 10;  // the maximum size of a parameter's value
inline constexpr std::size_t kProgressMarksMax = 10'000;     // the maximum number of progress marks per parameter
inline constexpr std::size_t kParametersMax = 10'000;        // the maximum number of parameters per vhost

// The limits on a vhost's description and tags. DefinitionLimits::vhosts bounds the total, and only administrators add
// vhosts.
inline constexpr std::size_t kDescriptionBytesMax = 4096;
inline constexpr std::size_t kVhostTagsMax = 64;

// The maximum number of queues, exchanges and bindings that one catalog command deletes. Later commands do the rest.
inline constexpr std::size_t kRemovedPerCommandMax = 2000;
// The maximum number of queues whose mirrors one catalog command reassigns, except when a node leaves those queues.
inline constexpr std::size_t kReassignedPerCommandMax = 500;

// The maximum number of nodes in a cluster.
inline constexpr std::size_t kNodesMax = 64;

// The minimum frame_max, and the defaults for connection tuning. The connection and channel limits of the node, the
// vhost and the user bound the total.
inline constexpr std::uint32_t kFrameBytesMin = 4096;
inline constexpr std::uint32_t kFrameBytesMaxDefault = 131072;
inline constexpr std::uint16_t kChannelsMaxDefault = 2047;
inline constexpr std::uint16_t kHeartbeatDefault_s = 60;

// The memory that each connection may use for channels and consumers even when other connections have used up the
// vhost's share of the memory watermark. The connection limits bound the total.
inline constexpr std::size_t kOwnChannelBytes = 64 << 10;

// The hard limit and the default limit on the size of a message body. To bound the total, incomplete, ready and unacked
// messages each get a share of the memory watermark, and the memory alarm stops their publishers. A large body counts
// once, however many queues contain it (decision 13).
inline constexpr std::uint64_t kBodyBytesCeiling = 512ull << 20;
inline constexpr std::uint64_t kBodyBytesMaxDefault = 128ull << 20;

// The maximum number of arguments of one queue, exchange, binding or consumer. DefinitionLimits::vhost_bytes and the
// consumers' share of the memory watermark bound the total.
inline constexpr std::size_t kArgumentsMax = 1024;

// Field tables with deeper nesting are rejected.
inline constexpr int kTableDepthMax = 64;

// The maximum size of each list that the broker adds to a message's headers: the history in x-death, and the keys and
// queue names in a trace message. It is half the default frame size, so that an ordinary message still fits into a
// frame. The limits on messages bound the total, because headers count like bodies.
inline constexpr std::size_t kAddedListBytesMax = 64 << 10;

// The maximum size of request text that an HTTP or gRPC response repeats in one header or error message. A response
// contains only a few such strings, which bounds the total.
inline constexpr std::size_t kEchoedBytesMax = 4 << 10;

// Upper bound of TTLs and expiries: ten years.
inline constexpr std::int64_t kExpiryMsMax = 315'360'000'000;

// When a session's unsent output exceeds this size, deliveries to its client pause. The connection limits bound the
// total.
inline constexpr std::size_t kOutputHighWaterBytes = 256 << 10;

// When a session's unsent output, without deliveries, exceeds this size, it stops reading. This is far above
// kOutputHighWaterBytes, because a client may write a lot before it reads, and blocking it would deadlock both. The
// total is bounded by each vhost's share of the memory watermark, by kOutputInAlarmBytesMax during a memory alarm, and
// by the send timeout, which closes connections that do not read.
inline constexpr std::size_t kOutputBytesMax = 16 << 20;
inline constexpr std::size_t kOutputInAlarmBytesMax = 4 * kOutputHighWaterBytes;

// A connection with at most this many unacked deliveries is never throttled because of its vhost's memory share
// (session/checks/held_memory.hpp). The connection limits bound the total.
inline constexpr std::size_t kOrdinaryUnackedMax = 1024;

// The maximum number of partition subscriptions per connection, which then take about 15 MB. A consumer of a
// partitioned queue needs one subscription per partition. The memory watermark's share for channels and consumers
// bounds the total.
inline constexpr std::size_t kPartitionSubscriptionsMax = 32'768;

// A consumer's window: the bytes of deliveries that a queue may have in flight to it. To bound the total, the consumers
// of a backlogged session get no more deliveries (decision 57).
inline constexpr std::int64_t kConsumerWindowBytes = 256 << 10;
// The number of messages that a consumer with automatic acknowledgements gets before its session's first window update.
// They are lost if the client has already left. RabbitMQ sends as many.
inline constexpr std::uint8_t kFirstDeliveriesMax = 200;
// The extra window that a consumer may borrow while its deliveries wait for another node, and the number of consumers
// per shard that may borrow at a time.
inline constexpr std::int64_t kWindowLoanBytes = 1 << 20;
inline constexpr int kWindowLoansMax = 12;
// The overhead that is added to the body size when a delivery is counted against its consumer's window.
inline constexpr std::int64_t kDeliveryOverheadBytes = 64;
// Message properties above this size count against a second window of the same size as the consumer's window.
inline constexpr std::size_t kShortPropertiesBytesMax = 1024;

// The maximum size of the commands that a channel defers while it waits for a response. Beyond it, the session stops
// reading from its socket. The limit applies to the whole connection, so the connection limits bound the total.
inline constexpr std::size_t kDeferredBytesMax = 256 << 10;

// The bytes of publishes that a shard may have in flight to another shard. Beyond it, the publishers' sessions stop
// reading from their sockets. The total is one such window per pair of shards, which each publisher can exceed by one
// message, and is also bounded by the memory alarm. Dead letters have no publisher, and use their own credit.
inline constexpr std::int64_t kPublishWindowBytes = 8 << 20;

// The bytes of deliveries and replica catch-up data that a shard may have in flight to another node: the initial value,
// and the maximum on a fast link. The total is one such window per shard and node. Reads for catch-ups get a share of
// the memory watermark (CatchUpBudget).
inline constexpr std::int64_t kBulkWindowBytes = 512 << 10;
inline constexpr std::int64_t kBulkWindowBytesMax = 16 << 20;

// The approximate size limit of a batch for another node, not counting its first large item. The receiver reads a batch
// as a whole. The publish and bulk windows bound the total.
inline constexpr std::size_t kPeerBatchBytes = 4 << 20;

// The maximum bytes of messages that one x-recent-history exchange keeps, although the newest message alone may be
// larger. ShardSettings::history_bytes bounds the total.
inline constexpr std::size_t kHistoryBytesMax = 32 << 20;

// The maximum number of entries in a route cache. Each shard has one such cache.
inline constexpr std::size_t kRouteCacheEntriesMax = 16384;

// The maximum number of bytes that a session receives from one socket read. A shard processes one read at a time, which
// bounds the total.
inline constexpr std::size_t kReadBytesMax = 256 << 10;

static_assert(kFrameBytesMin <= kFrameBytesMaxDefault);
static_assert(kBodyBytesMaxDefault <= kBodyBytesCeiling);
static_assert(kBodyBytesCeiling < (1ull << 32), "body sizes are kept in 32 bits");

}  // namespace warren::limits
