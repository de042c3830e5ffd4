// Turns messages into chunks and cold ranges when they are paged out, and chunks into cold ranges when a queue is
// loaded.
#pragma once

#include <cstddef>
#include <vector>

#include "base/time.hpp"
#include "broker/queue/fifo/dead_messages.hpp"
#include "broker/queue/fifo/ready_messages.hpp"
#include "broker/queue/storage/contents.hpp"

namespace warren::broker {

// Cuts messages of one queue into chunks that do not overlap. Enters each new chunk in the index and appends its write.
// Requires: `chunks` and `writes` outlive this.
class ChunkWriter {
 public:
  ChunkWriter(QueueId queue, ChunkIndex& chunks, std::vector<ChunkWrite>& writes)
      : queue_(queue), chunks_(chunks), writes_(writes) {}

  // Returns the ranges that stand for these ready messages from now on. A range keeps its messages until the store has
  // its chunk. `dead`: no chunk may span one of them; null: there are none. Requires: ascending positions.
  std::vector<ColdRange> page_out(Level level, std::vector<QueuedMessage> batch, const DeadMessages* dead,
                                  const Now& now);
  // Writes messages, given by level, until about bytes_max are written. Returns false if more are left. Requires: they
  // are in no chunk.
  bool write(std::vector<std::vector<StoredMessage>>& by_level, std::size_t bytes_max, std::size_t chunk_bytes);

 private:
  // Makes a range of the messages from `at` on: of a new chunk if they are in none, else of the chunk that has them.
  ColdRange make_range(Level level, std::vector<QueuedMessage>& batch, std::size_t at, const DeadMessages* dead,
                       const Now& now);

  QueueId queue_;
  ChunkIndex& chunks_;
  std::vector<ChunkWrite>& writes_;
};

// Makes these messages and those of the chunks ready, in order of position. `storage`: null if nothing was ever stored.
// Requires: `ready` is empty, and the messages are ascending.
void load_ready(std::vector<QueuedMessage> messages, const QueueStorage* storage, ReadyMessages& ready);

}  // namespace warren::broker
