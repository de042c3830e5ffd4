// The positions of the dead messages that will be dead-lettered next, sorted, for reading them together.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/queue/dead/dead_list.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Dead messages leave in the order in which they died. If a consumer rejected them out of order, consecutive ones are
// in different chunks. Each read then also keeps the upcoming messages of its chunk, so that the chunk is not read once
// for each of them.
class UpcomingDead {
 public:
  static bool is_scattered(const DeadList& list);
  // Marks the next messages of a scattered list as upcoming, unless its first one already is. `message_bytes`: the mean
  // memory size of a message. Requires: the list is not empty.
  void look_ahead(const DeadList& list, std::size_t message_bytes);
  // Returns the upcoming positions at first..last, for a chunk that has been read.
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

  std::vector<Entry> entries_;  // by position
  std::size_t erased_ = 0;
  std::size_t reads_owed_ = 0;  // chunk reads left before look_ahead() may replace the entries
};

}  // namespace warren::broker
