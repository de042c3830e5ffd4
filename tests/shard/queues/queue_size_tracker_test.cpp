#include "shard/queues/queue_size_tracker.hpp"

#include <doctest/doctest.h>

#include <array>

namespace warren::queue_size_tracker_test {

using namespace warren::shard;

TEST_CASE("large queues are named, and small ones count with their mean") {
  QueueSizeTracker tracker;
  std::array<std::uint64_t, 3> counted{};
  tracker.set(QueueId(1), counted[0], 5'000'000);
  tracker.set(QueueId(2), counted[1], 1000);
  CHECK(tracker.report(3).bytes_of(QueueId(1)) == 5'000'000);
  CHECK(tracker.report(3).bytes_of(QueueId(3)) == 500);
  tracker.set(QueueId(1), counted[0], 2000);
  CHECK(tracker.report(3) == cluster::QueueSizes{.other_bytes = 1000});
}

TEST_CASE("large queues that are too many to be named are not underestimated") {
  QueueSizeTracker tracker;
  std::array<std::uint64_t, 100> counted{};
  for (std::uint64_t i = 0; i < counted.size(); ++i) tracker.set(QueueId(i + 1), counted[i], (i + 1) << 20);
  const cluster::QueueSizes sizes = tracker.report(counted.size());
  CHECK(sizes.named.size() == cluster::QueueSizes::kNamedMax);
  for (std::uint64_t i = 0; i < counted.size(); ++i) CHECK(sizes.bytes_of(QueueId(i + 1)) >= counted[i]);
}

}  // namespace warren::queue_size_tracker_test
