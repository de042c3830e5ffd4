#include "cluster/failure_detector.hpp"

#include <doctest/doctest.h>

namespace warren::failure_detector_test {

using namespace warren::cluster;

namespace {

const NodeId kNodeA(1), kNodeB(2), kNodeC(3);
const std::vector<NodeId> kAll = {kNodeA, kNodeB, kNodeC};

// Node A of three. B and C report every 100 ms unless they are unresponsive.
struct DetectorFixture {
  FailureDetector detector{kNodeA, {100, 1000}, 0};
  Instant now = 0;
  DetectorEffects collected;

  DetectorFixture() { step(ClusterMembers{kAll}); }
  void step(const DetectorInput& input) {
    DetectorEffects effects;
    detector.step(input, now, effects);
    collected.became_unreachable.insert(collected.became_unreachable.end(), effects.became_unreachable.begin(),
                                        effects.became_unreachable.end());
    collected.became_reachable.insert(collected.became_reachable.end(), effects.became_reachable.begin(),
                                      effects.became_reachable.end());
    collected.proposals.insert(collected.proposals.end(), effects.proposals.begin(), effects.proposals.end());
    collected.heartbeats = effects.heartbeats;
  }
  // B reports these nodes as unreachable; C reports none, or is unresponsive.
  void advance(Instant ms, bool c_speaks, const std::vector<NodeId>& b_sees_down) {
    for (const Instant end = now + ms; now < end;) {
      now += 100;
      step(ObserverReport{kNodeB, b_sees_down});
      if (c_speaks) step(ObserverReport{kNodeC, {}});
      step(DetectorTick{});
    }
  }
};

}  // namespace

TEST_CASE("an unresponsive peer becomes unreachable after the timeout, and not before") {
  DetectorFixture watch;
  watch.advance(1000, false, {});
  CHECK_FALSE(watch.detector.is_unreachable(kNodeC));
  watch.advance(100, false, {});
  CHECK(watch.detector.is_unreachable(kNodeC));
  CHECK(watch.collected.became_unreachable == std::vector<NodeId>{kNodeC});
  CHECK(watch.collected.proposals.empty());
}

TEST_CASE("a peer whose port refuses connections is unreachable without a timeout") {
  DetectorFixture watch;
  watch.advance(100, true, {});
  watch.step(ConnectionRefused{kNodeC});
  watch.step(ConnectionRefused{kNodeC});
  CHECK(watch.detector.is_unreachable(kNodeC));
  CHECK(watch.collected.became_unreachable == std::vector<NodeId>{kNodeC});
  watch.advance(100, true, {});
  CHECK_FALSE(watch.detector.is_unreachable(kNodeC));
}

TEST_CASE("a majority of observers causes a proposal, repeated until it is committed") {
  DetectorFixture watch;
  watch.advance(1200, false, {});
  CHECK(watch.collected.proposals.empty());
  watch.advance(100, false, {kNodeC});
  REQUIRE(watch.collected.proposals.size() == 1);
  CHECK(watch.collected.proposals[0].node == kNodeC);
  CHECK(watch.collected.proposals[0].down);
  watch.advance(300, false, {kNodeC});
  CHECK(watch.collected.proposals.size() == 4);
  watch.step(NodeLiveness{kNodeC, true});
  watch.collected.proposals.clear();
  watch.advance(300, false, {kNodeC});
  CHECK(watch.collected.proposals.empty());
}

TEST_CASE("a node that returns is proposed to be up when a majority reaches it, itself included") {
  DetectorFixture watch;
  watch.advance(1200, false, {kNodeC});
  watch.step(NodeLiveness{kNodeC, true});
  watch.collected.proposals.clear();
  watch.advance(100, true, {kNodeC});
  CHECK(watch.collected.became_reachable == std::vector<NodeId>{kNodeC});
  REQUIRE(watch.collected.proposals.size() == 1);
  CHECK_FALSE(watch.collected.proposals[0].down);
}

TEST_CASE("a stall shorter than the timeout has no effect") {
  DetectorFixture watch;
  watch.advance(500, true, {});
  watch.advance(900, false, {});
  watch.advance(500, true, {});
  CHECK(watch.collected.became_unreachable.empty());
  CHECK(watch.collected.proposals.empty());
}

TEST_CASE("a node that was stalled itself does not count that time against its peers") {
  DetectorFixture watch;
  watch.advance(500, true, {});
  watch.now += 60'000;
  watch.step(DetectorTick{});
  CHECK(watch.collected.became_unreachable.empty());
  watch.advance(1100, false, {});
  CHECK(watch.collected.became_unreachable == std::vector<NodeId>{kNodeC});
}

TEST_CASE("a lost connection between two of three nodes marks neither as down") {
  DetectorFixture watch;
  watch.advance(3000, true, {kNodeC});  // B does not reach C, A does
  CHECK(watch.detector.reachability(kNodeB, kNodeC) == Reachability::unreachable);
  CHECK(watch.detector.reachability(kNodeC, kNodeB) == Reachability::reachable);
  CHECK(watch.detector.reachability(kNodeA, kNodeC) == Reachability::reachable);
  CHECK(watch.collected.proposals.empty());
}

TEST_CASE("a node that has just started does not report a peer as reachable before its first message") {
  DetectorFixture watch;
  CHECK(watch.detector.unresponsive_peers() == std::vector<NodeId>{kNodeB, kNodeC});
  watch.advance(100, false, {});
  CHECK(watch.detector.unresponsive_peers() == std::vector<NodeId>{kNodeC});
  CHECK(watch.detector.reachability(kNodeA, kNodeC) == Reachability::unknown);
  CHECK(watch.detector.reachability(kNodeC, kNodeA) == Reachability::unknown);
}

TEST_CASE("a peer is unresponsive after three missed heartbeats, and its last report no longer shows whom it reaches") {
  DetectorFixture watch;
  watch.advance(100, true, {});
  watch.advance(300, false, {});
  CHECK(watch.detector.reachability(kNodeC, kNodeB) == Reachability::reachable);
  watch.advance(100, false, {});
  CHECK(watch.detector.unresponsive_peers() == std::vector<NodeId>{kNodeC});
  CHECK(watch.detector.reachability(kNodeC, kNodeB) == Reachability::unknown);
}

TEST_CASE("outdated reports do not count") {
  DetectorFixture watch;
  watch.advance(200, true, {kNodeC});
  // B becomes unresponsive, too: its last report must not mark C as down.
  for (int i = 0; i < 20; ++i) {
    watch.now += 100;
    watch.step(DetectorTick{});
  }
  CHECK(watch.detector.reachability(kNodeB, kNodeC) == Reachability::unknown);
  CHECK(watch.collected.became_unreachable.size() == 2);
  CHECK(watch.collected.proposals.empty());
}

TEST_CASE("heartbeats go to all other members at the configured interval") {
  DetectorFixture watch;
  watch.now = 100;
  watch.step(DetectorTick{});
  CHECK(watch.collected.heartbeats == std::vector<NodeId>{kNodeB, kNodeC});
  watch.now = 150;
  watch.step(DetectorTick{});
  CHECK(watch.collected.heartbeats.empty());
}

TEST_CASE("only members are watched, and reports by or about other nodes are dropped") {
  DetectorFixture watch;
  watch.step(ObserverReport{NodeId(9), {kNodeC}});
  watch.step(ObserverReport{kNodeB, {NodeId(9)}});
  CHECK(watch.detector.reachability(NodeId(9), kNodeC) == Reachability::unknown);
  CHECK(watch.detector.reachability(kNodeB, NodeId(9)) == Reachability::reachable);
  watch.step(ClusterMembers{{kNodeA, kNodeB}});
  watch.advance(3000, false, {});
  CHECK(watch.collected.became_unreachable.empty());
}

}  // namespace warren::failure_detector_test
