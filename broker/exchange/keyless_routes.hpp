// Chooses the partition for a message without a key (decision 61).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::broker {

// Messages without a key are unordered, so any partition may take one. A partition of the publisher's own shard is
// cheapest, because the message then crosses no link. But if it always stayed there, one publisher would feed only some
// of the consumers.
//
// So a local partition gets only as many messages as its consumer will finish in a moment. All further ones go to all
// partitions round-robin. A slow consumer never gets more than its round-robin share.
class KeylessRoutes {
 public:
  // Returns Partition::spare_capacity(); zero for a partition that is not on this shard.
  using SpareCapacity = std::function<std::size_t(QueueId partition)>;

  // Without `spare_capacity`, all messages are distributed round-robin. Requires: the catalog outlives this.
  KeylessRoutes(const Catalog& catalog, SpareCapacity spare_capacity)
      : catalog_(catalog), spare_capacity_(std::move(spare_capacity)) {}

  // Must be called at the start of a step of the shard. The partitions get the messages of a step only at its end, so
  // each is asked for its capacity once per step.
  void begin_step() { ++step_; }
  // Returns the partition for the next message. Requires: `queue` is the first partition of a partitioned queue.
  const QueueDefinition& choose(const QueueDefinition& queue);

 private:
  // The routing state of a queue. Several queues may share one entry, depending on their ids.
  struct Route {
    std::uint32_t turn_messages = 0;  // messages distributed round-robin so far
    std::uint64_t step = 0;           // the step for which the next three fields are valid
    QueueId queue;                    // the first queue to use this entry in that step; others use round-robin
    std::size_t asked = 0;            // number of partitions asked for their capacity
    std::size_t capacity = 0;         // remaining capacity of the partition asked last
    std::size_t partition = 0;        // the partition asked last; the next step continues after it
  };

  // Returns whether `route.partition` takes one more message.
  bool take_local(Route& route, const QueueDefinition& queue);

  const Catalog& catalog_;
  SpareCapacity spare_capacity_;
  std::uint64_t step_ = 1;
  std::array<Route, 64> routes_{};
};

}  // namespace warren::broker
