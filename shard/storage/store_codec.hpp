// Encodes keys and values of the store (persist/store.hpp).
//
// Numbers in keys are big-endian, so that keys are in numeric order; numbers in values are varints.
//
//   meta    "checkpoint" shard (4)                    segment, LSN
//   catalog see broker/catalog/codec and cluster/controller/raft_state; also definitions_seq: 8 bytes, big-endian
//   queues  queue (8)                                 next position, priorities, per priority: last delivered position
//   chunks  queue (8), priority (1), first pos. (8)   last - first, messages, body bytes, deadlines (0 or 1), removed
//                                                     positions as count and words of bits (8 bytes, big-endian);
//                                                     if it has shared bodies: count, each id minus the previous one
//   bodies  the same key                              per message: position minus the previous one, deadline plus one
//   or
//                                                     zero, redelivered (0 or 1), message_codec.hpp
//           254, queue (8), first position (8)        deduplication keys (broker/queue/storage/deduplication_key.hpp)
//           255, body id (8)                          a shared body
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/spliced_bytes.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "broker/queue/storage/types.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

inline constexpr std::string_view kCheckpointPrefix = "checkpoint";
inline constexpr std::string_view kProgressPrefix = "progress";
// The store key under which StoreJob::damaged_through is saved.
inline constexpr std::string_view kDamageKey = "damage";

std::string checkpoint_key(std::uint32_t shard);
std::string progress_key(std::uint32_t shard);
std::string queue_meta_key(QueueId queue);
// The key of a queue's replica state, which is stored in the queues table next to the queue's metadata.
std::string replica_state_key(QueueId queue);
bool is_replica_state_key(std::string_view key);
std::string chunk_key(const broker::ChunkKey& key);
// Returns the store key of a shared body. These keys sort after all chunk keys.
std::string body_key(BodyId body);
inline constexpr std::string_view kBodyPrefix = "\xff";
// Returns the store key of a block of deduplication keys. These keys sort after chunk keys and before body keys.
std::string key_block_key(const KeyBlockId& block);
inline constexpr std::string_view kKeyBlockPrefix = "\xfe";

// The key of the sequence number that ends each WAL write containing definitions. The store keeps the number of the
// last such write that it includes. Recovery compares them, because the store may be ahead of a WAL that has lost its
// tail, and then some or all definitions in the WAL are outdated.
std::string definitions_seq_key();
std::string encode_definitions_seq(std::uint64_t definitions_seq);
std::optional<std::uint64_t> decode_definitions_seq(std::string_view value);

ByteBuffer encode(const Checkpoint& checkpoint);
ByteBuffer encode(const WalProgress& progress);
ByteBuffer encode(const broker::ReplicaState& state);
ByteBuffer encode_damage(QueueId damaged_through);
ByteBuffer encode(const broker::QueueMeta& meta);
ByteBuffer encode(const broker::ChunkMeta& meta);
SplicedBytes encode(const std::vector<broker::StoredMessage>& messages);

// Each decode function returns nothing for bytes that the matching encoder cannot have produced.
std::optional<Checkpoint> decode_checkpoint(std::string_view key, std::string_view value);
std::optional<WalProgress> decode_progress(std::string_view key, std::string_view value);
std::optional<StoredReplicaState> decode_replica_state(std::string_view key, std::string_view value);
std::optional<QueueId> decode_damage(std::string_view value);
std::optional<broker::QueueMeta> decode_queue_meta(std::string_view key, std::string_view value);
std::optional<broker::ChunkMeta> decode_chunk_meta(std::string_view key, std::string_view value);
std::optional<broker::ChunkKey> decode_chunk_key(std::string_view key);
std::optional<BodyId> decode_body_key(std::string_view key);
std::optional<KeyBlockId> decode_key_block_key(std::string_view key);

// Returns the error for a record that passed its checksum but cannot be decoded. Such a record is not damaged, so
// skipping it would lose valid data.
persist::IoError undecodable_error(std::string_view what);

// A message as parsed from a chunk. Its string views point into the chunk's bytes.
struct ChunkedMessage {
  Position position = 0;
  WallMs deadline = kNever;
  bool redelivered = false;
  broker::MessageParts message;
};
// Parses the next message of a chunk. `position` holds the previous message's position, initially 0. Returns false if
// the bytes are invalid.
bool read_chunked_message(broker::VarintReader& reader, Position& position, ChunkedMessage& one);

// Reads a shared body into `bytes`. Returns false if it cannot be read.
using BodyFetch = std::function<bool(BodyId body, ByteBuffer& bytes)>;
// Decodes a chunk. Returns false if the bytes are invalid or a shared body cannot be read; `messages` then contains
// those that could be read. With a filter, only matching messages are built. Messages with a deadline after `due_until`
// are returned without their `message`.
bool decode_messages(std::string_view value, std::vector<broker::StoredMessage>& messages, const BodyFetch& fetch,
                     const broker::MessageFilter* filter = nullptr, WallMs due_until = kNever);
// Decodes a chunk that refers to no shared bodies.
inline bool decode_messages(std::string_view value, std::vector<broker::StoredMessage>& messages) {
  return decode_messages(value, messages, [](BodyId, ByteBuffer&) { return false; });
}

}  // namespace warren::shard
