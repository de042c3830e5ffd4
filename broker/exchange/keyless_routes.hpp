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

// Chooses a partition for each message without a key. Such messages are unordered, so any partition may take them. A
// partition on the publisher's shard is cheapest, but using only those would feed only some of the consumers.
//
// So a local partition gets only as many messages as its consumer will finish shortly, and the remaining messages go to
// all partitions round-robin. A slow consumer never gets more than its round-robin share.
class KeylessRoutes {
 public:
  // Returns how many more messages the partition's consumer will finish shortly (Partition::spare_capacity()), or zero
  // if the partition is not on this shard.
  using SpareCapacity = std::function<std::size_t(QueueId partition)>;

  // Without `spare_capacity`, all messages are distributed round-robin. Requires: the catalog outlives this.
  KeylessRoutes(const Catalog& catalog, SpareCapacity spare_capacity)
      : catalog_(catalog), spare_capacity_(std::move(spare_capacity)) {}

  // Starts a new step of the shard, and must be called at the start of each step. Partitions receive a step's messages
  // only at its end, so each partition is asked for its spare capacity once per step.
  void begin_step() { ++step_; }
  // Returns the partition for the next message. Requires: `queue` is the first partition of a partitioned queue.
  const QueueDefinition& choose(const QueueDefinition& queue);

 private:
  // The routing state of a queue. Several queues may share one entry, depending on their ids.
  struct Route {
    std::uint32_t turn_messages = 0;  // messages distributed round-robin so far
    std::uint64_t step = 0;           // the shard step for which `queue`, `asked` and `capacity` are valid
    QueueId queue;                    // the first queue to use this entry in `step`; other queues use round-robin
    std::size_t asked = 0;            // number of partitions asked for their capacity
    std::size_t capacity = 0;         // remaining capacity of the partition asked last
    std::size_t partition = 0;        // the partition last asked for its capacity; the next step continues after it
  };

  // Looks for a local partition with spare capacity for one more message. On success, returns true and leaves that
  // partition in `route.partition`.
  bool take_local(Route& route, const QueueDefinition& queue);

  const Catalog& catalog_;
  SpareCapacity spare_capacity_;
  std::uint64_t step_ = 1;
  std::array<Route, 64> routes_{};
};

}  // namespace warren::broker
