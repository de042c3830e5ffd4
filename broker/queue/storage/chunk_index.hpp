// The chunks of one queue, and which of their messages were removed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// A bitmap with one bit for each position in a chunk. It allocates no memory until a bit is set.
class PositionBitmap {
 public:
  bool test(Position offset) const {
    return offset / 64 < words_.size() && (words_[offset / 64] >> (offset % 64) & 1) != 0;
  }
  void set(Position offset, Position span) {
    if (words_.empty()) words_.resize(span / 64 + 1);
    words_[offset / 64] |= std::uint64_t{1} << (offset % 64);
  }
  const std::vector<std::uint64_t>& words() const { return words_; }
  void assign(std::vector<std::uint64_t> words) { words_ = std::move(words); }

 private:
  std::vector<std::uint64_t> words_;
};

// Tracks the chunks (stored runs of paged-out messages) of one queue. A chunk enters the index when its write is
// requested. When its last message is removed, it leaves the index, and its key is queued for erasure from the store.
class ChunkIndex {
 public:
  struct Chunk {
    Position last = 0;
    std::uint32_t messages = 0;
    std::uint32_t live = 0;
    std::uint64_t body_bytes = 0;
    WallMs earliest_deadline = kNever;  // a lower bound on the deadlines of the remaining messages
    bool stored = false;                // whether the store has finished writing the chunk
    bool dirty = false;                 // whether `removed` has changes that are not in the store yet
    PositionBitmap removed;             // messages that left the queue, and positions without a message
    PositionBitmap transient;           // messages that must not survive a restart
  };

  bool empty() const { return chunks_.empty(); }
  std::size_t size() const { return chunks_.size(); }

  // Adds a chunk whose write is being requested. Requires: it overlaps no other chunk of its priority.
  void put(const ChunkWrite& write);
  // Adds a recovered chunk, or erases it if all its messages are removed.
  void put(const ChunkMeta& meta);

  // Records that the store has written the chunk. Does nothing if the chunk was erased in the meantime.
  void mark_stored(Priority priority, Position first);
  bool is_stored(Priority priority, Position first) const;

  // Returns the first position of the chunk that contains this message, or nullopt if no chunk does or it was removed.
  std::optional<Position> find_holding(Priority priority, Position position) const;
  // Returns the first position of the chunk whose bounds include this position, even if the message is not in it.
  std::optional<Position> find_spanning(Priority priority, Position position) const;
  // Returns the last position of a chunk, or 0 if the chunk does not exist.
  Position last_of(Priority priority, Position first) const;
  // Returns the number of messages left in a chunk, or 0 if the chunk does not exist.
  std::uint32_t live_count(Priority priority, Position first) const;
  // Returns the number of messages left at positions from..to in a chunk. Requires: the chunk spans these positions.
  std::uint32_t live_count(Priority priority, Position first, Position from, Position to) const;
  // Returns the position of the first remaining message at or after `from`, within the chunk that spans `from`. Returns
  // `from` if there is no such message.
  Position first_live(Priority priority, Position from) const;
  // Returns the first position of the next chunk of this priority that begins above this position.
  std::optional<Position> next_first(Priority priority, Position position) const;

  // Marks a message as removed from its chunk. Does nothing if no chunk contains the message.
  void mark_removed(Priority priority, Position position);
  // Removes all messages at first..last from their chunks and calls on_removed(position) for each.
  template <class OnRemoved>
  void remove_range(Priority priority, Position first, Position last, OnRemoved&& on_removed);
  // Records that no message remaining in the chunk has a deadline before `deadline`. Requires: the chunk is in the
  // index.
  void set_earliest_deadline(Priority priority, Position first, WallMs deadline) {
    find(priority, first)->second.earliest_deadline = deadline;
  }
  // Erases all chunks.
  void clear();
  // Moves the chunks for which wanted(first position) is true to `other`. Requires: no chunk in `other` overlaps them.
  template <class Wanted>
  void move_to(ChunkIndex& other, const Wanted& wanted) {
    last_used_.reset();
    for (auto at = chunks_.begin(); at != chunks_.end();)
      if (const auto here = at++; wanted(here->first.second)) other.chunks_.insert(chunks_.extract(here));
  }

  // Returns the metadata that the store keeps for a chunk. Requires: the chunk is in the index.
  ChunkMeta meta(const ChunkKey& key) const;
  // Appends the metadata of each chunk whose message removals have not been written to the store yet.
  void take_changed_meta(QueueId queue, std::vector<ChunkMeta>& metas);
  // has_erased() tells whether any chunks have left the index since the last take_erased(), which appends their keys to
  // `keys` so that the store can erase them.
  bool has_erased() const { return !erased_.empty(); }
  void take_erased(QueueId queue, std::vector<ChunkKey>& keys);

  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [start, chunk] : chunks_) visit(start.first, start.second, chunk);
  }
  // Returns the first chunk at or after `start` for which wanted(priority, first position, chunk) is true.
  template <class Wanted>
  std::optional<std::pair<Priority, Position>> find_from(std::pair<Priority, Position> start, Wanted&& wanted) const {
    for (auto at = chunks_.lower_bound(start); at != chunks_.end(); ++at)
      if (wanted(at->first.first, at->first.second, at->second)) return at->first;
    return std::nullopt;
  }
  std::size_t heap_bytes() const { return chunks_.size() * (sizeof(Chunk) + 64); }

 private:
  using ChunkStart = std::pair<Priority, Position>;
  using Chunks = std::map<ChunkStart, Chunk>;

  Chunks::iterator find(Priority priority, Position position);
  // Removes a message from a chunk. Returns false if it was the last one: the chunk is then erased, and the iterator is
  // invalid.
  bool remove_from(Chunks::iterator chunk, Position position);

  Chunks chunks_;
  std::optional<Chunks::iterator> last_used_;
  std::vector<ChunkStart> erased_;
};

template <class OnRemoved>
void ChunkIndex::remove_range(Priority priority, Position first, Position last, OnRemoved&& on_removed) {
  auto at = chunks_.upper_bound(ChunkStart{priority, first});
  if (at != chunks_.begin() && std::prev(at)->first.first == priority) --at;
  while (at != chunks_.end() && at->first.first == priority && at->first.second <= last) {
    const auto chunk = at++;
    const Position begin = chunk->first.second;
    const Position to = std::min(last, chunk->second.last);
    for (Position position = std::max(first, begin); position <= to; ++position) {
      if (chunk->second.removed.test(position - begin)) continue;
      on_removed(position);
      if (!remove_from(chunk, position)) break;
    }
  }
}

}  // namespace warren::broker
