#include "cluster/placement/layout.hpp"

#include <doctest/doctest.h>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::layout_test {

using shard::testing::kLocalNode;
using shard::testing::kPeerNode;
using shard::testing::MirroredHostFixture;

TEST_CASE_FIXTURE(MirroredHostFixture, "a rebalance skips a queue with a mirror that its policy does not name") {
  const QueueId id = host_queue("q");
  const broker::QueueDefinition& queue = *catalog.queue(id);
  apply(broker::SetInSync{id, queue.ref.epoch, queue.mirrors_version, kPeerNode, true});
  broker::PolicyDefinition policy;
  policy.name = "ha";
  policy.pattern = ".*";
  policy.definition.set("ha-mode", "nodes");
  policy.definition.set("ha-params", amqp::Array{amqp::Value("b@h")});
  apply(broker::SetPolicy{"/", policy});
  apply(broker::SetNodeHealth{kLocalNode, 7, broker::NodeHealth::failed_disk});
  REQUIRE(queue.mirrored_by(kLocalNode));

  cluster::LayoutReader reader(catalog, {.rebalance = broker::RebalanceScope()});
  WorkBudget work;
  work.refill();
  REQUIRE(reader.read_some(catalog, work));
  CHECK_FALSE(reader.take().queues.at(0).is_selected);
}

}  // namespace warren::layout_test
