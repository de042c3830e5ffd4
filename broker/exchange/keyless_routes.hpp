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

// These messages have no order, so any partition may take one. A partition of the publisher's own shard is cheapest,
// because the message then crosses no link. But if it always stayed there, one publisher would feed only some of the
// consumers.
//
// So a local partition gets only as many messages as its consumer will finish in a moment. All further ones go to all
// partitions in turn. A slow consumer never gets more than its turns.
class KeylessRoutes {
 public:
  // Returns Partition::spare_capacity(); zero for a partition that is not on this shard.
  using SpareCapacity = std::function<std::size_t(QueueId partition)>;

  // Without `spare_capacity`, all messages take turns. Requires: the catalog outlives this.
  KeylessRoutes(const Catalog& catalog, SpareCapacity spare_capacity)
      : catalog_(catalog), spare_capacity_(std::move(spare_capacity)) {}

  // Must be called at the start of a step of the shard. The partitions get the messages of a step only at its end, so
  // each is asked for its capacity once per step.
  void begin_step() { ++step_; }
  // Requires: `queue` is the first partition of a partitioned queue.
  const QueueDefinition& choose(const QueueDefinition& queue);

 private:
  // The state for one queue. Queues share these by their ids.
  struct Route {
    std::uint32_t turn_messages = 0;  // that have taken turns so far
    std::uint64_t step = 0;           // in which the next three fields are valid
    QueueId queue;                    // the first that has used this route in that step; other ones take turns
    std::size_t asked = 0;            // partitions
    std::size_t capacity = 0;         // that is left of the partition that was asked last
    std::size_t partition = 0;        // the number of that one; the next step continues after it
  };

  // Returns whether `route.partition` takes one more message.
  bool take_local(Route& route, const QueueDefinition& queue);

  const Catalog& catalog_;
  SpareCapacity spare_capacity_;
  std::uint64_t step_ = 1;
  std::array<Route, 64> routes_{};
};

}  // namespace warren::broker
