// The positions of the dead messages that will be dead-lettered next, sorted, for reading them together.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/queue/dead/dead_list.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Remembers which dead messages will be dead-lettered next. If a consumer rejected messages out of order, consecutive
// dead messages lie in different chunks. Each chunk read then also keeps the upcoming messages in that chunk, so that
// the chunk is not read again for each of them.
class UpcomingDead {
 public:
  static bool is_scattered(const DeadList& list);
  // Marks the next messages of `list` as upcoming if is_scattered(list), unless its first message is already marked.
  // `message_bytes`: the mean memory size of a message. Requires: the list is not empty.
  void look_ahead(const DeadList& list, std::size_t message_bytes);
  // Called when a chunk that spans first..last has been read. Returns its positions that will be dead-lettered soon.
  std::vector<Position> on_chunk_read(Position first, Position last);
  // Forgets a position. Call it when the message is no longer dead.
  void erase(Position position);

 private:
  struct Entry {
    Position position = 0;
    bool is_erased = false;
  };

  std::vector<Entry>::iterator lower_bound(Position position);
  Entry* find(Position position);

  std::vector<Entry> entries_;  // the upcoming dead messages, sorted by position
  std::size_t erased_ = 0;
  std::size_t reads_owed_ = 0;  // chunk reads left before look_ahead() may replace the entries
};

}  // namespace warren::broker
