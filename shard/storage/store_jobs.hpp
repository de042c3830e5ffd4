// Requests of a shard to the store, and their results. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "broker/queue/storage/types.hpp"
#include "persist/io_error.hpp"

namespace warren::shard {

// Where recovery starts reading a shard's WAL, once the store has committed the job with this checkpoint.
struct Checkpoint {
  std::uint32_t shard = 0;
  std::uint64_t segment = 1;   // the store has everything before it
  std::uint64_t position = 0;  // LSN of the segment's start
};

// The store's record of how far a shard's WAL has come. The LSNs are those of the ends of batches.
struct WalProgress {
  std::uint32_t shard = 0;
  // The WAL was durable up to here, so a shorter one is damaged. The store has all definitions up to here.
  std::uint64_t synced_lsn = 0;
  // The store has got the messages that bypassed the batches up to here (decision 59). It may exceed synced_lsn.
  std::uint64_t stored_lsn = 0;
  bool is_final = false;  // the process was stopping in order
  friend bool operator==(const WalProgress&, const WalProgress&) = default;
};

// The state of a replicated queue as of the checkpoint of its shard.
struct StoredCopyState {
  QueueId queue;
  broker::CopyState state;
};

// A body with a record of its own, for the chunks that refer to it.
struct BodyWrite {
  BodyId body;
  broker::MessageRef message;
};

// One transaction of the store. The jobs of a shard run one after the other.
struct StoreJob {
  std::vector<broker::ChunkKey> erased_chunks;  // are done first
  std::vector<BodyId> erased_bodies;
  std::vector<BodyWrite> bodies;
  std::vector<broker::ChunkWrite> writes;
  std::vector<broker::ChunkMeta> chunk_metas;  // one per write, and those whose state has changed
  std::vector<broker::QueueMeta> queue_metas;
  std::vector<QueueId> erased_queues;
  std::vector<broker::DefinitionWrite> definitions;
  std::vector<Checkpoint> checkpoints;  // of one shard, except in recovery
  std::vector<WalProgress> progress;    // likewise
  std::vector<StoredCopyState> copy_states;
  // New bodies for damaged chunks, whose metadata stays. None has a shared body.
  std::vector<broker::ChunkWrite> rewrites;
  // Only in recovery. Replicated queues up to this id that have no record on this disk may have lost them all.
  QueueId damaged_through;
  // The bodies in `writes` that another chunk has already need no write. This is their size, less a cost for each.
  std::size_t repeated_bytes = 0;

  bool empty() const {
    return writes.empty() && chunk_metas.empty() && erased_chunks.empty() && queue_metas.empty() &&
           erased_queues.empty() && definitions.empty() && checkpoints.empty() && bodies.empty() &&
           erased_bodies.empty() && progress.empty() && copy_states.empty() && rewrites.empty() && !damaged_through;
  }
};

// A finished job. After an error nothing of it is stored.
struct StoreJobDone {
  StoreJob job;
  std::optional<persist::IoError> error;
};

// The messages of a chunk. After a `corrupt` error this disk has lost the missing ones for good.
struct ChunkReply {
  broker::ChunkRequest load;
  std::vector<broker::StoredMessage> messages;
  std::optional<persist::IoError> error;
};

}  // namespace warren::shard
