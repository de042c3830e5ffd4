#include "cluster/controller/members/health.hpp"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <variant>
#include <vector>

#include "tests/cluster/controller/test_view.hpp"

namespace warren::health_test {

using namespace warren::cluster;

namespace {

constexpr DiskStatus kFast{1000, 0};
constexpr DiskStatus kSlow{20'000, 0};
constexpr DiskStatus kHung{1000, 1500};

// The leader of a cluster. Its proposals are applied at once.
struct JudgingLeader : cluster::testing::TestView {
  explicit JudgingLeader(std::uint32_t nodes = 3) : TestView(nodes), disks(nodes, kFast) {}

  // Returns the verdicts in that time, as "2:slow 2:healthy".
  std::string run(Instant ms) {
    static constexpr std::array kWords{"healthy", "partly reachable", "slow", "failed"};
    std::string verdicts;
    for (const Instant end = now + ms; now < end; now += 100) {
      receive_heartbeats();
      StepEffects effects(0);
      monitor.step(CheckHealth{disks[0]}, view(), now, effects);
      for (const OwnCommand& own : effects.commands) {
        const auto& verdict = std::get<broker::SetNodeHealth>(own.command);
        verdicts += (verdicts.empty() ? "" : " ") + std::to_string(verdict.node.value) + ":" +
                    kWords[static_cast<std::size_t>(verdict.health)];
        REQUIRE(catalog.apply(own.command).ok());
      }
      hand_overs += effects.raft_inputs.size();
    }
    return verdicts;
  }
  void receive_heartbeats() {
    DetectorEffects ignored;
    for (NodeId node(2); node.value <= disks.size(); ++node.value) {
      NodeStatus status;
      status.disk = disks[node.value - 1];
      peer_statuses.on_status(node, status);
      detector.step(MessageReceived{node}, now, ignored);
      detector.step(ObserverReport{node, node == NodeId(2) ? unreachable_from_second : std::vector<NodeId>()}, now,
                    ignored);
    }
  }

  HealthMonitor monitor;
  std::vector<DiskStatus> disks;
  std::vector<NodeId> unreachable_from_second;
  std::size_t hand_overs = 0;
  Instant now = 0;
};

}  // namespace

TEST_CASE_FIXTURE(JudgingLeader, "a hung disk counts as failed at once, and as healthy only ten seconds after that") {
  disks[1] = kHung;
  CHECK(run(100) == "2:failed");
  disks[1] = kFast;
  CHECK(run(10'000) == "");
  CHECK(run(100) == "2:healthy");
  CHECK(hand_overs == 0);
}

TEST_CASE_FIXTURE(JudgingLeader, "a disk counts as slow when it has been so for three seconds") {
  disks[2] = kSlow;
  CHECK(run(3000) == "");
  SUBCASE("without a pause") { CHECK(run(100) == "3:slow"); }
  SUBCASE("with a pause") {
    disks[2] = kFast;
    run(100);
    disks[2] = kSlow;
    CHECK(run(3000) == "");
  }
}

TEST_CASE_FIXTURE(JudgingLeader, "no node is unhealthy unless its disk stands out") {
  SUBCASE("all are slow") { disks = {kSlow, kSlow, DiskStatus{60'000, 0}}; }
  SUBCASE("all hang") { disks = {kHung, kHung, kHung}; }
  SUBCASE("most are slow") { disks = {kSlow, kSlow, kFast}; }
  SUBCASE("the other disks are idle") { disks = {kSlow, DiskStatus{}, DiskStatus{}}; }
  SUBCASE("the slowest is fast enough") { disks = {DiskStatus{9000, 0}, kFast, kFast}; }
  CHECK(run(60'000) == "");
  CHECK(hand_overs == 0);
}

TEST_CASE_FIXTURE(JudgingLeader, "a disk that hangs now and then gets one verdict") {
  std::string verdicts;
  for (int round = 0; round < 10; ++round) {
    disks[1] = kHung;
    verdicts += run(500);
    disks[1] = kFast;
    verdicts += run(5000);
  }
  CHECK(verdicts == "2:failed");
}

TEST_CASE_FIXTURE(JudgingLeader, "an unhealthy leader hands over its leadership, at most every two seconds") {
  disks[0] = kHung;
  CHECK(run(2100) == "1:failed");
  CHECK(hand_overs == 1);
  run(100);
  CHECK(hand_overs == 2);
}

TEST_CASE_FIXTURE(JudgingLeader, "both ends of a broken link count as partly reachable") {
  unreachable_from_second = {NodeId(3)};
  CHECK(run(60'000) == "2:partly reachable 3:partly reachable");
}

TEST_CASE_FIXTURE(JudgingLeader, "a follower judges no node") {
  raft.role = raft::Role::follower;
  disks[1] = kHung;
  CHECK(run(1000) == "");
}

TEST_CASE_FIXTURE(JudgingLeader, "a disk does not count as failed just because other busy ones have answered first") {
  SUBCASE("on the leader") {}
  SUBCASE("on a node that leads only afterwards") { raft.role = raft::Role::follower; }
  disks = {kHung, kHung, kHung};
  run(100);
  raft.role = raft::Role::leader;
  disks = {kFast, kHung, kFast};
  CHECK(run(9000) == "");
  CHECK(run(1000) == "2:failed");
}

TEST_CASE_FIXTURE(JudgingLeader, "the former wait of a failed disk does not excuse the next disk that hangs") {
  disks[1] = kHung;
  CHECK(run(100) == "2:failed");
  disks = {kFast, kFast, kHung};
  CHECK(run(100) == "3:failed");
}

TEST_CASE_FIXTURE(JudgingLeader, "a commit on a busy device may take several times as long as the fsyncs of peers") {
  disks = {DiskStatus{1000, 250}, DiskStatus{1000, 1800}, kFast};
  CHECK(run(1000) == "");
  disks[1].wait_ms = 4000;
  CHECK(run(100) == "2:failed");
}

TEST_CASE("two disks of five that wait at once count as failed only after ten seconds") {
  JudgingLeader leader(5);
  leader.disks[1] = leader.disks[2] = kHung;
  CHECK(leader.run(1000) == "");
  leader.disks[1] = leader.disks[2] = DiskStatus{1000, 10'000};
  CHECK(leader.run(200) == "2:failed 3:failed");
}

TEST_CASE_FIXTURE(JudgingLeader, "slow fsyncs do not count while the other disks stall for as long") {
  disks[2] = DiskStatus{200'000, 0};
  for (int stall = 0; stall < 10; ++stall) {
    disks[0] = disks[1] = DiskStatus{1000, 300};
    CHECK(run(100) == "");
    disks[0] = disks[1] = kFast;
    CHECK(run(4000) == "");
  }
  CHECK(run(10'000) == "3:slow");
}

}  // namespace warren::health_test
