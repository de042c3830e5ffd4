#include "cluster/partition/isolation.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_view.hpp"

namespace warren::isolation_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;

namespace {

// Node 1 cannot reach node 2, and node 3 reaches both.
struct IsolationFixture {
  IsolationFixture() {
    // Node 2, because it has the higher id.
    cluster.identity.self = NodeId(2);
    survey.members = {{NodeId(2), "n2"}, {NodeId(1), "n1", broker::NodeKind::disc, false}, {NodeId(3), "n3"}};
    survey.partials = {{NodeId(1), {NodeId(3)}}};
  }
  void step(Instant now) { isolation.step(survey, true, cluster.view(), now, effects); }

  TestView cluster{3};
  PartitionSurvey survey;
  Isolation isolation;
  StepEffects effects{0};
};

}  // namespace

TEST_CASE("a node isolates itself from the nodes that reach both sides, once the partial partition lasts") {
  IsolationFixture fixture;
  fixture.step(1000);
  fixture.step(1900);
  CHECK_FALSE(fixture.isolation.ignores(NodeId(3)));
  fixture.step(2000);
  CHECK(fixture.isolation.ignores(NodeId(3)));
  CHECK_FALSE(fixture.isolation.ignores(NodeId(1)));
  CHECK(fixture.effects.output.log_lines.size() == 1);
}

TEST_CASE("the isolation ends when the other side is reachable again") {
  IsolationFixture fixture;
  fixture.step(1000);
  fixture.step(2000);
  fixture.survey.partials.clear();
  fixture.survey.members[1].is_reachable = true;
  fixture.step(2100);
  CHECK_FALSE(fixture.isolation.ignores(NodeId(3)));
}

TEST_CASE("the isolation ends soon after this node has another generation, or after a long time") {
  for (const bool recovers : {false, true}) {
    IsolationFixture fixture;
    fixture.step(1000);
    fixture.step(2000);
    fixture.survey.partials.clear();
    if (recovers) fixture.cluster.generation.id = 8;
    fixture.step(3000);
    CHECK(fixture.isolation.ignores(NodeId(3)));
    fixture.step(4000);
    CHECK(fixture.isolation.ignores(NodeId(3)) == !recovers);
    fixture.step(12'000);
    CHECK_FALSE(fixture.isolation.ignores(NodeId(3)));
  }
}

}  // namespace warren::isolation_test
