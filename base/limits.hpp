// Limits on input, memory and message sizes. Static assertions check how they relate.
//
// A limit on one object protects nothing if a client can have any number of them. So each limit says under "Sum" what
// bounds all of its objects together. Decision 57 describes how the memory watermark is divided.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::limits {

// AMQP names and short strings (0-9-1 spec 4.2.5.3). Sum: the limits on the definitions or messages that contain them.
inline constexpr std::size_t kShortStringBytesMax = 255;
inline constexpr std::size_t kReplyTextBytesMax = 255;

// User names are part of store keys, whose size is limited. Sum: none, because only administrators add users.
inline constexpr std::size_t kUserNameBytesMax = 128;
inline constexpr std::size_t kUserTagsMax = 64;
// The name of a user from an external authentication backend. It must fit into the user_id property.
inline constexpr std::size_t kExternalNameBytesMax = 255;
// The size of an OAuth 2 token. If the node accepts tokens, an unauthenticated client may send this much.
inline constexpr std::size_t kTokenBytesMax = 64 << 10;

// The deduplication keys of one queue. Sum: Thresholds::key_bytes.
inline constexpr std::int64_t kDeduplicationKeysMax = 10'000'000;

// Policies. Their names are part of store keys too. Sum: DefinitionLimits::vhost_bytes.
inline constexpr std::size_t kPolicyNameBytesMax = 128;
inline constexpr std::size_t kPolicyBytesMax = 64 << 10;  // per definition
inline constexpr std::size_t kPoliciesMax = 1024;         // per vhost

// Runtime parameters. Component and name are part of store keys. Sum: DefinitionLimits::vhost_bytes.
inline constexpr std::size_t kComponentBytesMax = 64;
inline constexpr std::size_t kParameterNameBytesMax = 128;
inline constexpr std::size_t kParameterBytesMax = 64 << 10;  // per value
inline constexpr std::size_t kProgressMarksMax = 10'000;     // per parameter
inline constexpr std::size_t kParametersMax = 10'000;        // per vhost

// Descriptions and tags of vhosts. Sum: DefinitionLimits::vhosts; only administrators add vhosts.
inline constexpr std::size_t kDescriptionBytesMax = 4096;
inline constexpr std::size_t kVhostTagsMax = 64;

// The number of queues, exchanges and bindings that one catalog command deletes. Further commands delete the rest.
inline constexpr std::size_t kRemovedPerCommandMax = 2000;
// The number of queues whose mirrors one catalog command reassigns, except when a node leaves them.
inline constexpr std::size_t kReassignedPerCommandMax = 500;

// Nodes in the catalog.
inline constexpr std::size_t kNodesMax = 64;

// Frames and channels. Sum: the limits on connections and channels of the node, the vhost and the user.
inline constexpr std::uint32_t kFrameBytesMin = 4096;
inline constexpr std::uint32_t kFrameBytesMaxDefault = 131072;
inline constexpr std::uint16_t kChannelsMaxDefault = 2047;
inline constexpr std::uint16_t kHeartbeatDefault_s = 60;

// The channels and consumers of a vhost may use a share of the memory watermark. When other connections have used up
// that share, each connection may still use this much. Sum: the limits on connections.
inline constexpr std::size_t kOwnChannelBytes = 64 << 10;

// Message bodies. Sum: incomplete, ready and unacked messages each get a share of the watermark, and the memory alarm
// stops their publishers. A large body counts once, however many queues contain it (decision 13).
inline constexpr std::uint64_t kBodyBytesCeiling = 512ull << 20;
inline constexpr std::uint64_t kBodyBytesMaxDefault = 128ull << 20;

// The arguments of one queue, exchange, binding or consumer. Sum: DefinitionLimits::vhost_bytes, and the part of the
// watermark for consumers.
inline constexpr std::size_t kArgumentsMax = 1024;

// Field tables with deeper nesting are rejected.
inline constexpr int kTableDepthMax = 64;

// Each list that the broker adds to the headers of a message: the history in x-death, and the keys and queue names in a
// trace message. Half of the default frame size, so that an ordinary message still fits into a frame. Sum: the limits
// on messages, whose headers count like their bodies.
inline constexpr std::size_t kAddedListBytesMax = 64 << 10;

