#include "manage/nodes/cluster_report.hpp"

#include <doctest/doctest.h>

#include "tests/manage/replication/mirrored_rig.hpp"

namespace warren::cluster_report_test {

using namespace warren::manage;
using namespace warren::manage::testing;

TEST_CASE("queues are counted by what happens to them when their owner stops") {
  MirroredAdminFixture fixture;
  for (const char* name : {"q1", "q2", "plain"}) fixture.declare_on(NodeId(1), name, true);
  fixture.declare_on(NodeId(1), "transient", false);
  fixture.set_in_sync("q2", false);
  auto node_queues = count_node_queues(fixture.catalog);
  CHECK(node_queues[NodeId(1)].failing_over == 1);
  CHECK(node_queues[NodeId(1)].unavailable == 2);
  CHECK(node_queues[NodeId(1)].deleted == 1);
  CHECK(node_queues[NodeId(2)].mirrors == 2);
  CHECK(node_queues[NodeId(2)].only_mirrors == 1);
}

}  // namespace warren::cluster_report_test
