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
  std::size_t taken = has_dead ? page_out_dead(bytes_max, chunk_bytes, chunk_bytes, now, writes) : 0;
  while (taken < bytes_max && unacked_.has_in_memory()) {
    const UnackedMessages::Span span = unacked_.next_in_memory(chunk_bytes);
    const std::size_t more = page_out_range(span.first, span.last, chunk_bytes, now, writes);
    if (more == 0) break;  // the store is still writing these messages
    taken += more;
  }
  return taken;
}

std::size_t FifoMessages::page_out_requeued(Priority at, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                            std::vector<ChunkWrite>& writes) {
  const RequeuedMessages* returned = ready_.priority(at).requeued();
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
  std::vector<std::vector<StoredMessage>> by_priority(ready_.level_count());
  const auto is_stored = [&](Priority priority, const QueuedMessage& queued) {
    const std::optional<Position> chunk = chunks.find_holding(priority, queued.position);
    if (!chunk) by_priority[priority].push_back(to_stored_message(queued, now));
    return chunk && chunks.is_stored(priority, *chunk);
  };
  std::size_t taken = drop_from_memory(first, last, is_stored);
  if (dead_ != nullptr) {
    std::vector<Position> last_taken(by_priority.size());
    for (std::size_t priority = 0; priority < by_priority.size(); ++priority)
      for (const StoredMessage& one : by_priority[priority])
        last_taken[priority] = std::max(last_taken[priority], one.position);
    // A chunk must not span ready messages. There are none before a dead message if a later message was delivered.
    const auto take = [&](const QueuedMessage& queued) {
      const Priority priority = priority_of(queued);
      if (queued.position < last_taken[priority] && !chunks.find_holding(priority, queued.position))
        by_priority[priority].push_back(to_stored_message(queued, now));
    };
    dead_->bodies().for_each(take, first, last);
  }
  const std::size_t before = writes.size();
  (void)ChunkWriter(ref_.id, storage().chunks(), writes).write(by_priority, ~std::size_t{0}, chunk_bytes);
  for (std::size_t i = before; i < writes.size(); ++i) taken += footprint_bytes(writes[i]);
  return taken;
}

template <class MayLeave>
std::size_t FifoMessages::drop_from_memory(Position first, Position last, MayLeave&& may_leave) {
  std::size_t taken = unacked_.page_out(first, last, [&](const QueuedMessage& queued) {
    const Priority priority = priority_of(queued);
    if (!may_leave(priority, queued)) return std::optional<Priority>();
    // If another owner reads the chunk, only this record shows that the message was delivered.
    storage().on_delivered(priority, queued.position, needs_wal(*queued.message));
    return std::optional(priority);
  });
  for (std::size_t number = 0; number < ready_.level_count(); ++number) {
    const auto priority = static_cast<Priority>(number);
    RequeuedMessages* returned = ready_.priority(priority).requeued();
    if (returned == nullptr) continue;
    const Position front_end = returned->front_end(requeued_front_bytes());
    taken += returned->page_out(first, last, [&](const QueuedMessage& queued) {
      if (!may_leave(priority, queued) || queued.position <= front_end) return false;
      if (queued.redelivered != 0) storage().on_delivered(priority, queued.position, needs_wal(*queued.message));
      return true;
    });
  }
  memory_bytes_ -= taken;
  return taken;
}

void FifoMessages::drop_stored(Priority priority, Position chunk) {
  const ChunkIndex& chunks = storage_->chunks();
  const Position last = chunks.last_of(priority, chunk);
  if (last == 0) return;
  (void)drop_from_memory(chunk, last, [&](Priority at, const QueuedMessage& queued) {
    return at == priority && chunks.find_holding(priority, queued.position) == chunk;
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
