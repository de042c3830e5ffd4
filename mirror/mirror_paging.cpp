// How a mirror pages out messages to chunks.
#include <algorithm>
#include <utility>

#include "mirror/mirror.hpp"

namespace warren::mirror {

using broker::Priority;
using broker::QueuedMessage;
using broker::StoredMessage;

std::size_t Mirror::page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                             std::vector<broker::ChunkWrite>& writes) {
  const std::size_t first = writes.size();
  flush_to_chunks(1, ~Position{0}, bytes_max, chunk_bytes, now, writes);
  std::size_t bytes = 0;
  for (std::size_t i = first; i < writes.size(); ++i)
    for (const StoredMessage& one : writes[i].messages) bytes += one.message->footprint_bytes();
  return bytes;
}

bool Mirror::flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                             const Now& now, std::vector<broker::ChunkWrite>& writes) {
  broker::ChunkIndex& chunks = storage().chunks();
  std::vector<std::vector<StoredMessage>> by_priority(levels_);
  std::size_t bytes = 0;
  bool all = true;
  for (auto at = messages_.lower_bound(first); at != messages_.end() && at->first <= last; ++at) {
    const QueuedMessage& queued = at->second;
    const Priority priority = priority_of(queued);
    // The message is in a chunk that is being written, or replaces one of a stale chunk. Stale chunks stay until the
    // owner has sent all their messages.
    if (chunks.find_spanning(priority, queued.position)) continue;
    if (bytes >= bytes_max) {
      all = false;
      break;
    }
    bytes += queued.message->footprint_bytes();
    // Read before this call makes the body shared.
    const bool shared = queued.message->is_body_shared();
    by_priority[priority].push_back(
        {queued.message, queued.position, to_wall(queued.deadline, stored_time(now)), false, shared});
  }
  for (std::size_t number = 0; number < by_priority.size(); ++number) {
    const broker::ChunkKey priority{ref_.id, static_cast<Priority>(number), 0};
    for (std::size_t at = 0; at < by_priority[number].size();)
      at += broker::write_chunk(chunks, priority, by_priority[number], at, chunk_bytes, writes);
  }
  return all;
}

void Mirror::on_chunk_written(Priority priority, Position chunk) {
  if (storage_ == nullptr || storage_->chunks().live_count(priority, chunk) == 0) return;
  broker::ChunkIndex& chunks = storage_->chunks();
  chunks.mark_stored(priority, chunk);
  // A stale chunk will be dropped, so its messages stay in memory.
  if (stale_chunks_.contains({priority, chunk})) return;
  const Position last = chunks.meta({ref_.id, priority, chunk}).last;
  // The store has these messages now, so they leave memory.
  for (auto at = messages_.lower_bound(chunk); at != messages_.end() && at->first <= last;) {
    const auto here = at++;
    if (priority_of(here->second) != priority || !chunks.find_holding(priority, here->first)) continue;
    in_memory_.remove(*here->second.message);
    messages_.erase(here);
  }
}

void Mirror::take_changed_chunks(std::vector<broker::ChunkMeta>& changed, std::vector<broker::ChunkKey>& erased) {
  if (storage_ == nullptr) return;
  storage_->chunks().take_changed_meta(ref_.id, changed);
  storage_->chunks().take_erased(ref_.id, erased);
}

broker::QueueMeta Mirror::meta() const {
  broker::QueueMeta meta =
      storage_ == nullptr ? broker::QueueMeta{ref_.id, next_position_} : storage_->meta(ref_.id, next_position_);
  meta.arrivals = arrivals_;
  return meta;
}

void Mirror::drop(broker::WalRecordWriter& wal, std::vector<broker::ChunkKey>& erased_chunks,
                  const broker::PositionSet& reserved) {
  // Without its messages the replica must not win an election by its old version.
  if (durable_ && replica_.version.epoch) wal.version(ref_.id, broker::kDroppedReplica);
  if (durable_) wal.removed_below(ref_.id, next_position_, reserved);
  messages_.clear();
  in_memory_ = {};
  if (storage_ == nullptr) return;
  storage_->drop_keys(ref_.id, wal);
  storage_->chunks().clear();
  storage_->chunks().take_erased(ref_.id, erased_chunks);
  storage_.reset();
}

}  // namespace warren::mirror
