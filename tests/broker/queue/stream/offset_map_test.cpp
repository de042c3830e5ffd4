#include "broker/queue/stream/offset_map.hpp"

#include <doctest/doctest.h>

#include "broker/queue/storage/contents.hpp"

namespace warren::offset_map_test {

using namespace warren::broker;

constexpr Position kSecondEpoch = first_position(Epoch(2));

OffsetMap committed_up_to(Offset committed) {
  OffsetMap map;
  map.take_over({}, 1);
  map.set_committed(committed);
  return map;
}

TEST_CASE("a new owner closes the holes behind the committed offset") {
  OffsetMap map = committed_up_to(3);
  CHECK(map.take_over(PositionSet::from_ranges({{1, 4}, {8, 9}}), kSecondEpoch) == kSecondEpoch);
  CHECK(map.offset_of(4) == 3);
  CHECK_FALSE(map.offset_of(5));
  CHECK(map.offset_from(5) == 4);
  CHECK(map.position_of(4) == 8);
  CHECK(map.position_of(6) == kSecondEpoch);
}

TEST_CASE("committed messages that a damaged disk has lost keep their offsets") {
  OffsetMap map = committed_up_to(9);
  map.take_over(PositionSet::from_ranges({{1, 2}, {6, 7}}), 8);
  CHECK(map.offset_of(6) == 5);
  CHECK(map.position_of(9) == 10);
}

TEST_CASE("a hole that the last owner has numbered stays, because it may have committed the offsets behind it") {
  OffsetMap map = committed_up_to(3);
  map.take_over(PositionSet::from_ranges({{1, 5}}), kSecondEpoch);
  // The owner could not read its messages 4 and 5, so no other replica holds them.
  map.take_over(PositionSet::from_ranges({{1, 3}, {kSecondEpoch, kSecondEpoch}}), first_position(Epoch(3)));
  CHECK(map.offset_of(kSecondEpoch) == 5);
}

TEST_CASE("a hole stays although the last owner has added no message of its own") {
  OffsetMap map = committed_up_to(0);
  map.take_over(PositionSet::from_ranges({{1, 6}}), kSecondEpoch);
  // The owner could not read its messages 2, 3 and 6.
  map.take_over(PositionSet::from_ranges({{1, 1}, {4, 5}}), first_position(Epoch(3)));
  CHECK(map.offset_of(4) == 3);
  CHECK(map.position_of(5) == first_position(Epoch(3)));
}

TEST_CASE("the runs of a later owner replace those that were not committed") {
  OffsetMap mirror = committed_up_to(2);
  mirror.take_over(PositionSet::from_ranges({{1, 2}}), kSecondEpoch);
  OffsetMap owner = committed_up_to(2);
  owner.take_over(PositionSet::from_ranges({{1, 5}}), first_position(Epoch(3)));
  for (const auto part : {OffsetMap::Part::all_runs, OffsetMap::Part::last_run}) {
    ByteBuffer bytes;
    owner.encode(bytes, part);
    REQUIRE(mirror.merge(bytes.view()));
    for (Offset offset = 0; offset < 7; ++offset) CHECK(mirror.position_of(offset) == owner.position_of(offset));
    CHECK_FALSE(OffsetMap().merge(bytes.view().substr(0, bytes.size() - 1)));
  }
}

}  // namespace warren::offset_map_test
