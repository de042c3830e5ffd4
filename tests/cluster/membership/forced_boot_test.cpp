#include "cluster/membership/forced_boot.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::forced_boot_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::NodeKind;

namespace {

struct ThreeNodes {
  ThreeNodes() {
    cluster.start({NodeKind::disc, NodeKind::disc, NodeKind::disc});
    cluster.advance(500);
  }

  ForcedBootEffects step(ForcedBoot& boot) {
    ControllerNode& node = cluster.node(3);
    ForcedBootEffects effects;
    boot.step({node.identity, *node.catalog, *node.controller}, cluster.now, effects);
    return effects;
  }

  ControllerCluster cluster;
};

}  // namespace

TEST_CASE_FIXTURE(ThreeNodes, "a forced boot changes nothing on a node that finds its cluster") {
  ForcedBoot boot(0, {});
  const ForcedBootEffects effects = step(boot);
  CHECK_FALSE(effects.force_recovery);
  CHECK(effects.is_finished);
}

TEST_CASE_FIXTURE(ThreeNodes,
                  "a node without a leader waits, then forces one recovery and removes the forgotten nodes") {
  cluster.node(1).frozen = cluster.node(2).frozen = true;
  cluster.advance(3000);
  ForcedBoot boot(ForcedBoot::kWait_ms, {{NodeId(1), 0}});
  const ForcedBootEffects waiting = step(boot);
  CHECK_FALSE((waiting.force_recovery || waiting.is_finished || !waiting.removals.empty()));
  cluster.advance(ForcedBoot::kWait_ms);
  const ForcedBootEffects forced = step(boot);
  CHECK(forced.force_recovery);
  CHECK(forced.removals.size() == 1);
  CHECK_FALSE(step(boot).force_recovery);
}

}  // namespace warren::forced_boot_test
