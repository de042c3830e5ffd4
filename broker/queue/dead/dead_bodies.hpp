// Pages a queue's dead messages (those waiting to be dead-lettered) out to the store and back in.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/queue/dead/dead_list.hpp"
#include "broker/queue/dead/upcoming_dead.hpp"
#include "broker/queue/fifo/priority_level.hpp"
#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Holds a queue's dead messages (those being dead-lettered) while they are in memory. A dead message that is not here
// is either in a chunk, or *gone*: lost to corruption, purged, or left behind by a deleted queue.
class DeadBodies {
 public:
  using ChunkStart = std::pair<Priority, Position>;

  // Creates an instance without a chunk index, which pages nothing out.
  DeadBodies() = default;
  // Requires: `chunks` outlives this, or detach() is called first.
  DeadBodies(const ChunkIndex& chunks, std::size_t levels) : chunks_(&chunks), levels_(levels) {}

  std::size_t count() const { return in_memory_.size(); }
  std::size_t bytes() const { return bytes_; }  // total memory footprint of the messages in memory
  // Returns the message, or null if it is not in memory.
  const QueuedMessage* find(Position position) const;
  std::optional<ChunkStart> find_chunk(Position position) const;
  // Calls visit(const QueuedMessage&) for each message in memory at first..last.
  template <class Visit>
  void for_each(Visit&& visit, Position first = 0, Position last = ~Position{0}) const {
    for (auto at = in_memory_.lower_bound(first); at != in_memory_.end() && at->first <= last; ++at)
      visit(at->second.queued);
  }
  // Returns the lowest position in first..last of an in-memory dead message with this priority, if any. A new chunk of
  // ready messages must end before that position, because chunks must not overlap.
  std::optional<Position> first_in_memory(Priority priority, Position first, Position last) const;

  void add(Priority priority, QueuedMessage queued);
  // Drops the message from memory, if it is there. Returns its priority, or nullopt if it was neither in memory nor in
  // a chunk.
  std::optional<Priority> erase(Position position);
  // Drops the message with the highest position from memory. Requires: count() != 0.
  void erase_newest();
  // Drops the reference to the chunk index. The paged-out messages can then no longer be read.
  void detach();

  // ---- writing ----

  struct Surplus {
    std::size_t freed_bytes = 0;
    std::optional<PositionRange> unwritten;  // positions that the caller must write to chunks
  };
  // Selects about `bytes_max` of the newest messages. Frees those that are already in stored chunks, and returns the
  // range that still needs writing. The first `kept_bytes` of messages from position `needed` on stay in memory.
  Surplus page_out(std::size_t bytes_max, Position needed, std::size_t kept_bytes);
  void on_chunk_written(Priority priority, Position chunk);

  // ---- reading ----

  // Requests the chunks of the first `count` messages in `list`, up to about `bytes_ahead`, except chunks that are
  // already being read. `mean_body_bytes` is the actual or estimated mean body size in the list.
  void request(const DeadList& list, std::size_t count, std::size_t mean_body_bytes, std::size_t bytes_ahead,
               QueueRef queue, std::vector<ChunkRequest>& loads);
  // Loads from a chunk the dead messages that were requested or will be needed soon. Returns the positions that are
  // missing because the chunk is corrupt; the caller removes them from the chunk index. Requires: `messages` is sorted
  // by position.
  std::vector<Position> on_chunk_loaded(Priority priority, Position chunk, const std::vector<StoredMessage>& messages);

 private:
  struct Body {
    QueuedMessage queued;
    Priority priority = 0;
  };
  using InMemory = std::map<Position, Body>;

  InMemory::iterator erase(InMemory::iterator at);

  const ChunkIndex* chunks_ = nullptr;
  std::size_t levels_ = 0;
  InMemory in_memory_;
  std::size_t bytes_ = 0;
  std::map<ChunkStart, std::vector<PositionRange>> requested_;  // the wanted positions of the chunks being read
  UpcomingDead upcoming_;
};

}  // namespace warren::broker
