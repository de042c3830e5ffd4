// Paging of ready messages to chunks and back.
#include <algorithm>
#include <utility>

#include "broker/queue/fifo/fifo_messages.hpp"

#include "broker/queue/fifo/cold_ranges.hpp"

namespace warren::broker {
namespace {

// Bytes of all levels that stay in memory for consumers.
constexpr std::size_t kFrontKeptBytes = 64 << 10;

}  // namespace

std::size_t FifoMessages::page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                   std::vector<ChunkWrite>& writes) {
  std::size_t taken = page_out_dead(bytes_max, chunk_bytes, now, writes);
  const std::size_t front_bytes = std::min(consumed_ ? kFrontKeptBytes : 0, 2 * chunk_bytes) / ready_.level_count();
  for (std::size_t number = 0; number < ready_.level_count(); ++number) {
    const auto at = static_cast<Level>(number);
    PriorityLevel& level = ready_.level(at);
    while (taken < bytes_max) {
      const std::size_t hot_before = level.in_memory().bytes;
      std::vector<QueuedMessage> batch = level.take_coldest(chunk_bytes, front_bytes);
      if (batch.empty()) break;
      taken += hot_before - level.in_memory().bytes;
      ChunkWriter writer(ref_.id, storage().chunks(), writes);
      level.insert_cold(writer.page_out(at, std::move(batch), dead_.get(), now));
      memory_bytes_ -= hot_before - level.in_memory().bytes;
    }
    if (taken < bytes_max && !consumed_) taken += page_out_long_head(at, chunk_bytes, now, writes);
    // Requeued messages go last, because they are delivered before the rest of the level.
    if (taken < bytes_max) taken += page_out_requeued(at, bytes_max - taken, chunk_bytes, now, writes);
  }
  return taken;
}

// A level keeps its first message in memory. Long ones of a few queues could hold the memory alarm, so they leave too,
// and those that stay in all levels together are no larger than a chunk. That takes two calls: the first one writes the
// message, and the second one drops it, because a level cannot begin with a range that is still being written.
std::size_t FifoMessages::page_out_long_head(Level at, std::size_t chunk_bytes, const Now& now,
                                             std::vector<ChunkWrite>& writes) {
  PriorityLevel& level = ready_.level(at);
  const QueuedMessage* head = level.lone_front();
  // A head with a deadline would be read again at once. So may another one, for a limit, and it then stays.
  if (head == nullptr || head->deadline != kNever || head->position == storage().paged_head()) return 0;
  const std::size_t bytes = head->message->footprint_bytes();
  if (bytes <= chunk_bytes / ready_.level_count()) return 0;
  const std::optional<Position> chunk = storage().chunks().find_holding(at, head->position);
  if (!chunk) {
    (void)flush_to_chunks(head->position, head->position, SIZE_MAX, chunk_bytes, now, writes);
    return bytes;
  }
  if (!storage().chunks().is_stored(at, *chunk)) return 0;
  storage().set_paged_head(head->position);
  std::vector<QueuedMessage> batch;
  batch.push_back(level.take_lone_front());
  level.insert_cold(ChunkWriter(ref_.id, storage().chunks(), writes).page_out(at, std::move(batch), dead_.get(), now));
  memory_bytes_ -= bytes;
  return bytes;
}

bool FifoMessages::flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                                   const Now& now, std::vector<ChunkWrite>& writes) {
  std::vector<std::vector<StoredMessage>> by_level(ready_.level_count());
  const auto take = [&](const QueuedMessage& queued) {
    const Level level = level_of(queued);
    if (queued.position < first || queued.position > last || storage().chunks().find_holding(level, queued.position))
      return;
    by_level[level].push_back(to_stored_message(queued, now));
  };
  for (std::size_t level = 0; level < ready_.level_count(); ++level)
    ready_.level(static_cast<Level>(level)).for_each_hot(take, first, last);
  for_each_unacked(take);
  if (storage_ == nullptr) return true;  // no message was taken
  return ChunkWriter(ref_.id, storage_->chunks(), writes).write(by_level, bytes_max, chunk_bytes);
}

void FifoMessages::on_chunk_written(Level level, Position chunk) {
  if (storage_ == nullptr) return;
  storage_->chunks().mark_stored(level, chunk);
  const std::size_t hot_before = ready_.level(level).in_memory().bytes;
  ready_.level(level).on_chunk_written(chunk);
  memory_bytes_ -= hot_before - ready_.level(level).in_memory().bytes;
  drop_stored(level, chunk);
  drop_stored_dead();
}

bool FifoMessages::request_chunks(const ReadAhead& ahead, std::vector<ChunkRequest>& loads) {
  if (storage_ == nullptr) return false;
  bool left_out = !ahead.for_dead && (rejected_ != nullptr || (dead_ != nullptr && dead_->waiting() != 0));
  if (ahead.for_dead) request_rejected(loads);
  if (ahead.for_dead) request_dead(ahead.bytes, loads);
  for (std::size_t number = ready_.level_count(); number-- > 0;) {
    const auto at = static_cast<Level>(number);
    PriorityLevel& level = ready_.level(at);
    if (!level.has_cold() || !(ahead.wanted || ahead.limited || level.hides_deadline())) continue;
    left_out |= !ahead.wanted && !ahead.for_dead;
    if (!ahead.wanted && !ahead.for_dead) continue;
    const auto chunk_of = [&](Position position) { return storage_->chunks().find_holding(at, position).value_or(0); };
    level.read_ahead(requeued_front_bytes(), ahead.wanted ? ahead.bytes : 1, chunk_of, [&](Position chunk) {
      loads.push_back({ref_, at, chunk});
    });
    // Lower levels wait until this one is loaded. Only limits may need their messages earlier.
    if (ahead.wanted && !ahead.limited) return left_out;
  }
  return left_out;
}

std::uint32_t FifoMessages::on_chunk_loaded(Level level, Position chunk, const std::vector<StoredMessage>& messages,
                                            const Now& now, const Discard& discard) {
  if (storage_ == nullptr) return 0;
  const std::uint32_t lost_dead = load_dead(level, chunk, messages);
  std::vector<QueuedMessage> loaded;
  loaded.reserve(messages.size());
  for (const StoredMessage& one : messages) {
    if (storage_->chunks().find_holding(level, one.position) != chunk) continue;
    loaded.push_back({one.message, one.position, one.redelivered || storage_->was_delivered(level, one.position),
                      to_instant(one.deadline, now)});
  }
  const std::uint32_t lost_rejected = load_rejected(level, chunk, messages, discard);
  const std::size_t hot_before = ready_.in_memory().bytes;
  const PriorityLevel::MissingMessages lost =
      ready_.on_chunk_loaded(level, chunk, storage_->chunks().last_of(level, chunk), std::move(loaded));
  memory_bytes_ += ready_.in_memory().bytes - hot_before;
  for (const auto& [first, last] : lost.ranges) remove_missing(level, first, last, messages);
  return lost.messages + lost_rejected + lost_dead;
}

void FifoMessages::remove_missing(Level level, Position first, Position last,
                                  const std::vector<StoredMessage>& loaded_messages) {
  for (Position position = first; position <= last; ++position) {
    const bool is_here = std::ranges::binary_search(loaded_messages, position, {}, &StoredMessage::position);
    if (!is_here && storage_->chunks().find_holding(level, position)) storage_->on_removed(level, position, durable_);
  }
}

}  // namespace warren::broker
