#include "cluster/controller/controller.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::controller_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;

TEST_CASE("a single node becomes leader and announces itself at once") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc});
  CHECK(cluster.leader() == NodeId(1));
  CHECK(cluster.node(1).catalog->node_running(NodeId(1)));
  CHECK(cluster.add_vhost(1, "v", 0) == "");
  CHECK(cluster.node(1).catalog->find_vhost("v") != nullptr);
  CHECK(cluster.node(1).controller->deadline() == kNever);
}

TEST_CASE("a change proposed on one node is applied on all nodes, whichever node leads") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::ram});
  for (std::uint32_t at = 1; at <= 3; ++at) CHECK(cluster.add_vhost(at, "v" + std::to_string(at)) == "");
  cluster.advance(300);
  for (std::uint32_t at = 1; at <= 3; ++at) {
    CHECK(cluster.node(at).catalog->find_vhost("v1") != nullptr);
    CHECK(cluster.node(at).catalog->find_vhost("v3") != nullptr);
    CHECK(cluster.node(at).catalog->revision() == cluster.node(1).catalog->revision());
    CHECK(cluster.node(at).controller->status().configuration.voter_count() == 3);
  }
}

TEST_CASE("a rejection by the catalog reaches the requester, and a removed node leaves the Raft group") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  cluster.node(2).controller->on_admin_request(1, {}, broker::ClearPermission{"nowhere", "guest"}, cluster.now);
  cluster.advance(500);
  REQUIRE(cluster.node(2).admin_replies.size() == 1);
  CHECK(cluster.node(2).admin_replies.front().error.has_value());
  cluster.node(3).disconnected = true;
  cluster.advance(3000);
  CHECK_FALSE(cluster.node(1).catalog->node_running(NodeId(3)));
  cluster.node(1).controller->on_admin_request(2, {}, broker::RemoveNode{NodeId(3)}, cluster.now);
  cluster.advance(1000);
  CHECK(cluster.node(1).controller->status().configuration.members().size() == 2);
}

TEST_CASE(
    "every node commits a higher feature level when the last member of a lower one is removed, not when it is down") {
  ControllerCluster cluster;
  cluster.feature_levels = {{2, 2}, {3, 3}};
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  cluster.node(1).disconnected = true;
  cluster.advance(4000);
  REQUIRE_FALSE(cluster.node(2).catalog->node_running(NodeId(1)));
  CHECK(cluster.node(2).catalog->feature_level() == 1);
  cluster.node(2).controller->on_admin_request(1, {}, broker::RemoveNode{NodeId(1)}, cluster.now);
  cluster.advance(1000);
  for (const std::uint32_t at : {2u, 3u}) CHECK(cluster.node(at).catalog->feature_level() == 2);
}

}  // namespace warren::controller_test
