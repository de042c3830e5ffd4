// Types with which operators read and remove ready messages out of their order.
#pragma once

#include <cstdint>

#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queued_message.hpp"

namespace warren::broker {

// Gets the ready messages of one level, ascending. Both functions return whether the visit continues.
class ReadyVisitor {
 public:
  virtual bool on_message(const QueuedMessage& queued) = 0;
  // The messages that a stored chunk still has in this range are paged out.
  virtual bool on_paged(Position chunk, PositionRange range) = 0;

 protected:
  ~ReadyVisitor() = default;
};

// A message to remove. The queue does not know the size of a single paged-out message.
struct Removal {
  Position position = 0;
  std::uint32_t body_bytes = 0;
};

}  // namespace warren::broker
