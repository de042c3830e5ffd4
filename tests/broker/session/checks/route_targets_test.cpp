#include "broker/session/checks/route_targets.hpp"

#include <doctest/doctest.h>

#include "tests/broker/session/surroundings.hpp"

namespace warren::route_targets_test {

using namespace warren::broker;
using namespace warren::broker::session;
using namespace warren::broker::session::testing;

TEST_CASE("a single node reaches all queues") {
  SessionFixture around;
  const QueueRef queues[] = {around.declare_queue("a"), around.declare_queue("b")};
  RouteTargets targets;
  resolve_targets(around.catalog, kNode, queues, targets);
  CHECK(targets.queues.size() == 2);
  CHECK(targets.remote_nodes.empty());
  CHECK(targets.unavailable.empty());
}

TEST_CASE("queues of running nodes are available, queues of other nodes are not") {
  SessionFixture around;
  const NodeId two = around.add_node("two@here");
  const NodeId three = around.add_node("three@here");
  const QueueRef queues[] = {around.declare_queue("a"),
                             around.declare_queue("b", two, true),
                             around.declare_queue("c", three, true),
                             around.declare_queue("d", two, true),
                             {QueueId(99), Epoch(1)}};
  RouteTargets targets;
  resolve_targets(around.catalog, kNode, queues, targets);
  CHECK(targets.queues.size() == 5);
  CHECK(targets.remote_nodes == std::vector{two, three});
  CHECK(targets.unavailable.empty());
  around.apply(NodeDown{two, 1});
  resolve_targets(around.catalog, kNode, queues, targets);
  CHECK(targets.queues == std::vector{queues[0], queues[2], queues[4]});
  CHECK(targets.remote_nodes == std::vector{three});
  CHECK(targets.unavailable == std::vector{queues[1], queues[3]});
  CHECK(is_available(around.catalog, kNode, kNode));
  CHECK_FALSE(is_available(around.catalog, two, kNode));
  CHECK_FALSE(is_available(around.catalog, NodeId(77), kNode));
}

}  // namespace warren::route_targets_test
