// Keeps the sizes of a shard's queues for the planner, so that a report need not visit all queues.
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
  // An estimate of what a copy of the queue needs on a disk. Unacked messages count like the ready ones, or by their
  // memory if that is more.
  static std::uint64_t bytes_of(const broker::QueueStats& stats);

  // `counted_bytes`: what this has stored for the queue in the last call; zero at first. Zero bytes remove the queue.
  void set(QueueId queue, std::uint64_t& counted_bytes, std::uint64_t bytes);
  // Small queues count with their mean, which is right for the sum of many. `queues`: the number of all.
  cluster::QueueSizes report(std::size_t queues) const;

 private:
  static constexpr std::uint64_t kLargeBytes = 1 << 20;

  std::map<QueueId, std::uint64_t> large_;
  std::uint64_t small_bytes_ = 0;  // of all other queues
};

}  // namespace warren::shard
