#include "broker/definitions/slot_map.hpp"

#include <doctest/doctest.h>

namespace warren::broker {
namespace {

std::size_t slots_in_hand_over(const SlotMap& map) {
  std::size_t slots = 0;
  for (const SlotRange& range : map.ranges) slots += range.hand_over != 0 ? range.size() : 0;
  return slots;
}

}  // namespace

TEST_CASE("an even slot map gives every partition the same number of slots, or one more") {
  for (const std::size_t count : {1, 3, 12, 255, 256}) {
    const SlotMap map = SlotMap::even(count);
    CHECK(map.is_valid(count));
    CHECK_FALSE(map.is_valid(count - 1));
    for (PartitionNumber number = 0; number < count; ++number) CHECK(map.slots_of(number) - kSlots / count <= 1);
  }
}

TEST_CASE("a slot map with a gap or an overlap is invalid") {
  for (const int shift : {-1, 1}) {
    SlotMap map = SlotMap::even(2);
    map.ranges[0].last = static_cast<Slot>(map.ranges[0].last + shift);
    CHECK_FALSE(map.is_valid(2));
  }
}

TEST_CASE("a change of the number of partitions moves only the slots that must move") {
  const SlotMap grown = SlotMap::even(4).resized(8);
  CHECK(slots_in_hand_over(grown) == kSlots / 2);
  CHECK(grown.slots_of(7) == kSlots / 8);
  const SlotMap shrunk = SlotMap::even(8).resized(4);
  CHECK(shrunk.sources() == std::vector<PartitionNumber>{4, 5, 6, 7});
  CHECK(shrunk.slots_of(4) == 0);
}

TEST_CASE("slots that have moved away and back form one range again") {
  const SlotMap away = SlotMap::even(2).moved(10, 20, 1).ended(0, 1, {});
  CHECK(away.ranges.size() == 4);
  CHECK(away.moved(10, 20, 0).ended(1, 2, {}).ranges == SlotMap::even(2).ranges);
}

TEST_CASE("the second move of a slot begins when the first has ended") {
  const SlotMap twice = SlotMap::even(3).moved(5, 5, 1).moved(5, 5, 2);
  CHECK(twice.range_of(5) == SlotRange{5, 5, 1, 1, 0, 2});
  CHECK(twice.ended(0, 1, {}).range_of(5) == SlotRange{5, 5, 2, 2, 1, 2});
}

TEST_CASE("the end of a hand-over leaves busy slots and other hand-overs open") {
  const SlotMap map = SlotMap::even(2).moved(0, 9, 1).moved(20, 29, 1);
  const Slot busy[] = {3};
  CHECK(slots_in_hand_over(map.ended(0, 1, busy)) == 11);
  CHECK(map.ended(1, 1, {}) == map);
}

}  // namespace warren::broker
