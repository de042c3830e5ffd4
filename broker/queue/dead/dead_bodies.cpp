#include "broker/queue/dead/dead_bodies.hpp"

#include <algorithm>
#include <iterator>
#include <set>

namespace warren::broker {
namespace {

// The index knows only the bodies of a chunk, and its messages may consist of headers.
constexpr std::size_t kChunkBytesMin = 64 << 10;
// Bounds the work of one request.
constexpr std::size_t kLookupsMax = 4096;
// Only a small part of each chunk stays in memory, and a read of one chunk would release only a message or two.
constexpr std::size_t kScatteredBytesAhead = 1 << 20;

}  // namespace

const QueuedMessage* DeadBodies::find(Position position) const {
  // Messages mostly leave in the order of their positions.
  const auto first = in_memory_.begin();
  const auto found = first != in_memory_.end() && first->first == position ? first : in_memory_.find(position);
  return found == in_memory_.end() ? nullptr : &found->second.queued;
}

std::optional<DeadBodies::ChunkStart> DeadBodies::find_chunk(Position position) const {
  for (std::size_t number = 0; number < levels_; ++number) {
    const auto priority = static_cast<Priority>(number);
    if (const std::optional<Position> first = chunks_->find_holding(priority, position))
      return ChunkStart{priority, *first};
  }
  return std::nullopt;
}

std::optional<Position> DeadBodies::first_in_memory(Priority priority, Position first, Position last) const {
  for (auto at = in_memory_.lower_bound(first); at != in_memory_.end() && at->first <= last; ++at)
    if (at->second.priority == priority) return at->first;
  return std::nullopt;
}

void DeadBodies::add(Priority priority, QueuedMessage queued) {
  bytes_ += queued.message->footprint_bytes();
  const Position position = queued.position;
  in_memory_.emplace_hint(in_memory_.end(), position, Body{std::move(queued), priority});
}

DeadBodies::InMemory::iterator DeadBodies::erase(InMemory::iterator at) {
  bytes_ -= at->second.queued.message->footprint_bytes();
  return in_memory_.erase(at);
}

std::optional<Priority> DeadBodies::erase(Position position) {
  upcoming_.erase(position);
  if (const auto found = in_memory_.find(position); found != in_memory_.end()) {
    const Priority priority = found->second.priority;
    erase(found);
    return priority;
  }
  const std::optional<ChunkStart> chunk = find_chunk(position);
  return chunk ? std::optional(chunk->first) : std::nullopt;
}

void DeadBodies::erase_newest() { erase(std::prev(in_memory_.end())); }

void DeadBodies::detach() {
  chunks_ = nullptr;
  levels_ = 0;
  requested_.clear();
  upcoming_ = {};
}

// ---- writing ----

DeadBodies::Surplus DeadBodies::page_out(std::size_t bytes_max, Position needed, std::size_t kept_bytes) {
  Position kept_end = needed;
  std::size_t kept = 0;
  for (auto at = in_memory_.find(needed); at != in_memory_.end(); ++at) {
    kept += at->second.queued.message->footprint_bytes();
    if (kept > kept_bytes) break;
    kept_end = at->first + 1;
  }
  Surplus surplus;
  std::size_t unwritten_bytes = 0;
  for (auto at = in_memory_.end(); at != in_memory_.begin() && surplus.freed_bytes + unwritten_bytes < bytes_max;) {
    const auto& [position, body] = *--at;
    if (position >= needed && position < kept_end) continue;
    const std::size_t bytes = body.queued.message->footprint_bytes();
    const std::optional<Position> chunk = chunks_->find_holding(body.priority, position);
    if (!chunk) {
      surplus.unwritten = PositionRange{position, surplus.unwritten ? surplus.unwritten->last : position};
      unwritten_bytes += bytes;
    } else if (chunks_->is_stored(body.priority, *chunk)) {
      surplus.freed_bytes += bytes;
      at = erase(at);
    }
  }
  return surplus;
}

void DeadBodies::on_chunk_written(Priority priority, Position chunk) {
  const Position last = chunks_->last_of(priority, chunk);
  for (auto at = in_memory_.lower_bound(chunk); at != in_memory_.end() && at->first <= last;)
    at = chunks_->find_holding(priority, at->first) == chunk ? erase(at) : std::next(at);
}

// ---- reading ----

void DeadBodies::request(const DeadList& list, std::size_t count, std::size_t mean_body_bytes, std::size_t bytes_ahead,
                         QueueRef queue, std::vector<ChunkRequest>& loads) {
  if (list.empty()) return;
  upcoming_.look_ahead(list, mean_body_bytes + sizeof(Message) + sizeof(InMemory::value_type));
  if (UpcomingDead::is_scattered(list)) bytes_ahead = std::max(bytes_ahead, kScatteredBytesAhead);
  std::set<ChunkStart> counted;
  std::size_t bytes = 0;
  std::size_t lookups = 0;
  for (std::size_t index = 0; index < list.runs().size() && count != 0; ++index) {
    const DeadList::Run& run = list.runs()[index];
    const std::size_t length = std::min<std::size_t>(run.count, count);
    const Position last = run.first + length - 1;
    count -= length;
    for (Position position = run.first; position <= last; ++position) {
      if (++lookups > kLookupsMax) return;
      const std::optional<ChunkStart> chunk = in_memory_.contains(position) ? std::nullopt : find_chunk(position);
      if (!chunk) continue;
      const auto [priority, first] = *chunk;
      if (counted.insert(*chunk).second) {
        if (counted.size() > 1 && bytes >= bytes_ahead) return;
        bytes += std::max<std::size_t>(kChunkBytesMin, chunks_->meta({queue.id, priority, first}).body_bytes);
      }
      const auto [wanted, is_new] = requested_.try_emplace(*chunk);
      if (is_new) loads.push_back({queue, priority, first});
      // With one priority, the chunk contains all positions of the run that it spans.
      const Position end = levels_ == 1 ? std::min(last, chunks_->last_of(priority, first)) : position;
      if (is_new || wanted->second.size() < kLookupsMax) wanted->second.push_back({position, end});
      position = end;
    }
  }
}

std::vector<Position> DeadBodies::on_chunk_loaded(Priority priority, Position chunk,
                                                  const std::vector<StoredMessage>& messages) {
  std::vector<Position> lost;
  const auto wanted = requested_.extract({priority, chunk});
  if (wanted.empty()) return lost;
  if (!messages.empty())
    for (const Position position : upcoming_.on_chunk_read(chunk, messages.back().position))
      wanted.mapped().push_back({position, position});
  const PositionSet positions = PositionSet::from_ranges(std::move(wanted.mapped()));
  for (const PositionRange& range : positions.ranges())
    for (Position position = range.first; position <= range.last; ++position) {
      if (in_memory_.contains(position) || chunks_->find_holding(priority, position) != chunk) continue;
      const auto found = std::ranges::lower_bound(messages, position, {}, &StoredMessage::position);
      if (found == messages.end() || found->position != position)
        lost.push_back(position);
      else if (found->message)  // another read of the chunk may have left it out; see ChunkRequest::due_until
        add(priority, {found->message, position, found->redelivered});
    }
  return lost;
}

}  // namespace warren::broker
