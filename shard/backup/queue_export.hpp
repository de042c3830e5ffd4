// Turns the queues of a cut into the records of a store that has nothing else (record_stream.hpp).
//
// All messages are in chunks then, with their positions and deadlines. No chunk has a removed message or a shared body,
// so the records of several nodes fit into one store, whatever the number of shards is.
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

// Reads one chunk at a time, so it needs memory for a piece and a chunk beside the queues that it is given.
class QueueExport {
 public:
  // Replaces the buffer by a value of the store's table of bodies, as it was at the cut.
  using ReadBody = std::function<persist::IoResult(std::string_view key, ByteBuffer& value)>;

  QueueExport(std::vector<CutQueue> queues, ReadBody read_body)
      : queues_(std::move(queues)), read_body_(std::move(read_body)) {}

  // Returns the next bytes of the stream, at most `bytes_max`. The error is a queue with an unreadable message; the
  // export must be dropped then.
  Result<std::string, MissingQueue> next_piece(std::size_t bytes_max);
  // Whether the last piece has been returned.
  bool is_finished() const { return queues_.empty() && sent_bytes_ == stream_.size(); }

 private:
  // Appends one chunk of the last queue, or else its metadata, and then removes the queue.
  persist::IoResult append_next();
  // Moves the messages of the last queue that are in no chunk to new_chunks_.
  void make_new_chunks();
  // Returns the messages that are left in a stored chunk, each with its own body.
  Result<std::vector<broker::StoredMessage>, persist::IoError> read_live(const broker::ChunkMeta& chunk) const;
  void append_chunk(broker::ChunkWrite write);

  std::vector<CutQueue> queues_;  // that are not appended completely
  ReadBody read_body_;
  std::vector<broker::ChunkWrite> new_chunks_;
  ByteBuffer stream_;
  std::size_t sent_bytes_ = 0;  // of stream_
};

}  // namespace warren::shard
