#include "cluster/controller/members/outages.hpp"

#include <doctest/doctest.h>

#include "tests/broker/catalog/peer_states.hpp"

namespace warren::outages_test {

using namespace warren::cluster;

namespace {

constexpr NodeId kNode{1};
constexpr NodeId kPeer{2};

struct OutagesFixture {
  OutagesFixture() {
    (void)catalog.apply(broker::AddNode{"n1", broker::NodeKind::disc, "h", 1});
    (void)catalog.apply(broker::NodeUp{kNode, 5, "h", 1});
    (void)catalog.apply(broker::NodeDown{kNode, 5, false, true});
  }

  broker::Catalog catalog;
  Outages outages{60'000, 1000, 60'000};
};

}  // namespace

TEST_CASE("the time for which one of two nodes has awaited its peer counts towards the end of that process") {
  OutagesFixture world;
  (void)world.catalog.apply(broker::NodeUp{kNode, 5, "h", 1});
  (void)world.catalog.apply(broker::AddNode{"n2", broker::NodeKind::disc, "h", 2});
  (void)world.catalog.apply(broker::NodeUp{kPeer, 6, "h", 2});
  world.catalog.set_peers(broker::testing::unresponsive({kPeer}));
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 1000).empty());
  (void)world.catalog.apply(broker::NodeDown{kPeer, 6, false, true});
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 55'000).empty());
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 61'000).size() == 1);
}

TEST_CASE("a process that may return counts as ended after the configured time") {
  OutagesFixture world;
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 1000).empty());
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 60'999).empty());
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 61'000).size() == 1);
  (void)world.catalog.apply(broker::NodeUp{kNode, 5, "h", 1});
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 61'000).empty());
  (void)world.catalog.apply(broker::NodeDown{kNode, 5, false, true});
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 62'000).empty());
}

TEST_CASE("a process whose port keeps refusing connections seems gone, but has not ended before net_ticktime") {
  OutagesFixture world;
  const auto seems_gone_at = [&](Instant now) {
    CHECK(world.outages.ended_nodes(world.catalog, kPeer, now).empty());
    return world.outages.seems_gone(*world.catalog.node(kNode));
  };
  world.outages.on_port_refused(kNode, 4, 0);
  CHECK_FALSE(seems_gone_at(1000));
  world.outages.on_port_refused(kNode, 5, 1000);
  CHECK_FALSE(seems_gone_at(1999));
  CHECK(seems_gone_at(2000));
  CHECK(seems_gone_at(60'999));
}

TEST_CASE("a sign of life ends the guess that a process has ended") {
  OutagesFixture world;
  world.outages.on_port_refused(kNode, 5, 0);
  REQUIRE(world.outages.seems_ended(*world.catalog.node(kNode)));
  SUBCASE("a message") { world.outages.on_sign_of_life(kNode); }
  SUBCASE("a connection") { world.outages.on_connected(kNode, 5, 5, 1000); }
  CHECK(world.outages.ended_nodes(world.catalog, kPeer, 1000).empty());
  CHECK_FALSE(world.outages.seems_ended(*world.catalog.node(kNode)));
}

TEST_CASE("a process has ended when another one of its node connects, unless it connects again itself") {
  OutagesFixture world;
  const broker::NodeDefinition& node = *world.catalog.node(kNode);
  world.outages.on_connected(kNode, 6, 5, 1000);
  world.outages.on_sign_of_life(kNode);
  CHECK_FALSE(world.outages.down_command(node).may_return);
  CHECK_FALSE(world.outages.was_replaced_long_ago(node, 2999));
  CHECK(world.outages.was_replaced_long_ago(node, 3000));
  world.outages.on_connected(kNode, 5, 5, 3000);
  CHECK(world.outages.down_command(node).may_return);
}

TEST_CASE("changes wait for two seconds after the loss of the quorum, however often it is reported") {
  Outages outages(60'000, 1000, 60'000);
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
