// Paging of messages that are or were unacked: also of requeued and dead ones.
#include <algorithm>
#include <optional>
#include <utility>

#include "broker/queue/fifo/cold_ranges.hpp"
#include "broker/queue/fifo/fifo_messages.hpp"

namespace warren::broker {
namespace {

// Bytes of requeued messages that stay in memory for consumers.
constexpr std::size_t kRequeuedFrontBytes = 64 << 10;

}  // namespace

std::size_t FifoMessages::requeued_front_bytes() const { return consumed_ ? kRequeuedFrontBytes : 1; }

std::size_t FifoMessages::page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                           std::vector<ChunkWrite>& writes) {
  const bool has_dead = dead_ != nullptr && dead_->counts_as_unacked();
  const std::size_t kept_bytes = has_dead && !dead_->status.may_end_soon ? chunk_bytes : 0;
  std::size_t taken = has_dead ? page_out_dead(bytes_max, kept_bytes, chunk_bytes, now, writes) : 0;
  while (taken < bytes_max && unacked_.has_in_memory()) {
    const UnackedMessages::Span span = unacked_.next_in_memory(chunk_bytes);
    const std::size_t more = page_out_range(span.first, span.last, chunk_bytes, now, writes);
    if (more == 0) break;  // the store is still writing these messages
    taken += more;
  }
  return taken;
}

std::size_t FifoMessages::page_out_requeued(Level at, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                            std::vector<ChunkWrite>& writes) {
  const RequeuedMessages* returned = ready_.level(at).requeued();
  std::size_t taken = 0;
  if (returned == nullptr) return taken;
  const Position front_end = returned->front_end(requeued_front_bytes());
  Position below = next_position_;
  while (taken < bytes_max) {
    const RequeuedMessages::Span span = returned->last_in_memory(front_end, below, chunk_bytes, kChunkSpanMax);
    if (span.empty()) break;
    taken += page_out_range(span.first, span.last, chunk_bytes, now, writes);
    below = span.first;
  }
  return taken;
}

// Writes all messages at these positions that are or were unacked and are in no chunk, because chunks must not overlap.
// Messages in a stored chunk leave memory at once, all other messages in on_chunk_written().
std::size_t FifoMessages::page_out_range(Position first, Position last, std::size_t chunk_bytes, const Now& now,
                                         std::vector<ChunkWrite>& writes) {
  const ChunkIndex& chunks = storage().chunks();
  std::vector<std::vector<StoredMessage>> by_level(ready_.level_count());
  const auto is_stored = [&](Level level, const QueuedMessage& queued) {
    const std::optional<Position> chunk = chunks.find_holding(level, queued.position);
    if (!chunk) by_level[level].push_back(to_stored_message(queued, now));
    return chunk && chunks.is_stored(level, *chunk);
  };
  std::size_t taken = drop_from_memory(first, last, is_stored);
  if (dead_ != nullptr) {
    std::vector<Position> last_taken(by_level.size());
    for (std::size_t level = 0; level < by_level.size(); ++level)
      for (const StoredMessage& one : by_level[level]) last_taken[level] = std::max(last_taken[level], one.position);
    // A chunk must not span ready messages. There are none before a dead message if a later message was delivered.
    const auto take = [&](const QueuedMessage& queued) {
      const Level level = level_of(queued);
      if (queued.position < last_taken[level] && !chunks.find_holding(level, queued.position))
        by_level[level].push_back(to_stored_message(queued, now));
    };
    dead_->bodies().for_each(take, first, last);
  }
  const std::size_t before = writes.size();
  (void)ChunkWriter(ref_.id, storage().chunks(), writes).write(by_level, ~std::size_t{0}, chunk_bytes);
  for (std::size_t i = before; i < writes.size(); ++i) taken += footprint_bytes(writes[i]);
  return taken;
}

template <class MayLeave>
std::size_t FifoMessages::drop_from_memory(Position first, Position last, MayLeave&& may_leave) {
  std::size_t taken = unacked_.page_out(first, last, [&](const QueuedMessage& queued) {
    const Level level = level_of(queued);
    if (!may_leave(level, queued)) return std::optional<Level>();
    // If another owner reads the chunk, only this record shows that the message was delivered.
    storage().on_delivered(level, queued.position, needs_wal(*queued.message));
    return std::optional(level);
  });
  for (std::size_t number = 0; number < ready_.level_count(); ++number) {
    const auto level = static_cast<Level>(number);
    RequeuedMessages* returned = ready_.level(level).requeued();
    if (returned == nullptr) continue;
    const Position front_end = returned->front_end(requeued_front_bytes());
    taken += returned->page_out(first, last, [&](const QueuedMessage& queued) {
      if (!may_leave(level, queued) || queued.position <= front_end) return false;
      if (queued.redelivered != 0) storage().on_delivered(level, queued.position, needs_wal(*queued.message));
      return true;
    });
  }
  memory_bytes_ -= taken;
  return taken;
}

void FifoMessages::drop_stored(Level level, Position chunk) {
  const ChunkIndex& chunks = storage_->chunks();
  const Position last = chunks.last_of(level, chunk);
  if (last == 0) return;
  (void)drop_from_memory(chunk, last, [&](Level at, const QueuedMessage& queued) {
    return at == level && chunks.find_holding(level, queued.position) == chunk;
  });
}

std::size_t FifoMessages::page_out_dead(std::size_t bytes_max, std::size_t kept_bytes, std::size_t chunk_bytes,
                                        const Now& now, std::vector<ChunkWrite>& writes) {
  const DeadBodies::Surplus surplus = dead_->page_out(bytes_max, kept_bytes);
  const std::size_t before = writes.size();
  // Includes all messages in between, because chunks must not overlap.
  if (surplus.unwritten)
    flush_to_chunks(surplus.unwritten->first, surplus.unwritten->last, bytes_max, chunk_bytes, now, writes);
  std::size_t taken = surplus.freed_bytes;
  for (std::size_t i = before; i < writes.size(); ++i) taken += footprint_bytes(writes[i]);
  return taken;
}

}  // namespace warren::broker
