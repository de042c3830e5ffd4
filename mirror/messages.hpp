// The messages between the owner of a queue and its mirrors, as plain values. docs/internals/failover.md says what the
// protocol is for.
//
//   owner                      mirror
//   StartReplication    ->                        begins a new replication id, and asks for the mirror's positions
//                       <-     MirrorKeys         positions of the deduplication keys that the mirror has, if any
//                       <-     MirrorPositions    positions of the messages that the mirror has
//   ReplicationBatch    ->                        new changes, or messages that the mirror lacks
//                       <-     ReplicationAck     the last batch that was received, and the last one that is durable
//                       <-     ReplicationGap     a batch is missing or cannot be applied: the owner must start again
//
// Before that, a new owner may have to compare its replica with the other replicas (election.hpp):
//
//   VersionRequest      ->
//                       <-     VersionResponse
//
// Any replica asks the others for the messages of a chunk that it cannot read (shard/storage/chunk_repairs.hpp):
//
//   RepairRequest       ->
//                       <-     RepairResponse
//
// A damaged candidate uses StartReplication and RepairRequest to fetch what it lacks (merge.hpp).
//
// `warrenctl verify_queue` compares both sides (verification.hpp):
//
//   PositionsRequest    ->                        asks for the positions after a given batch
//                       <-     PositionsResponse
//   DigestRequest       ->                        asks for digests of the messages in a range of positions
//                       <-     DigestResponse
//
// Messages between two shards keep their order, but some are lost when a connection is reset. Replication then restarts
// under a new replication id. Batches, positions and acks carry that id, so a late one from an earlier attempt is not
// mistaken for part of the current one.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/replica_version.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::mirror {

// Identifies one unbroken sequence of batches from an owner to one mirror. The owner's shard assigns it, and never
// reuses one while its process runs. 0: none.
using ReplicationId = std::uint64_t;

struct StartReplication {
  ReplicationId replication_id = 0;
};

// Contains either the changes from one step of the queue, or older messages that the mirror lacks (catch-up). Both
// kinds share one numbering, so the mirror applies them in the order in which the owner sent them.
struct ReplicationBatch {
  ReplicationId replication_id = 0;
  // The batch's sequence number, counted from 1 without gaps under each replication id.
  std::uint64_t number = 0;
  // The batch's records, encoded as in the WAL (broker/queue/storage/wal_records.hpp); null if there are none.
  broker::PeerRecordsRef records;
  bool completes = false;  // catch-up ends with this batch: from here on the mirror lacks nothing
  // How many of the owner's messages the mirror still lacks after this batch, as far as the owner knows. If the mirror
  // is promoted before it is in sync, this many are counted as lost.
  std::uint64_t missing = 0;
  // The index of the owner's last batch of changes (see MirrorProgress). A mirror that has caught up stores it in its
  // version, which tells an election how recent the mirror is.
  std::uint64_t index = 0;
};

// The positions of all messages that the mirror has. The owner compares them with its own to find out which messages it
// must send, and which the mirror must remove. Sent in parts of at most kRangesPerPart ranges.
struct MirrorPositions {
  ReplicationId replication_id = 0;
  std::vector<broker::PositionRange> ranges = {};
  bool last = true;  // no further part follows
};

// The positions of the mirror's deduplication keys, which the owner compares like those of the messages. Sent before
// MirrorPositions, in parts of at most kRangesPerPart ranges, and only if the mirror has keys.
struct MirrorKeys {
  ReplicationId replication_id = 0;
  std::vector<broker::PositionRange> ranges = {};
};

// A mirror's cumulative acknowledgement of batches. It carries two batch numbers because a publisher confirm requires
// the batch on the mirror's disk, while a delivery requires it only in the mirror's memory.
struct ReplicationAck {
  ReplicationId replication_id = 0;
  std::uint64_t durable = 0;   // the last batch that is durable; 0: none has become durable since the last ack
  std::uint64_t received = 0;  // the last batch in the mirror's memory, which survives a failure of the owner
};

