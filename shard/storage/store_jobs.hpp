// Requests of a shard to the store, and their results. Plain values.
#pragma once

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

  bool empty() const {
    return writes.empty() && chunk_metas.empty() && erased_chunks.empty() && queue_metas.empty() &&
           erased_queues.empty() && definitions.empty() && checkpoints.empty() && bodies.empty() &&
           erased_bodies.empty();
  }
};

// A finished job. After an error nothing of it is stored.
struct StoreJobDone {
  StoreJob job;
  std::optional<persist::IoError> error;
};

// The messages of a chunk. After a `corrupt` error the missing ones are lost for good.
struct ChunkReply {
  broker::ChunkRequest load;
  std::vector<broker::StoredMessage> messages;
  std::optional<persist::IoError> error;
};

}  // namespace warren::shard
