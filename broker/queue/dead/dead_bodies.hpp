// Pages the dead messages of a queue out and in.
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

// Holds the dead messages that are in memory, whatever their state. Any other one is in a chunk of its queue, or is
// *gone*: lost to damage, purged, or left behind by a deleted queue.
class DeadBodies {
 public:
  using ChunkStart = std::pair<Priority, Position>;

  // Creates an instance without a chunk index, which pages nothing out.
  DeadBodies() = default;
  // Requires: `chunks` outlives this, or detach() is called first.
  DeadBodies(const ChunkIndex& chunks, std::size_t levels) : chunks_(&chunks), levels_(levels) {}

  std::size_t count() const { return in_memory_.size(); }
  std::size_t bytes() const { return bytes_; }  // the sum of the footprints
  // Returns the message, or null if it is not in memory.
  const QueuedMessage* find(Position position) const;
  std::optional<ChunkStart> find_chunk(Position position) const;
  // Calls visit(const QueuedMessage&) for each message in memory at first..last.
  template <class Visit>
  void for_each(Visit&& visit, Position first = 0, Position last = ~Position{0}) const {
    for (auto at = in_memory_.lower_bound(first); at != in_memory_.end() && at->first <= last; ++at)
      visit(at->second.queued);
  }
  // Returns the first position of this priority in memory at first..last. A chunk of ready messages must end before it,
  // because chunks must not overlap.
  std::optional<Position> first_in_memory(Priority priority, Position first, Position last) const;

  void add(Priority priority, QueuedMessage queued);
  // Drops the message from memory, if it is there. Returns its priority, or nullopt if it was gone.
  std::optional<Priority> erase(Position position);
  // Drops the message with the highest position from memory. Requires: count() != 0.
  void erase_newest();
  // Forgets the chunks, so that the paged-out messages are gone.
  void detach();

  // ---- writing ----

  struct Surplus {
    std::size_t freed_bytes = 0;
    std::optional<PositionRange> unwritten;  // the caller writes these positions to chunks
  };
  // Chooses about `bytes_max` of the newest messages, and drops those that are stored already. Keeps `kept_bytes` of
  // messages from position `needed` on.
  Surplus page_out(std::size_t bytes_max, Position needed, std::size_t kept_bytes);
  void on_chunk_written(Priority priority, Position chunk);

  // ---- reading ----

  // Requests the chunks for the first `count` messages of the list, up to about `bytes_ahead`, unless they are being
  // read. `mean_body_bytes` is the actual or estimated mean body size in the list.
  void request(const DeadList& list, std::size_t count, std::size_t mean_body_bytes, std::size_t bytes_ahead,
               QueueRef queue, std::vector<ChunkRequest>& loads);
  // Takes the requested and the upcoming messages from a chunk. Returns the positions that the chunk lacks, because it
  // is corrupt; the caller removes them from the chunk index. Requires: `messages` is sorted by position.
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
