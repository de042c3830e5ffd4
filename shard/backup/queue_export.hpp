// Converts the queues that read_cut() returns into the records of a new, self-contained store (record_stream.hpp).
//
// The export puts all messages into chunks, with their positions and deadlines. No chunk contains a removed message or
// refers to a shared body, so the records of several nodes can be combined in one store, for any number of shards.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "persist/io_error.hpp"
#include "shard/backup/cut.hpp"

namespace warren::shard {

// Produces the record stream of a backup piece by piece. Reads one chunk at a time, so besides `queues` it needs memory
// for only one piece and one chunk.
class QueueExport {
 public:
  // Reads the record `key` of the store's bodies table into `value`, as it was at the backup's cut.
  using ReadBody = std::function<persist::IoResult(std::string_view key, ByteBuffer& value)>;

  QueueExport(std::vector<CutQueue> queues, ReadBody read_body)
      : queues_(std::move(queues)), read_body_(std::move(read_body)) {}

  // Returns the next bytes of the stream, at most `bytes_max`. The error names a queue with an unreadable message; the
  // caller must then discard this export.
  Result<std::string, MissingQueue> next_piece(std::size_t bytes_max);
  // Whether the last piece has been returned.
  bool is_finished() const { return queues_.empty() && sent_bytes_ == stream_.size(); }

 private:
  // Appends one chunk of queues_.back() to the stream. If no chunk is left, appends the queue's metadata and removes
  // the queue from queues_.
  persist::IoResult append_next();
  // Packs the messages of queues_.back() that are not in any chunk yet into new_chunks_.
  void make_new_chunks();
  // Reads a stored chunk and returns its messages that have not been removed, with shared bodies copied inline.
  Result<std::vector<broker::StoredMessage>, persist::IoError> read_live(const broker::ChunkMeta& chunk) const;
  void append_chunk(broker::ChunkWrite write);

  std::vector<CutQueue> queues_;  // the queues that are not completely in the stream yet
  ReadBody read_body_;
  std::vector<broker::ChunkWrite> new_chunks_;
  ByteBuffer stream_;
  std::size_t sent_bytes_ = 0;  // the bytes of stream_ that next_piece() has already returned
};

}  // namespace warren::shard
