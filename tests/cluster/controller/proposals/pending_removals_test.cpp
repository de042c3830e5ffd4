#include "cluster/controller/proposals/pending_removals.hpp"

#include <doctest/doctest.h>

namespace warren::pending_removals_test {

using namespace warren::cluster;

namespace {

struct RemovalsFixture {
  RemovalsFixture() {
    for (const char* name : {"n1", "n2"}) (void)catalog.apply(broker::AddNode{name, broker::NodeKind::disc, "h", 1});
    (void)catalog.apply(broker::NodeUp{NodeId(2), 5, "h", 1});
    removals.add({7, "guest", NodeId(2), 5}, 1000);
  }

  broker::Catalog catalog;
  PendingRemovals removals;
};

}  // namespace

TEST_CASE("a removal waits until the node is down, and is returned once") {
  RemovalsFixture world;
  PendingRemovals::Finished judged = world.removals.take_finished(world.catalog, 2000);
  CHECK(judged.ready.empty());
  CHECK(judged.rejected.empty());
  (void)world.catalog.apply(broker::NodeDown{NodeId(2), 5});
  judged = world.removals.take_finished(world.catalog, 2100);
  REQUIRE(judged.ready.size() == 1);
  CHECK(judged.ready.front().admin_request == 7);
  CHECK(judged.ready.front().user == "guest");
  CHECK(judged.ready.front().incarnation == 5);
  CHECK(world.removals.take_finished(world.catalog, 2200).ready.empty());
}

TEST_CASE("no removal waits while nothing can be removed") {
  RemovalsFixture world;
  REQUIRE(world.removals.take_all().size() == 1);
  (void)world.catalog.apply(broker::NodeDown{NodeId(2), 5});
  CHECK(world.removals.take_finished(world.catalog, 2000).ready.empty());
}

TEST_CASE("the removal of a node that serves clients fails at once; other nodes that serve clients do not matter") {
  RemovalsFixture world;
  world.removals.on_serving(NodeId(1));
  CHECK(world.removals.take_finished(world.catalog, 1100).rejected.empty());
  world.removals.on_serving(NodeId(2));
  CHECK(world.removals.take_finished(world.catalog, 1100).rejected.size() == 1);
}

TEST_CASE("a removal fails if the node neither serves clients nor is marked as down in time") {
  RemovalsFixture world;
  CHECK(world.removals.take_finished(world.catalog, 5999).rejected.empty());
  CHECK(world.removals.take_finished(world.catalog, 6000).rejected.size() == 1);
}

}  // namespace warren::pending_removals_test
