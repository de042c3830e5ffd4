#include "shard/queues/queue_size_tracker.hpp"

#include <algorithm>

namespace warren::shard {

std::uint64_t QueueSizeTracker::bytes_of(const broker::QueueStats& stats) {
  constexpr std::uint64_t kStoredBytesPerMessage = 128;
  const std::uint64_t messages = stats.ready + stats.unacked;
  if (messages == 0) return 0;
  const std::uint64_t mean_bytes = stats.ready_body_bytes / std::max<std::uint64_t>(stats.ready, 1);
  return std::max(messages * (mean_bytes + kStoredBytesPerMessage), stats.footprint_bytes);
}

void QueueSizeTracker::set(QueueId queue, std::uint64_t& counted_bytes, std::uint64_t bytes) {
  if (counted_bytes < kLargeBytes)
    small_bytes_ -= counted_bytes;
  else if (bytes < kLargeBytes)
    large_.erase(queue);
  counted_bytes = bytes;
  if (bytes < kLargeBytes)
    small_bytes_ += bytes;
  else
    large_[queue] = bytes;
}

cluster::QueueSizes QueueSizeTracker::report(std::size_t queues) const {
  cluster::QueueSizes sizes{.other_bytes = small_bytes_ / std::max<std::size_t>(queues - large_.size(), 1)};
  for (const auto& [queue, bytes] : large_) sizes.named.push_back({queue, bytes});
  sizes.keep_largest();
  return sizes;
}

}  // namespace warren::shard
