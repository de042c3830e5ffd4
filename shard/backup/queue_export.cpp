#include "shard/backup/queue_export.hpp"

#include <algorithm>
#include <map>

#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/contents.hpp"
#include "shard/backup/record_stream.hpp"
#include "shard/storage/run_store_job.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/store_codec.hpp"

namespace warren::shard {
namespace {

void append_job(ByteBuffer& stream, const StoreJob& job) {
  persist::StoreBatch batch;
  add_to_batch(job, batch);
  append_records(stream, batch);
}

}  // namespace

Result<std::string, MissingQueue> QueueExport::next_piece(std::size_t bytes_max) {
  // The rest of a large message is not moved for each piece.
  if (sent_bytes_ != 0 && stream_.size() - sent_bytes_ < bytes_max) stream_.drop_front(std::exchange(sent_bytes_, 0));
  while (!queues_.empty() && stream_.size() - sent_bytes_ < bytes_max) {
    const QueueId queue = queues_.back().contents.meta.queue;
    if (const persist::IoResult appended = append_next(); !appended)
      return MissingQueue{queue, "messages are damaged or unreadable: " + appended.error().message};
  }
  std::string piece(stream_.view().substr(sent_bytes_, bytes_max));
  sent_bytes_ += piece.size();
  return piece;
}

persist::IoResult QueueExport::append_next() {
  broker::RecoveredQueue& queue = queues_.back().contents;
  if (!queue.messages.empty()) make_new_chunks();
  if (!new_chunks_.empty()) {
    append_chunk(std::move(new_chunks_.back()));
    new_chunks_.pop_back();
  } else if (!queue.chunks.empty()) {
    auto live = read_live(queue.chunks.back());
    if (!live) return std::move(live.error());
    const broker::Priority priority = queue.chunks.back().key.priority;
    queue.chunks.pop_back();
    if (live->empty()) return Done{};
    const broker::ChunkKey key{queue.meta.queue, priority, live->front().position};
    append_chunk({key, std::move(*live)});
  } else {
    StoreJob job;
    job.queue_metas.push_back(std::move(queue.meta));
    append_job(stream_, job);
    queues_.pop_back();
  }
  return Done{};
}

void QueueExport::make_new_chunks() {
  CutQueue& queue = queues_.back();
  broker::ChunkIndex index;
  for (const broker::ChunkMeta& chunk : queue.contents.chunks) index.put(chunk);
  std::map<broker::Priority, std::vector<broker::StoredMessage>> by_priority;
  for (broker::StoredMessage& one : std::exchange(queue.contents.messages, {})) {
    const broker::Priority priority = broker::priority_of(*one.message, queue.levels);
    // As in recovery, a chunk that spans a message and lacks it knows of its removal.
    if (!index.find_spanning(priority, one.position)) by_priority[priority].push_back(std::move(one));
  }
  const std::size_t chunk_bytes = StorageSettings().chunk_bytes;
  for (auto& [priority, messages] : by_priority)
    for (std::size_t at = 0; at < messages.size();)
      at += broker::write_chunk(index, {queue.contents.meta.queue, priority}, messages, at, chunk_bytes, new_chunks_);
}

Result<std::vector<broker::StoredMessage>, persist::IoError> QueueExport::read_live(
    const broker::ChunkMeta& chunk) const {
  broker::ChunkIndex index;
  index.put(chunk);
  std::vector<broker::StoredMessage> messages;
  const std::size_t live = index.live_count(chunk.key.priority, chunk.key.first);
  if (live == 0) return messages;
  ByteBuffer value;
  if (persist::IoResult read = read_body_(chunk_key(chunk.key), value); !read) return std::move(read.error());
  persist::IoError error{persist::IoErrorKind::corrupt, "messages are missing from a chunk"};
  const auto fetch = [&](BodyId body, ByteBuffer& bytes) {
    const persist::IoResult read = read_body_(body_key(body), bytes);
    if (!read) error = read.error();
    return read.ok();
  };
  // A damaged body of a removed message does not matter, so the count decides.
  (void)decode_messages(value.view(), messages, fetch);
  std::erase_if(messages, [&](const broker::StoredMessage& one) {
    return !index.find_holding(chunk.key.priority, one.position);
  });
  if (messages.size() != live) return error;
  for (broker::StoredMessage& one : messages) one.shared_body = {};
  return messages;
}

void QueueExport::append_chunk(broker::ChunkWrite write) {
  broker::ChunkIndex index;
  index.put(write);
  StoreJob job;
  job.chunk_metas.push_back(index.meta(write.key));
  job.writes.push_back(std::move(write));
  append_job(stream_, job);
}

}  // namespace warren::shard
