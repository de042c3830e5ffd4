// Paging of ready messages to chunks and back.
#include <algorithm>
#include <utility>

#include "broker/queue/fifo/fifo_messages.hpp"

#include "broker/queue/fifo/cold_ranges.hpp"

namespace warren::broker {
namespace {

// Bytes of all priorities that stay in memory for consumers.
constexpr std::size_t kFrontKeptBytes = 64 << 10;
// So many chunks of dead messages stay in memory for the dead-letter service, which reads them together.
constexpr std::size_t kDeadChunksKept = 16;

}  // namespace

std::size_t FifoMessages::page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                   std::vector<ChunkWrite>& writes) {
  const bool has_dead = dead_ != nullptr && !dead_->counts_as_unacked();
  std::size_t taken = has_dead ? page_out_dead(bytes_max, kDeadChunksKept * chunk_bytes, chunk_bytes, now, writes) : 0;
  // Otherwise the lowest priorities would get a chunk for every few messages.
  const bool takes_full_chunks =
      ready_.has_many_levels() && ready_.in_memory().bytes > ready_.level_count() * chunk_bytes;
  const std::size_t front_bytes = std::min(consumed_ ? kFrontKeptBytes : 0, 2 * chunk_bytes) / ready_.level_count();
  std::size_t head_bytes = 0;
  for (std::size_t number = 0; number < ready_.level_count(); ++number) {
    const auto at = static_cast<Priority>(number);
    PriorityLevel& priority = ready_.priority(at);
    while (taken < bytes_max) {
      const std::size_t hot_before = priority.in_memory().bytes;
      if (takes_full_chunks && hot_before < chunk_bytes) break;
      std::vector<QueuedMessage> batch = priority.take_coldest(chunk_bytes, front_bytes);
      if (batch.empty()) break;
      taken += hot_before - priority.in_memory().bytes;
      ChunkWriter writer(ref_.id, storage().chunks(), writes);
      priority.insert_cold(writer.page_out(at, std::move(batch), dead_.get(), now));
      memory_bytes_ -= hot_before - priority.in_memory().bytes;
    }
    if (priority.available()) head_bytes += priority.head().message->footprint_bytes();
    // Requeued messages go last, because they are delivered before the rest of their priority.
    if (taken < bytes_max) taken += page_out_requeued(at, bytes_max - taken, chunk_bytes, now, writes);
  }
  // Without consumers, long first messages need not wait until memory is scarce.
  if (taken == 0 && !consumed_ && head_bytes > chunk_bytes) return evict(bytes_max, chunk_bytes, now, writes);
  return taken;
}

bool FifoMessages::is_demanded(Priority priority) const {
  return demand_ == Demand::all_levels ||
         (demand_ == Demand::next_message && !ready_.empty() && priority == ready_.next_priority());
}

// An eviction may take two calls: the first one writes the messages, and the second one drops them, because a level
// cannot begin with a range that is still being written.
std::size_t FifoMessages::evict(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                std::vector<ChunkWrite>& writes) {
  const ChunkIndex& chunks = storage().chunks();
  const bool has_dead = dead_ != nullptr && !dead_->counts_as_unacked();
  std::size_t taken = has_dead ? page_out_dead(bytes_max, 0, chunk_bytes, now, writes) : 0;
  Position first_unwritten = ~Position{0};
  Position last_unwritten = 0;
  for (std::size_t number = 0; number < ready_.level_count(); ++number) {
    const auto at = static_cast<Priority>(number);
    const PriorityLevel& priority = ready_.priority(at);
    const bool knows_deadline = priority.available() || priority.is_evicted();
    if (priority.in_memory().messages == 0 || !knows_deadline || is_demanded(at)) continue;
    if (priority.next_deadline() <= now.instant_ms) continue;
    bool is_stored = true;
    priority.for_each_hot([&](const QueuedMessage& queued) {
      const std::optional<Position> chunk = chunks.find_holding(at, queued.position);
      is_stored &= chunk && chunks.is_stored(at, *chunk);
      if (chunk) return;
      first_unwritten = std::min<Position>(first_unwritten, queued.position);
      last_unwritten = std::max<Position>(last_unwritten, queued.position);
    });
    if (is_stored) taken += evict_stored(at, now, writes);
  }
  if (last_unwritten == 0) return taken;
  const std::size_t before = writes.size();
  (void)flush_to_chunks(first_unwritten, last_unwritten, bytes_max, chunk_bytes, now, writes);
  for (std::size_t i = before; i < writes.size(); ++i) taken += footprint_bytes(writes[i]);
  return taken;
}

std::size_t FifoMessages::evict_stored(Priority at, const Now& now, std::vector<ChunkWrite>& writes) {
  PriorityLevel& priority = ready_.priority(at);
  const std::size_t before = priority.in_memory().bytes;
  ChunkWriter writer(ref_.id, storage().chunks(), writes);
  priority.insert_cold(writer.page_out(at, priority.begin_eviction(), dead_.get(), now));
  if (RequeuedMessages* requeued = priority.requeued())
    requeued->page_out(0, next_position_, [&](const QueuedMessage& queued) {
      if (queued.redelivered != 0) storage().on_delivered(at, queued.position, needs_wal(*queued.message));
      return true;
    });
  // These ranges were read ahead.
  for (std::size_t i = 0; i < priority.cold().size() && priority.in_memory().messages != 0; ++i)
    if (const ColdRange& range = priority.cold()[i]; range.chunk != 0 && !range.messages.empty())
      priority.on_chunk_written(range.chunk);
  const std::size_t taken = before - priority.in_memory().bytes;
  memory_bytes_ -= taken;
  return taken;
}

