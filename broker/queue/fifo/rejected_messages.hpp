// Rejected messages that cannot be dead-lettered until paged-out content has been read back from the store.
#pragma once

#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/storage/queued_message.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Rejected messages that wait for a read from the store before they are dead-lettered. Dead letters keep the order of
// rejection, so a message that is rejected while others wait must wait behind them, even if it is in memory.
struct RejectedMessages {
  struct Location {
    Level level = 0;
    Position position = 0;
  };
  Ring<Location> waiting;
  std::map<Position, QueuedMessage> in_memory;                // messages whose content need not be read
  std::optional<std::pair<Level, Position>> requested_chunk;  // the first waiting message's chunk, while being read

  // Drops the messages at first..last from memory if may_leave(const QueuedMessage&) is true. Returns the bytes freed.
  template <class MayLeave>
  std::size_t page_out(Position first, Position last, MayLeave&& may_leave) {
    std::size_t taken = 0;
    for (auto at = in_memory.lower_bound(first); at != in_memory.end() && at->first <= last;) {
      const bool leaves = may_leave(std::as_const(at->second));
      if (leaves) taken += at->second.message->footprint_bytes();
      at = leaves ? in_memory.erase(at) : std::next(at);
    }
    return taken;
  }
};

}  // namespace warren::broker
