#include "broker/queue/fifo/cold_ranges.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace warren::broker {
namespace {

ColdRange range_of_chunk(Position first, const ChunkIndex::Chunk& chunk) {
  ColdRange run;
  run.chunk = run.first = first;
  run.last = chunk.last;
  run.has_deadlines = chunk.earliest_deadline != kNever;
  if (!chunk.stored) {
    // The messages are in memory until the store has written the chunk. The caller adds them.
    run.state = ColdRange::State::in_memory;
    return run;
  }
  run.count = chunk.live;
  // An estimate until the chunk is read.
  run.body_bytes = chunk.messages == 0 ? 0 : chunk.body_bytes * chunk.live / chunk.messages;
  return run;
}

// Messages in no chunk that lie between cold ranges become ranges too, so that the order holds.
void restore_level(Priority priority, std::vector<QueuedMessage> hot, std::vector<ColdRange> cold,
                   ReadyMessages& ready) {
  std::vector<ColdRange> runs;
  auto next = hot.begin();
  const auto hot_before = [&](Position border) {
    ColdRange run;
    run.state = ColdRange::State::in_memory;
    for (; next != hot.end() && next->position < border; ++next) {
      if (runs.empty()) {
        ready.push(std::move(*next));
        continue;
      }
      if (run.count++ == 0) run.first = next->position;
      run.last = next->position;
      run.body_bytes += next->message->body_bytes();
      run.messages.push_back(std::move(*next));
    }
    if (run.count != 0) runs.push_back(std::move(run));
  };
  for (ColdRange& run : cold) {
    hot_before(run.first);
    if (run.count != 0) runs.push_back(std::move(run));
  }
  std::vector<QueuedMessage> tail(std::make_move_iterator(next), std::make_move_iterator(hot.end()));
  ready.restore_cold(priority, std::move(runs));
  for (QueuedMessage& queued : tail) ready.push(std::move(queued));
}

}  // namespace

std::vector<ColdRange> ChunkWriter::page_out(Priority priority, std::vector<QueuedMessage> batch,
                                             const DeadMessages* dead, const Now& now) {
  std::vector<ColdRange> runs;
  for (std::size_t at = 0; at < batch.size(); at += runs.back().count)
    runs.push_back(make_range(priority, batch, at, dead, now));
  return runs;
}

ColdRange ChunkWriter::make_range(Priority priority, std::vector<QueuedMessage>& batch, std::size_t at,
                                  const DeadMessages* dead, const Now& now) {
  ColdRange run;
  run.first = batch[at].position;
  const std::optional<Position> chunk = chunks_.find_holding(priority, run.first);
  Position border = chunks_.next_first(priority, run.first).value_or(kChunkSpanMax + run.first);
  if (dead != nullptr && !chunk)
    border =
        std::min(border, dead->bodies().first_in_memory(priority, run.first, batch.back().position).value_or(border));
  std::size_t end = at;
  for (; end < batch.size(); ++end) {
    const QueuedMessage& queued = batch[end];
    if (chunks_.find_holding(priority, queued.position) != chunk) break;
    if (!chunk && (queued.position >= border || queued.position - run.first >= kChunkSpanMax)) break;
    // The chunk may have dead messages between these ready ones.
    const bool has_gap = chunk && dead != nullptr && end != at && queued.position != run.last + 1;
    if (has_gap && chunks_.live_count(priority, *chunk, run.last + 1, queued.position - 1) != 0) break;
    run.last = queued.position;
    run.body_bytes += queued.message->body_bytes();
    run.has_deadlines |= queued.deadline != kNever;
  }
  run.count = static_cast<std::uint32_t>(end - at);
  run.chunk = chunk.value_or(run.first);
  if (chunk && chunks_.is_stored(priority, *chunk)) return run;
  run.state = ColdRange::State::in_memory;
  if (!chunk) {
    ChunkWrite write{{queue_, priority, run.first}, {}};
    write.messages.reserve(run.count);
    for (std::size_t i = at; i < end; ++i) write.messages.push_back(to_stored_message(batch[i], now));
    chunks_.put(write);
    writes_.push_back(std::move(write));
  }
  run.messages.assign(std::make_move_iterator(batch.begin() + static_cast<std::ptrdiff_t>(at)),
                      std::make_move_iterator(batch.begin() + static_cast<std::ptrdiff_t>(end)));
  return run;
}

bool ChunkWriter::write(std::vector<std::vector<StoredMessage>>& by_priority, std::size_t bytes_max,
                        std::size_t chunk_bytes) {
  std::size_t bytes = 0;
  for (std::size_t number = 0; number < by_priority.size(); ++number) {
    std::ranges::sort(by_priority[number], {}, &StoredMessage::position);
    for (std::size_t at = 0; at < by_priority[number].size();) {
      if (bytes >= bytes_max) return false;
      const ChunkKey priority{queue_, static_cast<Priority>(number), 0};
      at += write_chunk(chunks_, priority, by_priority[number], at, chunk_bytes, writes_);
      bytes += footprint_bytes(writes_.back());
    }
  }
  return true;
}

void load_ready(std::vector<QueuedMessage> messages, const QueueStorage* storage, ReadyMessages& ready) {
  std::vector<std::vector<QueuedMessage>> hot(ready.level_count());
  std::vector<std::vector<ColdRange>> runs(ready.level_count());
  if (storage != nullptr)
    storage->chunks().for_each([&](Priority priority, Position first, const ChunkIndex::Chunk& chunk) {
      runs[priority].push_back(range_of_chunk(first, chunk));
    });
  for (QueuedMessage& queued : messages) {
    const Priority priority = ready.priority_of(*queued.message);
    queued.redelivered |= storage != nullptr && storage->was_delivered(priority, queued.position) ? 1 : 0;
    const auto chunk = storage == nullptr ? std::nullopt : storage->chunks().find_holding(priority, queued.position);
    if (!chunk) {
      hot[priority].push_back(std::move(queued));
      continue;
    }
    ColdRange& run = *std::ranges::lower_bound(runs[priority], *chunk, {}, &ColdRange::chunk);
    ++run.count;
    run.body_bytes += queued.message->body_bytes();
    run.messages.push_back(std::move(queued));
  }
  for (std::size_t priority = 0; priority < runs.size(); ++priority)
    restore_level(static_cast<Priority>(priority), std::move(hot[priority]), std::move(runs[priority]), ready);
}

}  // namespace warren::broker
