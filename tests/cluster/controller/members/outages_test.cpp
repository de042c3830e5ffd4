#include "cluster/controller/members/outages.hpp"

#include <doctest/doctest.h>

namespace warren::outages_test {

using namespace warren::cluster;

namespace {

constexpr NodeId kNode{1};

struct OutagesFixture {
  OutagesFixture() {
    (void)catalog.apply(broker::AddNode{"n1", broker::NodeKind::disc, "h", 1});
    (void)catalog.apply(broker::NodeUp{kNode, 5, "h", 1});
    (void)catalog.apply(broker::NodeDown{kNode, 5, false, true});
  }

  broker::Catalog catalog;
  Outages outages{60'000};
};

}  // namespace

TEST_CASE("a process that may return counts as ended after the configured time") {
  OutagesFixture world;
  CHECK(world.outages.ended_nodes(world.catalog, 1000).empty());
  CHECK(world.outages.ended_nodes(world.catalog, 60'999).empty());
  CHECK(world.outages.ended_nodes(world.catalog, 61'000).size() == 1);
  (void)world.catalog.apply(broker::NodeUp{kNode, 5, "h", 1});
  CHECK(world.outages.ended_nodes(world.catalog, 61'000).empty());
  (void)world.catalog.apply(broker::NodeDown{kNode, 5, false, true});
  CHECK(world.outages.ended_nodes(world.catalog, 62'000).empty());
}

TEST_CASE("a process that is known to have ended cannot return, but a new process of its node can") {
  OutagesFixture world;
  world.outages.on_process_ended(kNode, 4, 0);
  CHECK(world.outages.ended_nodes(world.catalog, 1000).empty());
  world.outages.on_process_ended(kNode, 5, 0);
  CHECK(world.outages.ended_nodes(world.catalog, 1000).size() == 1);
}

TEST_CASE(
    "a node whose process has ended counts as unreachable after two seconds, even if the catalog lists it as running") {
  OutagesFixture world;
  (void)world.catalog.apply(broker::NodeUp{kNode, 6, "h", 1});
  const broker::NodeDefinition& node = *world.catalog.node(kNode);
  world.outages.on_process_ended(kNode, 5, 1000);
  CHECK_FALSE(world.outages.ended_long_ago(node, 3000));
  world.outages.on_process_ended(kNode, 6, 1000);
  CHECK_FALSE(world.outages.ended_long_ago(node, 2999));
  CHECK(world.outages.ended_long_ago(node, 3000));
}

TEST_CASE("changes wait for two seconds after the loss of the quorum, however often it is reported") {
  Outages outages(60'000);
  CHECK_FALSE(outages.is_loss_recent(0));
  outages.set_quorum(false, 1000);
  outages.set_quorum(false, 2000);
  CHECK(outages.is_loss_recent(2999));
  CHECK_FALSE(outages.is_loss_recent(3000));
  outages.set_quorum(true, 3000);
  outages.set_quorum(false, 4000);
  CHECK(outages.is_loss_recent(5000));
}

}  // namespace warren::outages_test
