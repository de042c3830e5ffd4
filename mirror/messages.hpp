// The replication protocol between a queue's owner and its mirrors (ARCHITECTURE.md, mirrors). Plain values.
//
//   owner                      mirror
//   StartReplication    ->                        starts a stream of batches and asks for the mirror's positions
//                       <-     MirrorPositions    positions of the messages that the mirror has
//   ReplicationBatch    ->                        new changes, or messages that the mirror lacks
//                       <-     ReplicationAck     the last batch that was received, and the last one that is durable
//                       <-     ReplicationGap     a batch is missing or cannot be applied: the owner must start again
//
// Before that, a new owner may have to compare its copy with the other copies (election.hpp):
//
//   StampRequest        ->
//                       <-     StampResponse
//
// Any copy asks the other copies for the messages of a chunk that it cannot read (shard/storage/chunk_repairs.hpp):
//
//   RepairRequest       ->
//                       <-     RepairResponse
//
// `warrenctl verify_queue` compares both sides (verification.hpp):
//
//   PositionsRequest    ->                        asks for the positions after a given batch
//                       <-     PositionsResponse
//   DigestRequest       ->                        asks for digests of the messages in a range of positions
//                       <-     DigestResponse
//
// All messages after a StartReplication carry its replication id; messages with an older id are ignored. Messages
// between two shards keep their order.
#pragma once

#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/stamp.hpp"

namespace warren::mirror {

using ReplicationId = std::uint64_t;  // assigned by the owner; unique while its process runs

struct StartReplication {
  ReplicationId replication_id = 0;
};

struct ReplicationBatch {
  ReplicationId replication_id = 0;
  std::uint64_t number = 0;  // from 1 in each replication stream, without gaps
  // Encoded as in the WAL (broker/queue/storage/wal_records.hpp); null: none.
  std::shared_ptr<const ByteBuffer> records;
  bool completes = false;     // catch-up ends with this batch
  std::uint64_t missing = 0;  // the owner's messages that the mirror still lacks after this batch, as far as it knows
  std::uint64_t index = 0;    // the owner's last batch of changes, for the stamp of a mirror that has caught up
};

// Sent in parts of at most kRangesPerPart ranges.
struct MirrorPositions {
  ReplicationId replication_id = 0;
  std::vector<broker::PositionRange> ranges = {};
  bool last = true;
};

struct ReplicationAck {
  ReplicationId replication_id = 0;
  std::uint64_t durable = 0;   // the last batch that is durable, with all before it; 0: none
  std::uint64_t received = 0;  // the last batch that is in the mirror's memory; the mirror has it if the owner fails
};

struct ReplicationGap {
  ReplicationId replication_id = 0;
  bool is_disk_behind = false;  // the mirror takes nothing for now, so the owner should wait before it starts again
};

struct StampRequest {};

// From a mirror that is in the epoch of the request, and so accepts nothing from a former owner any more.
struct StampResponse {
  broker::CopyState copy;
  bool has_stopped_in_order = false;  // the former process of its node has, so no write was cut off
  Position known_end = 0;             // the copy has had all confirmed messages below this position
};

struct RepairRequest {
  std::uint64_t repair_id = 0;                     // unique while the sender's process runs
  std::vector<broker::PositionRange> ranges = {};  // at most kRangesPerPart
};

struct RepairResponse {
  std::uint64_t repair_id = 0;
  // Enqueue records of the requested messages that the copy has and can read; null: none.
  std::shared_ptr<const ByteBuffer> records;
};

// Names one verification; unique while the owner's process runs.
using VerificationId = std::uint64_t;

struct PositionsRequest {
  VerificationId verification_id = 0;
  ReplicationId replication_id = 0;
  std::uint64_t last_batch = 0;  // the last batch sent before this request
};

// Sent in parts of at most kRangesPerPart ranges.
struct PositionsResponse {
  VerificationId verification_id = 0;
  bool comparable = true;  // false: the mirror is not exactly at the requested batch
  std::vector<broker::PositionRange> ranges = {};
  bool last = true;
};

struct DigestRequest {
  VerificationId verification_id = 0;
  Position first = 0;
  Position last = 0;
};

// Equal contents have equal digests.
struct MessageDigest {
  Position position = 0;
  std::uint64_t digest = 0;
  friend constexpr bool operator==(const MessageDigest&, const MessageDigest&) = default;
};

struct DigestResponse {
  VerificationId verification_id = 0;
  Position first = 0;                       // from the request
  std::vector<MessageDigest> digests = {};  // ascending; without unreadable messages
};

using ReplicationBody = std::variant<StartReplication, ReplicationBatch, MirrorPositions, ReplicationAck,
                                     ReplicationGap, PositionsRequest, PositionsResponse, DigestRequest, DigestResponse,
                                     StampRequest, StampResponse, RepairRequest, RepairResponse>;

struct ReplicationMessage {
  QueueRef queue;  // with the epoch of the sender
  ReplicationBody content;
};

// A message for the shard of node `to` that has the queue or its mirror.
struct OutboundReplication {
  NodeId to;
  ReplicationMessage message;
  bool is_catch_up = false;  // it has older messages, and can wait for room on the link
};

// Ranges in one part of MirrorPositions or PositionsResponse.
inline constexpr std::size_t kRangesPerPart = 4096;
// Digests in one DigestResponse.
inline constexpr std::size_t kDigestsMax = 1024;

}  // namespace warren::mirror