// The mirror has refused a batch, and accepts no further one under this replication id.
struct ReplicationGap {
  ReplicationId replication_id = 0;
  bool is_disk_behind = false;  // the mirror's disk is overloaded, so the owner should pause before it restarts
};

struct VersionRequest {};

// A replica's answer in an election: how recent and how trustworthy it is. A mirror answers only once it is in the
// epoch of the request. From then on it ignores former owners, so the answer stays true. For a classic queue, a node
// without a mirror answers too, with kDroppedReplica.
struct VersionResponse {
  broker::ReplicaState replica;
  bool has_stopped_in_order = false;  // the node's previous process shut down cleanly, so no write was cut off
  Position known_end = 0;             // the replica has received every confirmed message below this position
};

struct RepairRequest {
  // Identifies the request; unique while the sender's process runs.
  std::uint64_t repair_id = 0;
  // The positions of the requested messages, in at most kRangesPerPart ranges.
  std::vector<broker::PositionRange> ranges = {};
};

struct RepairResponse {
  std::uint64_t repair_id = 0;
  // Enqueue records of the requested messages that the replica holds and can read; null: none. The messages are encoded
  // inline, never by reference. At most one is larger than kRepairMessageBytes; a further request gets the next.
  broker::PeerRecordsRef records;
};

// Identifies one verification; unique while the owner's process runs.
using VerificationId = std::uint64_t;

struct PositionsRequest {
  VerificationId verification_id = 0;
  ReplicationId replication_id = 0;
  std::uint64_t last_batch = 0;  // the last batch sent before this request
};

// The mirror's answer to a PositionsRequest, sent in parts of at most kRangesPerPart ranges.
struct PositionsResponse {
  VerificationId verification_id = 0;
  // Whether the mirror has applied exactly the requested batches, so that the positions can be compared.
  bool comparable = true;
  std::vector<broker::PositionRange> ranges = {};
  bool last = true;
};

struct DigestRequest {
  VerificationId verification_id = 0;
  Position first = 0;
  Position last = 0;
};

// The digest of a message that a replica lists, but cannot read from its disk. An owner that runs version 0.5.0 reports
// it as a difference.
inline constexpr std::uint64_t kUnreadableDigest = 0;

// The hash of the message at one position. Messages with equal content have equal digests.
struct MessageDigest {
  Position position = 0;
  std::uint64_t digest = 0;
  friend constexpr bool operator==(const MessageDigest&, const MessageDigest&) = default;
};

struct DigestResponse {
  VerificationId verification_id = 0;
  Position first = 0;                       // the first position of the requested range
  std::vector<MessageDigest> digests = {};  // in ascending order of position
};

using ReplicationBody = std::variant<StartReplication, ReplicationBatch, MirrorPositions, ReplicationAck,
                                     ReplicationGap, PositionsRequest, PositionsResponse, DigestRequest, DigestResponse,
                                     VersionRequest, VersionResponse, RepairRequest, RepairResponse, MirrorKeys>;

struct ReplicationMessage {
  QueueRef queue;  // the queue, with the sender's epoch
  ReplicationBody content;
};

// A replication message to send to node `to`, where it goes to the shard that hosts the queue or its mirror.
struct OutboundReplication {
  NodeId to;
  ReplicationMessage message;
  // True if the message is a catch-up batch of older messages. Such a batch is not urgent, so it waits for room in the
  // flow control window to node `to`.
  bool is_catch_up = false;
};

// The maximum number of position ranges in one part of MirrorPositions or PositionsResponse.
inline constexpr std::size_t kRangesPerPart = 4096;
// A RepairResponse contains at most one message larger than this.
inline constexpr std::size_t kRepairMessageBytes = 256 << 10;
// The maximum number of digests in one DigestResponse.
inline constexpr std::size_t kDigestsMax = 1024;

}  // namespace warren::mirror
