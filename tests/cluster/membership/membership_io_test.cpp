#include "cluster/membership/membership_io.hpp"

#include <doctest/doctest.h>

namespace warren::membership_io_test {

using namespace warren::cluster;

TEST_CASE("a founder is a disc node with a log of its own") {
  const NodeIdentity identity = founder_identity("a@h", 7);
  CHECK(identity.name == "a@h");
  CHECK(identity.kind == broker::NodeKind::disc);
  CHECK(identity.generation == 7);
  CHECK(identity.bootstraps);
}

TEST_CASE("a new member knows its cluster, and does not found one") {
  JoinResponse response;
  response.node_id = 3;
  response.generation = 5;
  response.nodes.resize(1);
  response.nodes.front().node.name = "a@h";
  const NodeIdentity identity = member_identity("b@h", broker::NodeKind::ram, response);
  CHECK(identity.self == NodeId(3));
  CHECK(identity.kind == broker::NodeKind::ram);
  CHECK(identity.generation == 5);
  CHECK_FALSE(identity.bootstraps);
  REQUIRE(identity.known_nodes.size() == 1);
  CHECK(identity.known_nodes.front().name == "a@h");
}

}  // namespace warren::membership_io_test
