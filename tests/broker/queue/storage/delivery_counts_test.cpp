#include "broker/queue/storage/delivery_counts.hpp"

#include <doctest/doctest.h>

namespace warren::delivery_counts_test {

using namespace warren::broker;

TEST_CASE("neighbours with equal delivery counts share a run, which changes and removals split") {
  DeliveryCounts counts;
  for (Position position = 1; position <= 9; ++position) counts.set({position, position, 1});
  CHECK(counts.snapshot() == std::vector<CountRun>{{1, 9, 1}});
  counts.set({3, 4, 2});
  counts.erase(4, 6);
  CHECK(counts.snapshot() == std::vector<CountRun>{{1, 2, 1}, {3, 3, 2}, {7, 9, 1}});
  CHECK(counts.of(5) == 0);
  CHECK(counts.next(3) == 7);
  CHECK(counts.next(9) == 0);
}

}  // namespace warren::delivery_counts_test
