#include "cluster/partition/generation_tracker.hpp"

#include <doctest/doctest.h>

namespace warren::generation_tracker_test {

using namespace warren::cluster;

namespace {

const LogGeneration kRoot{1, {}, ""};
const LogGeneration kOfA{10, {1}, "a@h"};
const LogGeneration kOfB{20, {1}, "b@h"};
constexpr Instant kDownAfter_ms = 600;
constexpr Instant kLeaderlessFor_ms = kDownAfter_ms + GenerationTracker::kLeaderlessFor_ms;
using ActionType = PartitionAction::Type;

PartitionStatus status_of(const LogGeneration& generation, bool settled = true) {
  PartitionStatus status;
  status.generation = generation;
  status.is_serving = settled;
  status.is_voter = true;
  status.last = {1, 10};
  return status;
}

// Node 1 of three disc nodes.
struct TrackerFixture {
  GenerationTracker tracker;
  LocalView local{NodeId(1), kRoot};
  Instant now = 0;

  explicit TrackerFixture(Instant down_after_ms = kDownAfter_ms) : tracker(0, down_after_ms) {
    tracker.set_members({NodeId(2), NodeId(3)}, {NodeId(2), NodeId(3)});
    local.is_serving = local.can_force_recovery = true;
    local.last = {1, 10};
  }
  void on_status(std::uint32_t from, PartitionStatus status) {
    status.last_stamp = static_cast<std::uint64_t>(now);
    tracker.on_status(NodeId(from), std::move(status), local.generation, now);
  }
  PartitionAction update(Instant at) { return tracker.update(local, now = at); }
};

}  // namespace

TEST_CASE(
    "nodes are partitioned if they served clients with different generations and lost contact, until one follows") {
  TrackerFixture one;
  one.on_status(2, status_of(kRoot));
  CHECK(one.update(100).began.empty());
  one.tracker.on_unreachable(NodeId(2), one.now);
  one.now = 2000;
  one.on_status(2, status_of(kOfB));
  CHECK(one.update(2000).began == std::vector<NodeId>{NodeId(2)});
  CHECK(one.tracker.partitioned(NodeId(2)));
  CHECK(one.update(2100).type == ActionType::none);
  one.now = 2200;
  one.on_status(2, status_of(kRoot, false));
  CHECK(one.update(2200).ended == std::vector<NodeId>{NodeId(2)});
  CHECK_FALSE(one.tracker.partitioned(NodeId(2)));
}

TEST_CASE("a starting disc node follows no generation that has missed a change of the members of a queue") {
  for (const std::uint64_t theirs : {4, 5}) {
    TrackerFixture one;
    one.local.is_serving = false;
    one.local.members_version = 5;
    PartitionStatus status = status_of(kOfB);
    status.members_version = theirs;
    one.on_status(2, status);
    one.on_status(3, status);
    CHECK(one.update(100).type == (theirs == 5 ? ActionType::follow : ActionType::none));
  }
}

TEST_CASE("a starting disc node that can neither follow its peers nor get their votes forces a recovery") {
  TrackerFixture one;
  one.local.is_serving = false;
  one.local.has_no_leader = true;
  one.local.members_version = 5;
  for (const Instant at : {Instant{0}, kLeaderlessFor_ms}) {
    one.now = at;
    one.on_status(2, status_of(kOfB));
    CHECK(one.update(at).type == (at == 0 ? ActionType::none : ActionType::force_recovery));
  }
}

TEST_CASE("nodes with the same generation are not partitioned, however long they were unreachable") {
  TrackerFixture one;
  one.tracker.on_unreachable(NodeId(2), one.now);
  one.now = 60'000;
  one.on_status(2, status_of(kRoot));
  CHECK(one.update(60'000).began.empty());
}

TEST_CASE("a status that was sent before a partition and arrives after it is ignored") {
  TrackerFixture one;
  one.on_status(2, status_of(kRoot));
  one.tracker.on_unreachable(NodeId(2), 1000);
  one.now = 2000;
  PartitionStatus late = status_of(kRoot);
  late.stamp = 77;
  late.last_stamp = 999;
  one.tracker.on_status(NodeId(2), late, one.local.generation, 2000);
  CHECK(one.tracker.last_stamp_of(NodeId(2)) == 77);
  CHECK(one.tracker.status_of(NodeId(2), 2000) == nullptr);
  one.on_status(2, status_of(kOfB));
  CHECK(one.update(2000).began == std::vector<NodeId>{NodeId(2)});
}

TEST_CASE("a node is partitioned if the other one reports it") {
  TrackerFixture one;
  one.on_status(2, status_of(kRoot));
  PartitionStatus status = status_of(kOfB);
  status.partitioned = {NodeId(1)};
  one.on_status(2, status);
  CHECK(one.update(100).began == std::vector<NodeId>{NodeId(2)});
}

TEST_CASE("a node follows another one of its partition that forced a recovery; of two, the one with the lower name") {
  TrackerFixture one;
  one.on_status(2, status_of(kRoot));
  one.on_status(2, status_of(kOfB));
  const PartitionAction first = one.update(100);
  CHECK(first.type == ActionType::follow);
  CHECK(first.generation.id == kOfB.id);
  one.local.generation = kOfA;
  CHECK(one.update(200).type == ActionType::none);
}

TEST_CASE("without a majority a disc node forces a recovery, first the one with the longest log") {
  TrackerFixture one;
  one.local.has_lost_majority = true;
  CHECK(one.update(0).type == ActionType::none);
  CHECK(one.update(GenerationTracker::kRecoverAfter_ms).type == ActionType::force_recovery);
  TrackerFixture late;
  PartitionStatus ahead = status_of(kRoot);
  ahead.last = {1, 11};
  late.local.has_lost_majority = true;
  for (Instant at = 0; at < GenerationTracker::kRecoverAfter_ms + GenerationTracker::kRecoveryStagger_ms; at += 100) {
    late.now = at;
    late.on_status(2, ahead);
    CHECK(late.update(at).type == ActionType::none);
  }
  CHECK(late.update(GenerationTracker::kRecoverAfter_ms + GenerationTracker::kRecoveryStagger_ms).type ==
        ActionType::force_recovery);
}

TEST_CASE("a majority without a leader forces a recovery after a while, but never a node that may not") {
  TrackerFixture one;
  one.local.has_no_leader = true;
  CHECK(one.update(0).type == ActionType::none);
  CHECK(one.update(kLeaderlessFor_ms - 1).type == ActionType::none);
  CHECK(one.update(kLeaderlessFor_ms).type == ActionType::force_recovery);
  TrackerFixture ram;
  ram.local.has_no_leader = ram.local.has_lost_majority = true;
  ram.local.can_force_recovery = false;
  CHECK(ram.update(0).type == ActionType::none);
  CHECK(ram.update(60'000).type == ActionType::none);
}

TEST_CASE("a starting node first looks for nodes that serve clients, and follows them") {
  TrackerFixture one;
  one.local.is_serving = false;
  one.local.generation = kOfA;
  CHECK(one.update(0).type == ActionType::none);
  CHECK(one.tracker.must_wait());
  one.now = 500;
  one.on_status(2, status_of(kRoot));
  CHECK(one.update(500).type == ActionType::none);
  one.now = 1000;
  one.on_status(2, status_of(kRoot));
  const PartitionAction decision = one.update(GenerationTracker::kDiscovery_ms);
  CHECK(decision.type == ActionType::follow);
  CHECK(decision.generation.id == kRoot.id);
  CHECK(one.tracker.must_wait());
}

TEST_CASE("a starting node stays with nodes that serve clients with its own generation") {
  TrackerFixture one;
  one.local.is_serving = false;
  one.on_status(2, status_of(kOfB));
  one.on_status(3, status_of(kRoot));
  CHECK(one.update(100).type == ActionType::none);
  CHECK_FALSE(one.tracker.must_wait());
}

TEST_CASE("a starting node that finds no serving node continues with its own generation") {
  TrackerFixture one;
  one.local.is_serving = false;
  CHECK(one.update(900).type == ActionType::none);
  CHECK(one.tracker.must_wait());
  CHECK(one.update(1000).type == ActionType::none);
  CHECK_FALSE(one.tracker.must_wait());
}

TEST_CASE("a starting node serves with its own generation only when the silent nodes are unreachable") {
  TrackerFixture one(5000);
  one.local.is_serving = false;
  CHECK(one.update(4900).type == ActionType::none);
  CHECK(one.tracker.must_wait());
  CHECK(one.update(5000).type == ActionType::none);
  CHECK_FALSE(one.tracker.must_wait());
}

TEST_CASE("a node without a leader forces no recovery before the silent nodes are unreachable") {
  TrackerFixture one(10'000);
  one.local.has_no_leader = true;
  CHECK(one.update(0).type == ActionType::none);
  CHECK(one.update(10'000).type == ActionType::none);
  CHECK(one.update(10'000 + GenerationTracker::kLeaderlessFor_ms).type == ActionType::force_recovery);
}

TEST_CASE("a node that begins to serve with another generation while it is in contact is not partitioned") {
  TrackerFixture one;
  one.on_status(2, status_of(kOfB, false));
  one.on_status(2, status_of(kOfB));
  const PartitionAction decision = one.update(100);
  CHECK(decision.began.empty());
  CHECK(decision.type == ActionType::follow);
}

TEST_CASE("nodes that start together all choose the newest generation") {
  TrackerFixture one;
  one.local.is_serving = false;
  one.now = 900;
  one.on_status(2, status_of(kOfA, false));
  one.on_status(3, status_of(kOfB, false));
  const PartitionAction decision = one.update(900);
  CHECK(decision.type == ActionType::follow);
  CHECK(decision.generation.id == kOfA.id);
}

TEST_CASE("a paused node follows a node that forced a recovery, and never forces one itself") {
  TrackerFixture one;
  one.local.is_serving = false;
  one.local.is_paused = true;
  one.local.has_lost_majority = true;
  CHECK(one.update(100).type == ActionType::none);
  CHECK(one.update(9000).type == ActionType::none);
  one.on_status(2, status_of(kOfB));
  CHECK(one.update(9000).type == ActionType::follow);
}

TEST_CASE("a node forces a recovery if the winner that it follows is gone") {
  TrackerFixture one;
  one.local.is_serving = false;
  one.local.is_rejoining = true;
  one.local.generation = kOfB;
  one.on_status(2, status_of(kOfB));
  CHECK(one.update(100).type == ActionType::none);
  one.tracker.on_unreachable(NodeId(2), one.now);
  CHECK(one.update(200).type == ActionType::none);
  CHECK(one.update(200 + kLeaderlessFor_ms).type == ActionType::force_recovery);
}

TEST_CASE("a node without a vote counts for a limited time") {
  TrackerFixture one;
  PartitionStatus status = status_of(kRoot);
  status.is_voter = false;
  CHECK_FALSE(one.tracker.is_voter_in(NodeId(2), kRoot.id, 0).has_value());
  one.on_status(2, status);
  CHECK(one.tracker.is_voter_in(NodeId(2), kRoot.id, 100) == true);
  CHECK(one.tracker.is_voter_in(NodeId(2), kOfA.id, 100) == false);
  CHECK(one.tracker.is_voter_in(NodeId(2), kRoot.id, GenerationTracker::kPromotedWithin_ms) == false);
  // The time begins again when it follows another generation.
  one.now = GenerationTracker::kPromotedWithin_ms;
  status.generation = kOfA;
  one.on_status(2, status);
  CHECK(one.tracker.is_voter_in(NodeId(2), kOfA.id, one.now) == true);
}

TEST_CASE("a status expires, and a generation is served by nodes that are settled in it") {
  TrackerFixture one;
  one.on_status(2, status_of(kOfB));
  one.on_status(3, status_of(kOfA, false));
  CHECK(one.tracker.status_of(NodeId(2), 500) != nullptr);
  CHECK(one.tracker.served_generation(kOfB.id, 500)->recovered_by == "b@h");
  CHECK_FALSE(one.tracker.served_generation(kOfA.id, 500).has_value());
  CHECK(one.tracker.status_of(NodeId(2), GenerationTracker::kStatusValidFor_ms) == nullptr);
  CHECK_FALSE(one.tracker.served_generation(kOfB.id, GenerationTracker::kStatusValidFor_ms).has_value());
}

TEST_CASE("a starting node does not wait for ever for ram nodes without a leader while a disc node serves") {
  TrackerFixture one;
  one.tracker.set_members({NodeId(2), NodeId(3)}, {NodeId(2)});
  one.local.is_serving = false;
  one.local.has_no_leader = true;
  const auto update = [&](Instant at) {
    one.now = at;
    one.on_status(2, status_of(kOfB));
    one.on_status(3, status_of(kRoot));
    return one.update(at).type;
  };
  CHECK(update(0) == ActionType::none);
  CHECK(update(kLeaderlessFor_ms - 1) == ActionType::none);
  CHECK(update(kLeaderlessFor_ms) == ActionType::follow);
}

}  // namespace warren::generation_tracker_test
