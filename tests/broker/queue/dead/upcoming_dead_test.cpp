#include "broker/queue/dead/upcoming_dead.hpp"

#include <doctest/doctest.h>

namespace warren::broker::upcoming_dead_test {

using Positions = std::vector<Position>;

// The positions count..1.
DeadList descending(Position count) {
  DeadList list;
  for (Position position = count; position > 0; --position) list.push_back({position});
  return list;
}

TEST_CASE("a chunk keeps the scattered dead messages that are next, up to a size") {
  UpcomingDead upcoming;
  upcoming.look_ahead(descending(100), 1 << 20);
  CHECK(upcoming.on_chunk_read(1, 87) == Positions{85, 86, 87});
  upcoming.erase(86);
  CHECK(upcoming.on_chunk_read(1, 87) == Positions{85, 87});
}

TEST_CASE("dead messages in the order of their positions need no look-ahead") {
  DeadList list;
  for (Position position = 1; position <= 100; ++position) list.push_back({position});
  UpcomingDead upcoming;
  upcoming.look_ahead(list, 100);
  CHECK(upcoming.on_chunk_read(1, 100).empty());
}

TEST_CASE("the look-ahead moves on when the front of the list has passed it") {
  UpcomingDead upcoming;
  upcoming.look_ahead(descending(100), 1 << 20);
  upcoming.look_ahead(descending(90), 1 << 20);
  CHECK(upcoming.on_chunk_read(1, 84).empty());
  upcoming.look_ahead(descending(84), 1 << 20);
  CHECK(upcoming.on_chunk_read(1, 84).size() == 16);
}

}  // namespace warren::broker::upcoming_dead_test
