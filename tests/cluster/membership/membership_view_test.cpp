#include "cluster/membership/membership_view.hpp"

#include <doctest/doctest.h>

#include "manage/nodes/cluster_status.hpp"
#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::cluster_view_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::NodeKind;

namespace {

MembershipView view_of(ControllerCluster& cluster, std::uint32_t number) {
  ControllerNode& node = cluster.node(number);
  return {node.identity, *node.catalog, *node.controller};
}

}  // namespace

TEST_CASE("a node that reaches its cluster runs and lacks nothing") {
  ControllerCluster cluster;
  cluster.start({NodeKind::disc, NodeKind::ram});
  const MembershipView view = view_of(cluster, 1);
  CHECK(view.is_app_running());
  CHECK(view.is_up_to_date());
  CHECK(view.is_clustered());
  CHECK(view.no_majority().empty());
  CHECK(view.waits_for().empty());
  REQUIRE(view.find_running_peer() != nullptr);
  CHECK(view.find_running_peer()->name == "n2");
}

TEST_CASE("the only disc node of a cluster is known as such") {
  ControllerCluster cluster;
  SUBCASE("with a ram node") {
    cluster.start({NodeKind::disc, NodeKind::ram});
    CHECK(view_of(cluster, 1).is_only_disc_node());
    CHECK_FALSE(view_of(cluster, 2).is_only_disc_node());
  }
  SUBCASE("with another disc node") {
    cluster.start({NodeKind::disc, NodeKind::disc});
    CHECK_FALSE(view_of(cluster, 1).is_only_disc_node());
  }
  SUBCASE("without a cluster") {
    cluster.start({NodeKind::disc});
    CHECK_FALSE(view_of(cluster, 1).is_only_disc_node());
  }
}

TEST_CASE("without a majority the missing nodes are named, and count as not running") {
  ControllerCluster cluster;
  cluster.start({NodeKind::disc, NodeKind::disc, NodeKind::disc});
  cluster.node(2).disconnected = cluster.node(3).disconnected = true;
  cluster.advance(2000);
  const MembershipView view = view_of(cluster, 1);
  CHECK(view.no_majority() == "1 of its 3 nodes can be reached; missing: n2, n3");
  CHECK(view.unreachable_peers() == std::vector<NodeId>{NodeId(2), NodeId(3)});
  CHECK(view.find_running_peer() == nullptr);
  const manage::ClusterStatus status = manage::cluster_status(view, true);
  REQUIRE(status.members.size() == 3);
  CHECK_FALSE(status.members[1].running);
  CHECK(status.no_majority == view.no_majority());
}

}  // namespace warren::cluster_view_test
