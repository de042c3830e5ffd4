#include "cluster/netsplit/partial_netsplit.hpp"

#include <doctest/doctest.h>

namespace warren::partial_netsplit_test {

using namespace warren::cluster;

namespace {

// Node 1 reaches node 3, which reports the nodes that it cannot reach. Node 2 is unresponsive.
struct PartialNetsplitFixture {
  PartialNetsplitFixture() {
    step(cluster::ClusterMembers{{NodeId(1), NodeId(2), NodeId(3)}});
    for (int i = 0; i < 10; ++i) report({});
  }
  void report(std::vector<NodeId> third_sees_down) {
    now += 100;
    step(cluster::ObserverReport{NodeId(3), std::move(third_sees_down)});
    step(cluster::DetectorTick{});
  }
  void step(const cluster::DetectorInput& input) {
    cluster::DetectorEffects effects;
    detector.step(input, now, effects);
  }

  Instant now = 1000;
  cluster::FailureDetector detector{NodeId(1), {.heartbeat_ms = 100, .down_after_ms = 600}, 1000};
  std::vector<MemberView> members{{NodeId(1), "a@h", true}, {NodeId(2), "b@h", false}, {NodeId(3), "c@h", true}};
};

}  // namespace

TEST_CASE("a node that a third node reaches is partially partitioned, not down") {
  PartialNetsplitFixture seen;
  const std::vector<PartialNetsplit> gaps = find_partial_netsplits(NodeId(1), seen.members, seen.detector);
  REQUIRE(gaps.size() == 1);
  CHECK(gaps[0].node == NodeId(2));
  CHECK(gaps[0].bridges == std::vector<NodeId>{NodeId(3)});
}

TEST_CASE("a node that no other node reaches is down") {
  PartialNetsplitFixture seen;
  seen.report({NodeId(2)});
  CHECK(find_partial_netsplits(NodeId(1), seen.members, seen.detector).empty());
}

TEST_CASE("a third node that has no message from a node yet does not reach it") {
  PartialNetsplitFixture seen;
  seen.step(cluster::ObserverReport{NodeId(3), {}, {NodeId(2)}});
  CHECK(find_partial_netsplits(NodeId(1), seen.members, seen.detector).empty());
}

TEST_CASE("a third node that has removed a node does not reach it") {
  PartialNetsplitFixture seen;
  seen.step(cluster::ObserverReport{.observer = NodeId(3), .unreachable = {}, .peers = {NodeId(1)}});
  CHECK(find_partial_netsplits(NodeId(1), seen.members, seen.detector).empty());
}

TEST_CASE("a partial partition must last longer than the reports of an ended node can differ") {
  CHECK(partial_for_ms({.heartbeat_ms = 100, .down_after_ms = 600}) == 1000);
  CHECK(partial_for_ms({.heartbeat_ms = 2000, .down_after_ms = 10'000}) > 2 * 3 * 2000);
}

}  // namespace warren::partial_netsplit_test
