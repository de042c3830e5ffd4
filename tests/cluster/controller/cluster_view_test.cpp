#include "cluster/controller/cluster_view.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_view.hpp"

namespace warren::cluster_view_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;

TEST_CASE("a node without reachable peers has a majority only if it is alone") {
  for (const std::uint32_t nodes : {1u, 2u, 3u}) {
    TestView cluster(nodes);
    CHECK(cluster.view().is_majority_reachable());
    cluster.isolate();
    CHECK(cluster.view().is_majority_reachable() == (nodes == 1));
    CHECK(cluster.view().has_live_disc_member());
    CHECK(cluster.view().reaches(NodeId(1)));
    if (nodes > 1) CHECK_FALSE(cluster.view().reaches(NodeId(2)));
  }
}

TEST_CASE("a node is registered if the catalog lists its present process") {
  TestView cluster(2);
  CHECK(cluster.view().has_registered());
  cluster.identity.incarnation = 5;
  CHECK_FALSE(cluster.view().has_registered());
}

TEST_CASE("a node that the catalog does not have is named by its id") {
  const TestView cluster(1);
  CHECK(cluster.view().name_of(NodeId(1)) == "n1");
  CHECK(cluster.view().name_of(NodeId(9)) == "9");
}

}  // namespace warren::cluster_view_test
