// Requests of a shard to the store, and their results. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "broker/queue/storage/types.hpp"
#include "persist/io_error.hpp"

namespace warren::shard {

// Where recovery starts reading a shard's WAL, once the store has committed the job with this checkpoint.
struct Checkpoint {
  std::uint32_t shard = 0;
  std::uint64_t segment = 1;   // the store contains everything from earlier segments
  std::uint64_t position = 0;  // LSN of the segment's start
};

// The progress of a shard's WAL, as recorded in the store. Each LSN is the end of a WAL batch.
struct WalProgress {
  std::uint32_t shard = 0;
  // The WAL was durable up to this LSN, so a shorter WAL is damaged. The store contains all definitions up to this LSN.
  std::uint64_t synced_lsn = 0;
  // The store contains all messages that bypassed the WAL in batches up to this LSN (decision 59). May exceed
  // synced_lsn.
  std::uint64_t stored_lsn = 0;
  bool is_final = false;  // the process was shutting down gracefully
  friend bool operator==(const WalProgress&, const WalProgress&) = default;
};

// The state of a replicated queue as of the checkpoint of its shard.
struct StoredReplicaState {
  QueueId queue;
  broker::ReplicaState state;
};

// A message body to store as a separate record, so that several chunks can share it.
struct BodyWrite {
  BodyId body;
  broker::MessageRef message;
};

// Identifies a block of deduplication keys (see KeyBlocks).
struct KeyBlockId {
  QueueId queue;
  Position first = 0;
};

struct KeyBlockWrite {
  KeyBlockId id;
  std::string keys;  // the output of broker::encode_keys(), with wall-clock times
};

// One transaction of the store. The jobs of a shard run one after the other.
struct StoreJob {
  std::vector<broker::ChunkKey> erased_chunks;  // chunks to erase before the job's writes
  std::vector<BodyId> erased_bodies;
  std::vector<BodyWrite> bodies;
  std::vector<broker::ChunkWrite> writes;
  std::vector<broker::ChunkMeta> chunk_metas;  // one per entry of `writes`, plus those of changed chunks
  std::vector<broker::QueueMeta> queue_metas;
  std::vector<QueueId> erased_queues;
  std::vector<KeyBlockId> erased_key_blocks;  // key blocks to erase before the job's writes
  std::vector<KeyBlockWrite> key_blocks;
  std::vector<broker::DefinitionWrite> definitions;
  std::vector<Checkpoint> checkpoints;  // new WAL checkpoints; for a single shard, except during recovery
  std::vector<WalProgress> progress;    // new WAL progress records; for a single shard, except during recovery
  std::vector<StoredReplicaState> replica_states;
  // The repaired contents of damaged chunks, whose metadata stays unchanged. They refer to no shared body.
  std::vector<broker::ChunkWrite> rewrites;
  // The highest queue id that damage may have affected; set only by recovery. A replicated queue with an id up to this
  // value and no record on this disk may have lost all its records.
  QueueId damaged_through;
  // The bytes saved because bodies in `writes` are shared with another chunk and need not be written again, minus a
  // fixed cost per reference.
  std::size_t repeated_bytes = 0;

  bool empty() const {
    return writes.empty() && chunk_metas.empty() && erased_chunks.empty() && queue_metas.empty() &&
           erased_queues.empty() && definitions.empty() && checkpoints.empty() && bodies.empty() &&
           erased_bodies.empty() && progress.empty() && replica_states.empty() && rewrites.empty() &&
           !damaged_through && erased_key_blocks.empty() && key_blocks.empty();
  }
};

// The result of a store job. If `error` is set, none of the job's changes were stored.
struct StoreJobDone {
  StoreJob job;
  std::optional<persist::IoError> error;
};

// The result of reading a chunk. After a `corrupt` error, the missing messages are permanently lost on this disk.
struct ChunkReply {
  broker::ChunkRequest load;
  std::vector<broker::StoredMessage> messages;
  std::optional<persist::IoError> error;
};

}  // namespace warren::shard
