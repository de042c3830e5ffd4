// Tracks the sizes of a shard's queues for the replica placement planner, so that a report need not visit all queues.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/ids.hpp"
#include "broker/queue/queue.hpp"
#include "cluster/controller/status/space_status.hpp"

namespace warren::shard {

class QueueSizeTracker {
 public:
  // Estimates the disk space that one replica of the queue needs. Unacked messages are assumed to be as large as the
  // ready ones. The result is at least the queue's memory footprint.
  static std::uint64_t bytes_of(const broker::QueueStats& stats);

  // Sets the queue's size; zero removes the queue. `counted_bytes` is the size from the previous call, initially zero.
  // The caller stores it per queue, and this function updates it.
  void set(QueueId queue, std::uint64_t& counted_bytes, std::uint64_t bytes);
  // Reports the largest queues individually, and small queues by their mean size, which is accurate for sums over many
  // queues. `queues`: the total number of queues.
  cluster::QueueSizes report(std::size_t queues) const;

 private:
  static constexpr std::uint64_t kLargeBytes = 1 << 20;

  std::map<QueueId, std::uint64_t> large_;
  std::uint64_t small_bytes_ = 0;  // total size of the queues that are not in large_
};

}  // namespace warren::shard
