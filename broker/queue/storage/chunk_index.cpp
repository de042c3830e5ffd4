#include "broker/queue/storage/chunk_index.hpp"

#include "base/check.hpp"

namespace warren::broker {

void ChunkIndex::put(const ChunkWrite& write) {
  Chunk chunk;
  const Position first = write.key.first;
  chunk.last = write.messages.back().position;
  chunk.messages = chunk.live = static_cast<std::uint32_t>(write.messages.size());
  const Position span = chunk.last - first;
  Position expected = first;
  for (const StoredMessage& stored : write.messages) {
    for (; expected < stored.position; ++expected) chunk.removed.set(expected - first, span);
    ++expected;
    chunk.body_bytes += stored.message->body_bytes();
    chunk.earliest_deadline = std::min(chunk.earliest_deadline, stored.deadline);
    if (!stored.message->traits().persistent) chunk.transient.set(stored.position - first, span);
  }
  // A removed chunk that began here is not erased from the store yet. The new one overwrites it and must not be erased.
  std::erase(erased_, ChunkStart{write.key.priority, first});
  const bool added = chunks_.emplace(ChunkStart{write.key.priority, first}, std::move(chunk)).second;
  WARREN_CHECK(added, "a chunk is written once");
}

void ChunkIndex::put(const ChunkMeta& meta) {
  Chunk chunk;
  chunk.last = meta.last;
  chunk.messages = meta.messages;
  chunk.body_bytes = meta.body_bytes;
  chunk.earliest_deadline = meta.earliest_deadline;
  chunk.stored = true;
  chunk.dirty = meta.changed;
  chunk.removed.assign(meta.removed);
  for (Position position = meta.key.first; position <= meta.last; ++position)
    chunk.live += !chunk.removed.test(position - meta.key.first);
  const ChunkStart start{meta.key.priority, meta.key.first};
  if (chunk.live == 0)
    erased_.push_back(start);
  else
    chunks_.emplace(start, std::move(chunk));
}

void ChunkIndex::mark_stored(Priority priority, Position first) {
  const auto found = chunks_.find(ChunkStart{priority, first});
  if (found != chunks_.end()) found->second.stored = true;
}

bool ChunkIndex::is_stored(Priority priority, Position first) const {
  const auto found = chunks_.find(ChunkStart{priority, first});
  return found != chunks_.end() && found->second.stored;
}

ChunkIndex::Chunks::iterator ChunkIndex::find(Priority priority, Position position) {
  if (last_used_) {
    const auto& [start, chunk] = **last_used_;
    if (start.first == priority && position >= start.second && position <= chunk.last) return *last_used_;
  }
  auto after = chunks_.upper_bound(ChunkStart{priority, position});
  if (after == chunks_.begin()) return chunks_.end();
  const auto found = std::prev(after);
  if (found->first.first != priority || position > found->second.last) return chunks_.end();
  last_used_ = found;
  return found;
}

std::optional<Position> ChunkIndex::find_holding(Priority priority, Position position) const {
  const auto found = const_cast<ChunkIndex*>(this)->find(priority, position);
  if (found == chunks_.end() || found->second.removed.test(position - found->first.second)) return std::nullopt;
  return found->first.second;
}

std::optional<Position> ChunkIndex::find_spanning(Priority priority, Position position) const {
  const auto found = const_cast<ChunkIndex*>(this)->find(priority, position);
  return found == chunks_.end() ? std::nullopt : std::optional(found->first.second);
}

Position ChunkIndex::last_of(Priority priority, Position first) const {
  const auto found = chunks_.find(ChunkStart{priority, first});
  return found == chunks_.end() ? 0 : found->second.last;
}

std::uint32_t ChunkIndex::live_count(Priority priority, Position first) const {
  const auto found = chunks_.find(ChunkStart{priority, first});
  return found == chunks_.end() ? 0 : found->second.live;
}

std::uint32_t ChunkIndex::live_count(Priority priority, Position first, Position from, Position to) const {
  const auto found = chunks_.find(ChunkStart{priority, first});
  if (found == chunks_.end()) return 0;
  std::uint32_t live = 0;
  for (Position position = from; position <= to; ++position) live += !found->second.removed.test(position - first);
  return live;
}

Position ChunkIndex::first_live(Priority priority, Position from) const {
  const auto found = const_cast<ChunkIndex*>(this)->find(priority, from);
  for (Position position = from; found != chunks_.end() && position <= found->second.last; ++position)
    if (!found->second.removed.test(position - found->first.second)) return position;
  return from;
}

std::optional<Position> ChunkIndex::next_first(Priority priority, Position position) const {
  const auto after = chunks_.upper_bound(ChunkStart{priority, position});
  if (after == chunks_.end() || after->first.first != priority) return std::nullopt;
  return after->first.second;
}

void ChunkIndex::mark_removed(Priority priority, Position position) {
  const auto found = find(priority, position);
  if (found != chunks_.end()) remove_from(found, position);
}

bool ChunkIndex::remove_from(Chunks::iterator at, Position position) {
  Chunk& chunk = at->second;
  const Position first = at->first.second;
  if (chunk.removed.test(position - first)) return true;
  if (--chunk.live == 0) {
    erased_.push_back(at->first);
    if (last_used_ == at) last_used_.reset();
    chunks_.erase(at);
    return false;
  }
  chunk.removed.set(position - first, chunk.last - first);
  chunk.dirty = true;
  return true;
}

void ChunkIndex::clear() {
  for (const auto& [start, chunk] : chunks_) erased_.push_back(start);
  chunks_.clear();
  last_used_.reset();
}

ChunkMeta ChunkIndex::meta(const ChunkKey& key) const {
  const auto found = chunks_.find(ChunkStart{key.priority, key.first});
  WARREN_CHECK(found != chunks_.end(), "chunk metadata is requested only for an existing chunk");
  const Chunk& chunk = found->second;
  ChunkMeta meta{key, chunk.last, chunk.messages, chunk.body_bytes, chunk.earliest_deadline, chunk.removed.words()};
  const std::vector<std::uint64_t>& volatiles = chunk.transient.words();
  meta.removed.resize(std::max(meta.removed.size(), volatiles.size()));
  for (std::size_t i = 0; i < volatiles.size(); ++i) meta.removed[i] |= volatiles[i];
  return meta;
}

void ChunkIndex::take_changed_meta(QueueId queue, std::vector<ChunkMeta>& metas) {
  for (auto& [start, chunk] : chunks_) {
    if (!chunk.dirty) continue;
    chunk.dirty = false;
    metas.push_back(meta({queue, start.first, start.second}));
  }
}

void ChunkIndex::take_erased(QueueId queue, std::vector<ChunkKey>& keys) {
  for (const ChunkStart& start : erased_) keys.push_back({queue, start.first, start.second});
  erased_ = std::vector<ChunkStart>();
}

}  // namespace warren::broker
