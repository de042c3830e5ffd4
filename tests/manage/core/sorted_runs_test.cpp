#include "manage/core/sorted_runs.hpp"

#include <doctest/doctest.h>

#include <functional>

namespace warren::manage {

TEST_CASE("items of several runs come in order") {
  SortedRuns<int, std::less<>> runs{std::less<>()};
  runs.add({5, 1, 9}, 100);
  runs.add({}, 100);
  runs.add({4, 1, 7, 2}, 100);
  std::vector<int> taken;
  while (!runs.empty()) taken.push_back(runs.take());
  CHECK(taken == std::vector<int>{1, 1, 2, 4, 5, 7, 9});
}

TEST_CASE("items that are not needed are dropped") {
  SortedRuns<int, std::greater<>> runs{std::greater<>()};
  runs.add({5, 1, 9}, 1);
  runs.add({4, 8, 7}, 1);
  CHECK(runs.take() == 9);
  CHECK(runs.take() == 8);
  CHECK(runs.empty());
}

}  // namespace warren::manage