bool FifoMessages::may_hide_expired() const {
  for (std::size_t number = 0; number < ready_.level_count(); ++number)
    if (const PriorityLevel& priority = ready_.priority(static_cast<Priority>(number));
        priority.hides_deadline() && !priority.is_evicted())
      return true;
  return false;
}

void FifoMessages::end_evictions() {
  for (std::size_t number = 0; number < ready_.level_count(); ++number)
    ready_.priority(static_cast<Priority>(number)).end_eviction();
}

bool FifoMessages::flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                                   const Now& now, std::vector<ChunkWrite>& writes) {
  std::vector<std::vector<StoredMessage>> by_priority(ready_.level_count());
  const auto take = [&](const QueuedMessage& queued) {
    const Priority priority = priority_of(queued);
    if (queued.position < first || queued.position > last || storage().chunks().find_holding(priority, queued.position))
      return;
    by_priority[priority].push_back(to_stored_message(queued, now));
  };
  for (std::size_t priority = 0; priority < ready_.level_count(); ++priority)
    ready_.priority(static_cast<Priority>(priority)).for_each_hot(take, first, last);
  for_each_unacked(take, first, last);
  if (storage_ == nullptr) return true;  // no message was taken
  return ChunkWriter(ref_.id, storage_->chunks(), writes).write(by_priority, bytes_max, chunk_bytes);
}

void FifoMessages::on_chunk_written(Priority priority, Position chunk) {
  if (storage_ == nullptr) return;
  storage_->chunks().mark_stored(priority, chunk);
  const std::size_t hot_before = ready_.priority(priority).in_memory().bytes;
  ready_.priority(priority).on_chunk_written(chunk);
  memory_bytes_ -= hot_before - ready_.priority(priority).in_memory().bytes;
  drop_stored(priority, chunk);
  if (dead_ != nullptr) dead_->bodies().on_chunk_written(priority, chunk);
}

bool FifoMessages::request_chunks(const ReadAhead& ahead, std::vector<ChunkRequest>& loads) {
  if (storage_ == nullptr) return false;
  if (dead_ != nullptr && ahead.for_dead) dead_->request_chunks(ahead.bytes, ref_, loads);
  bool left_out = dead_ != nullptr && dead_->needs_chunks();
  // Expired messages that were read now would only be paged out again.
  if (dead_ != nullptr && dead_->is_behind() && !ahead.wanted && demand_ == Demand::none) return left_out;
  for (std::size_t number = ready_.level_count(); number-- > 0;) {
    const auto at = static_cast<Priority>(number);
    PriorityLevel& priority = ready_.priority(at);
    if (is_demanded(at)) priority.end_eviction();
    if (priority.is_evicted()) continue;
    if (!priority.has_cold() || !(ahead.wanted || ahead.limited || priority.hides_deadline())) continue;
    left_out |= !ahead.wanted && !ahead.for_dead;
    if (!ahead.wanted && !ahead.for_dead) continue;
    const auto chunk_of = [&](Position position) { return storage_->chunks().find_holding(at, position).value_or(0); };
    priority.read_ahead(requeued_front_bytes(), ahead.wanted ? ahead.bytes : 1, chunk_of, [&](Position chunk) {
      loads.push_back({ref_, at, chunk});
    });
    // Lower priorities wait until this one is loaded. Only limits may need their messages earlier.
    if (ahead.wanted && !ahead.limited) return left_out;
  }
  return left_out;
}

std::uint32_t FifoMessages::on_chunk_loaded(Priority priority, Position chunk,
                                            const std::vector<StoredMessage>& messages, const Now& now) {
  if (storage_ == nullptr) return 0;
  const std::vector<Position> lost_dead =
      dead_ == nullptr ? std::vector<Position>() : dead_->bodies().on_chunk_loaded(priority, chunk, messages);
  for (const Position position : lost_dead) remove_paged(priority, position);
  std::vector<QueuedMessage> loaded;
  loaded.reserve(messages.size());
  for (const StoredMessage& one : messages) {
    if (storage_->chunks().find_holding(priority, one.position) != chunk) continue;
    loaded.push_back({one.message, one.position, one.redelivered || storage_->was_delivered(priority, one.position),
                      to_instant(one.deadline, now)});
  }
  const std::size_t hot_before = ready_.in_memory().bytes;
  const PriorityLevel::MissingMessages lost =
      ready_.on_chunk_loaded(priority, chunk, storage_->chunks().last_of(priority, chunk), std::move(loaded));
  memory_bytes_ += ready_.in_memory().bytes - hot_before;
  for (const auto& [first, last] : lost.ranges) remove_missing(priority, first, last, messages);
  return lost.messages + static_cast<std::uint32_t>(lost_dead.size());
}

void FifoMessages::remove_missing(Priority priority, Position first, Position last,
                                  const std::vector<StoredMessage>& loaded_messages) {
  for (Position position = first; position <= last; ++position) {
    const bool is_here = std::ranges::binary_search(loaded_messages, position, {}, &StoredMessage::position);
    if (!is_here && storage_->chunks().find_holding(priority, position))
      storage_->on_removed(priority, position, durable_);
  }
}

}  // namespace warren::broker
