#include "shard/events/change_log.hpp"

#include <doctest/doctest.h>

#include "tests/broker/catalog/assignment/mirrored_world.hpp"

namespace warren::shard {

TEST_CASE("another node that goes up or down causes log lines about it and its mirrored queues") {
  broker::MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a');
  world.set_in_sync("q", 'b');
  const broker::CatalogChanges applied{world.mark_down('a')};
  const NodeId a = world.catalog().find_node("a")->id;
  const LogLines lines = change_log_lines(world.catalog(), applied, NodeId());
  REQUIRE(lines.size() > 1);
  CHECK(lines.front().text == "rabbit on node a down");
  CHECK(lines.back().category == LogCategory::mirroring);
  CHECK(change_log_lines(world.catalog(), applied, a).size() == lines.size() - 1);
}

}  // namespace warren::shard
