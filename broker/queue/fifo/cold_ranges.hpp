// Builds cold ranges (ranges of paged-out ready messages): from messages when they are paged out to chunks, and from
// stored chunks when a queue is loaded.
#pragma once

#include <cstddef>
#include <vector>

#include "base/time.hpp"
#include "broker/queue/dead/dead_messages.hpp"
#include "broker/queue/fifo/ready_messages.hpp"
#include "broker/queue/storage/contents.hpp"

namespace warren::broker {

// Splits messages of one queue into non-overlapping chunks for paging out. Adds each new chunk to the index `chunks`,
// and appends its write request to `writes`. Requires: `chunks` and `writes` outlive this object.
class ChunkWriter {
 public:
  ChunkWriter(QueueId queue, ChunkIndex& chunks, std::vector<ChunkWrite>& writes)
      : queue_(queue), chunks_(chunks), writes_(writes) {}

  // Pages out a batch of ready messages, and returns the ColdRange entries that replace them in the queue. A range
  // keeps its messages in memory until the store has written its chunk. No new chunk spans a message of `dead`, which
  // is null if the queue has no dead messages. Requires: ascending positions.
  std::vector<ColdRange> page_out(Priority priority, std::vector<QueuedMessage> batch, const DeadMessages* dead,
                                  const Now& now);
  // Writes messages, grouped by priority, to new chunks until about bytes_max are written. Returns false if unwritten
  // messages remain. Requires: none of the messages is in a chunk yet.
  bool write(std::vector<std::vector<StoredMessage>>& by_priority, std::size_t bytes_max, std::size_t chunk_bytes);

 private:
  // Builds one cold range that starts at batch[at]. The range refers to the chunk that already contains its messages,
  // or to a newly created chunk if there is none.
  ColdRange make_range(Priority priority, std::vector<QueuedMessage>& batch, std::size_t at, const DeadMessages* dead,
                       const Now& now);

  QueueId queue_;
  ChunkIndex& chunks_;
  std::vector<ChunkWrite>& writes_;
};

// Fills `ready` with `messages` and with the messages in the chunks of `storage`, in order of position. `storage` is
// null if nothing was ever stored. Requires: `ready` is empty, and `messages` is sorted by position.
void load_ready(std::vector<QueuedMessage> messages, const QueueStorage* storage, ReadyMessages& ready);

}  // namespace warren::broker
