#include "base/crowd.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::crowd_test {

TEST_CASE("the busiest address of a crowd gives way first, and among equal ones the oldest connection") {
  Crowd crowd;
  std::uint64_t number = 0;
  for (const char* address : {"z", "b", "b", "a", "b", "gone"}) crowd.add(++number, address);
  crowd.remove(number);
  crowd.remove(number);
  std::vector<std::uint64_t> evicted;
  while (!crowd.empty()) crowd.remove(evicted.emplace_back(crowd.first_to_evict()));
  CHECK(evicted == std::vector<std::uint64_t>{2, 3, 1, 4, 5});
}

}  // namespace warren::crowd_test
