#include "shard/queues/dead_backlogs.hpp"

#include <doctest/doctest.h>

namespace warren::dead_backlogs_test {

constexpr std::size_t kLimit = 1000;

TEST_CASE("a huge backlog of dead messages does not make a modest one count as full") {
  shard::DeadBacklogs backlogs;
  backlogs.set(QueueId(1), VhostId(1), 5000);
  backlogs.set(QueueId(2), VhostId(1), 400);
  CHECK(backlogs.is_full(QueueId(1), kLimit));
  CHECK_FALSE(backlogs.is_full(QueueId(2), kLimit));
  CHECK_FALSE(backlogs.is_full(QueueId(3), kLimit));
}

TEST_CASE("a backlog of dead messages cannot grow by staying below the average") {
  shard::DeadBacklogs backlogs;
  backlogs.set(QueueId(1), VhostId(1), 5000);
  backlogs.set(QueueId(2), VhostId(1), 600);
  CHECK(backlogs.is_full(QueueId(2), kLimit));
  backlogs.set(QueueId(1), VhostId(1), 0);
  CHECK_FALSE(backlogs.is_full(QueueId(2), kLimit));
}

}  // namespace warren::dead_backlogs_test
