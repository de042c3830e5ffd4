// Types with which operators read and remove ready messages out of their order.
#pragma once

#include <cstdint>

#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queued_message.hpp"

namespace warren::broker {

// Visits the ready messages of one priority, in ascending order of position. on_message() and on_paged() return whether
// to continue.
class ReadyVisitor {
 public:
  virtual bool on_message(const QueuedMessage& queued) = 0;
  // Called for the paged-out messages in `range` that remain in the chunk that starts at position `chunk`.
  virtual bool on_paged(Position chunk, PositionRange range) = 0;

 protected:
  ~ReadyVisitor() = default;
};

// A message to remove. The caller supplies the body size, because the queue does not know the size of an individual
// paged-out message.
struct Removal {
  Position position = 0;
  std::uint32_t body_bytes = 0;
};

}  // namespace warren::broker
