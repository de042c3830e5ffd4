// Finds out whether a message that returns undelivered is late: whether a client may have received a later one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// Keeps only one position per priority, so it may report a message as late that is not. It is exact for messages that
// return in descending order without deliveries in between.
class DeliveryOrder {
 public:
  void on_delivered(Level level, Position position) {
    Position& last = last_position(level);
    last = std::max(last, position);
  }

  // Reverts a delivery that did not reach the client. Returns whether the message is late.
  bool undo_delivery(Level level, Position position) {
    Position& last = last_position(level);
    if (position < last) return true;
    last = position - 1;
    return false;
  }

 private:
  Position& last_position(Level level) {
    if (level == 0) return last_;
    if (!last_by_level_) last_by_level_ = std::make_unique<std::vector<Position>>();
    if (last_by_level_->size() < level) last_by_level_->resize(level);
    return (*last_by_level_)[level - 1];
  }

  // Upper bounds of the positions that clients may have received.
  Position last_ = 0;                                     // of level 0, the only one without priorities
  std::unique_ptr<std::vector<Position>> last_by_level_;  // of the levels from 1 on; null without priorities
};

}  // namespace warren::broker
