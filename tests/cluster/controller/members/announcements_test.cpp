#include "cluster/controller/members/announcements.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::announcements_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;

TEST_CASE("a node announces that it stops serving clients, and that it serves them again") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(2).controller->set_serving(false, cluster.now);
  cluster.advance(300);
  CHECK_FALSE(cluster.node(1).catalog->node_running(NodeId(2)));
  cluster.node(2).controller->set_serving(true, cluster.now);
  cluster.advance(300);
  CHECK(cluster.node(1).catalog->node_running(NodeId(2)));
}

TEST_CASE("a stopped node announces its stop again if its start is applied later") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(2).controller->set_serving(false, cluster.now);
  cluster.advance(300);
  for (const std::uint32_t at : {1u, 2u})
    (void)cluster.node(at).catalog->apply(broker::NodeUp{NodeId(2), cluster.node(2).identity.incarnation, "h", 1});
  cluster.advance(300);
  CHECK_FALSE(cluster.node(1).catalog->node_running(NodeId(2)));
}

TEST_CASE("a node that stops before the catalog lists its process marks its former process as down") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  constexpr std::uint64_t kFormer = 50;
  const NodeId two(2);
  for (const std::uint32_t at : {1u, 2u, 3u})
    (void)cluster.node(at).catalog->apply(broker::NodeUp{two, kFormer, "h", 1});
  cluster.node(2).controller->set_serving(false, cluster.now);
  cluster.advance(300);
  CHECK_FALSE(cluster.node(1).catalog->node_running(two));
}

TEST_CASE("a node that serves again accepts clients only after the cluster has applied its last shutdown") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster::Controller& controller = *cluster.node(2).controller;
  controller.set_serving(false, cluster.now);
  controller.set_serving(true, cluster.now);
  CHECK(controller.refuses_clients());
  cluster.advance(300);
  CHECK_FALSE(controller.refuses_clients());
  CHECK(cluster.node(1).catalog->node_running(NodeId(2)));
}

TEST_CASE("a leaving node has left once the other nodes know it") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(2).controller->shut_down(cluster.now);
  CHECK_FALSE(cluster.node(2).controller->has_left(cluster.now));
  cluster.advance(300);
  CHECK(cluster.node(2).controller->has_left(cluster.now));
  CHECK_FALSE(cluster.node(1).catalog->node_running(NodeId(2)));
}

TEST_CASE("a node accepts clients once every reachable node knows that it runs, or after a short wait") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  Controller& controller = *cluster.node(1).controller;
  CHECK(controller.is_announced());
  for (const bool frozen : {false, true}) {
    controller.set_serving(false, cluster.now);
    cluster.advance(300);
    REQUIRE_FALSE(cluster.node(2).catalog->node_running(NodeId(1)));
    const std::uint32_t idle = cluster.leader() == NodeId(3) ? 2 : 3;
    cluster.node(idle).frozen = frozen;
    controller.set_serving(true, cluster.now);
    CHECK_FALSE(controller.is_announced());
    for (Instant waited = 0; waited < 100 && !controller.is_announced(); waited += 10) cluster.advance(10);
    REQUIRE(cluster.node(1).catalog->node_running(NodeId(1)));
    CHECK(controller.is_announced() == !frozen);
    CHECK(cluster.node(idle).catalog->node_running(NodeId(1)) == !frozen);
    cluster.advance(200);
    CHECK(controller.is_announced());
  }
}

TEST_CASE("a node that reaches only the leader stays down, instead of announcing itself again and again") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc, Kinds::disc, Kinds::disc});
  REQUIRE(cluster.leader() == NodeId(1));
  for (const std::uint32_t other : {2u, 3u, 4u}) cluster.block_link(5, other);
  cluster.advance(3000);
  const auto down_count = cluster.node(1).catalog->node(NodeId(5))->down_count;
  cluster.advance(3000);
  CHECK(cluster.node(1).catalog->node(NodeId(5))->down_count == down_count);
  CHECK_FALSE(cluster.node(1).catalog->node_running(NodeId(5)));
}

}  // namespace warren::announcements_test
