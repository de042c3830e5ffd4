#include "broker/queue/storage/position_set.hpp"

#include <doctest/doctest.h>

#include <set>

#include "base/rng.hpp"

namespace warren::broker {
namespace {

using RangeList = std::vector<PositionRange>;

std::set<Position> as_set(const PositionSet& ranges) {
  std::set<Position> set;
  for (const PositionRange& range : ranges.ranges())
    for (Position at = range.first; at <= range.last; ++at) set.insert(at);
  return set;
}

PositionSet random_ranges(Rng& rng) {
  RangeList list;
  for (std::uint64_t i = rng.below(8); i > 0; --i) {
    const Position first = 1 + rng.below(60);
    list.push_back({first, first + rng.below(9)});
  }
  return PositionSet::from_ranges(std::move(list));
}

}  // namespace

TEST_CASE("ranges that touch or overlap become one") {
  CHECK(PositionSet::from_ranges({{7, 9}, {1, 2}, {3, 4}, {8, 12}}).ranges() == RangeList{{1, 4}, {7, 12}});
  CHECK(PositionSet::from_ranges({}).empty());
  CHECK(PositionSet::from_ranges({{1, 4}, {7, 12}}).count() == 10);
}

TEST_CASE("appending a neighbour extends the last range") {
  PositionSet ranges;
  ranges.append(1, 1);
  ranges.append(2, 5);
  ranges.append(9, 9);
  CHECK(ranges.ranges() == RangeList{{1, 5}, {9, 9}});
}

TEST_CASE("consecutive positions are collected as one range") {
  RangeList ranges;
  for (const Position position : std::initializer_list<Position>{4, 5, 6, 1, 2, 9}) append_position(position, ranges);
  CHECK(ranges == RangeList{{4, 6}, {1, 2}, {9, 9}});
}

TEST_CASE("without() returns the positions that only the first set has") {
  Rng rng(1);
  for (int round = 0; round < 500; ++round) {
    const PositionSet one = random_ranges(rng);
    const PositionSet other = random_ranges(rng);
    std::set<Position> expected = as_set(one);
    for (const Position position : as_set(other)) expected.erase(position);
    CHECK(as_set(one.without(other)) == expected);
    for (Position at = 1; at < 75; ++at) CHECK(one.contains(at) == as_set(one).contains(at));
  }
}

TEST_CASE("below() returns the positions below a bound") {
  const PositionSet ranges = PositionSet::from_ranges({{1, 4}, {7, 12}});
  CHECK(ranges.below(1).empty());
  CHECK(ranges.below(4).ranges() == RangeList{{1, 3}});
  CHECK(ranges.below(8).ranges() == RangeList{{1, 4}, {7, 7}});
  CHECK(ranges.below(99).ranges() == ranges.ranges());
}

TEST_CASE("touches() returns whether a range has a position in the set") {
  const PositionSet ranges = PositionSet::from_ranges({{3, 4}, {9, 9}});
  CHECK(ranges.intersects(1, 3));
  CHECK(ranges.intersects(4, 20));
  CHECK_FALSE(ranges.intersects(5, 8));
  CHECK_FALSE(ranges.intersects(10, 11));
}

}  // namespace warren::broker
