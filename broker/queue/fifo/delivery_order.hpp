// Detects whether a message that comes back to the queue undelivered is *late*, which means that a client may already
// have received a later message. The queue flags a late message as redelivered.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Tracks the highest delivered position of each priority, to detect that a message which comes back undelivered was
// overtaken by a later one. False positives are possible, except for messages that come back in descending order
// without deliveries in between.
class DeliveryOrder {
 public:
  void on_delivered(Priority priority, Position position) {
    Position& last = last_position(priority);
    last = std::max(last, position);
  }

  // Reverts a delivery that did not reach the client. Returns whether a client may have received a later message.
  bool undo_delivery(Priority priority, Position position) {
    Position& last = last_position(priority);
    if (position < last) return true;
    last = position - 1;
    return false;
  }

 private:
  Position& last_position(Priority priority) {
    if (priority == 0) return last_;
    if (!last_by_priority_) last_by_priority_ = std::make_unique<std::vector<Position>>();
    if (last_by_priority_->size() < priority) last_by_priority_->resize(priority);
    return (*last_by_priority_)[priority - 1];
  }

  // The highest position that a client may have received in priority 0, the only priority of most queues.
  Position last_ = 0;
  // The highest position that a client may have received in each priority from 1 on. Null without priorities.
  std::unique_ptr<std::vector<Position>> last_by_priority_;
};

}  // namespace warren::broker