// Text from a request that an HTTP or gRPC response repeats, in one header or in an error message. Sum: a response has
// only a few of these.
inline constexpr std::size_t kEchoedBytesMax = 4 << 10;

// Upper bound of TTLs and expiries: ten years.
inline constexpr std::int64_t kExpiryMsMax = 315'360'000'000;

// A session with more unsent output pauses deliveries to its client. Sum: the limits on connections.
inline constexpr std::size_t kOutputHighWaterBytes = 256 << 10;

// A session with more unsent output stops reading from its socket. Far above kOutputHighWaterBytes, because a client
// may write a lot before it reads, and blocking it would deadlock both. Sum: each vhost's share of the watermark; the
// memory alarm, during which the second limit applies; and the send timeout, which ends connections that do not read.
inline constexpr std::size_t kOutputBytesMax = 16 << 20;
inline constexpr std::size_t kOutputInAlarmBytesMax = 4 * kOutputHighWaterBytes;

// A connection with at most this many unacked deliveries is never throttled by its vhost's share
// (session/checks/held_memory.hpp). Sum: the limits on connections.
inline constexpr std::size_t kOrdinaryUnackedMax = 1024;

// Subscriptions to partitions per connection, which take about 15 MB at this limit. A consumer of a partitioned queue
// needs one subscription per partition. Sum: the watermark's share for channels and consumers.
inline constexpr std::size_t kPartitionSubscriptionsMax = 32'768;

// Bytes of deliveries that a queue may have in flight to one consumer. Sum: the consumers of a session that is
// backlogged get no more (decision 57).
inline constexpr std::int64_t kConsumerWindowBytes = 256 << 10;
// The extra window that a consumer may borrow while its deliveries wait for another node, and the number of consumers
// per shard that may borrow at a time.
inline constexpr std::int64_t kWindowLoanBytes = 1 << 20;
inline constexpr int kWindowLoansMax = 12;
// Added to the body size when a delivery is counted against the window.
inline constexpr std::int64_t kDeliveryOverheadBytes = 64;
// Message properties above this size count against a second window of the same size as the consumer's window.
inline constexpr std::size_t kShortPropertiesBytesMax = 1024;

// Bytes of commands that one channel defers while it waits for a response. Beyond it the session stops reading from its
// socket. Sum: the limits on connections, because this limit applies to the whole connection.
inline constexpr std::size_t kDeferredBytesMax = 256 << 10;

// Bytes of publishes that a shard may have in flight to another shard. Beyond it the sessions of publishers stop
// reading from their sockets. Sum: one window for each pair of shards, which each publisher can exceed by a message,
// and the memory alarm. Dead letters have no publisher, and have their own credit.
inline constexpr std::int64_t kPublishWindowBytes = 8 << 20;

// Bytes of deliveries and catch-up that a shard may have in flight to another node: at first, and on a fast link. Sum:
// one window for each shard and node. The reads of catch-ups get a share of the watermark (CatchUpBudget).
inline constexpr std::int64_t kBulkWindowBytes = 512 << 10;
inline constexpr std::int64_t kBulkWindowBytesMax = 16 << 20;

// A batch for another node ends at about this size, not counting its first large item. Its receiver reads it as a
// whole. Sum: the windows above.
inline constexpr std::size_t kPeerBatchBytes = 4 << 20;

// Bytes of messages that one x-recent-history exchange keeps, whatever their number. The newest message may be
// larger. Sum: ShardSettings::history_bytes.
inline constexpr std::size_t kHistoryBytesMax = 32 << 20;

// Cached routes. Sum: one cache for each shard.
inline constexpr std::size_t kRouteCacheEntriesMax = 16384;

// Bytes that a session receives in one input. Sum: a shard takes one input at a time.
inline constexpr std::size_t kReadBytesMax = 256 << 10;

static_assert(kFrameBytesMin <= kFrameBytesMaxDefault);
static_assert(kBodyBytesMaxDefault <= kBodyBytesCeiling);
static_assert(kBodyBytesCeiling < (1ull << 32), "body sizes are kept in 32 bits");

}  // namespace warren::limits
