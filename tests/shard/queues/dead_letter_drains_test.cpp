#include "shard/queues/dead_letter_drains.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::dead_letter_drains_test {

using shard::DeadLetterDrains;

namespace {

constexpr QueueId kFirst{1};
constexpr QueueId kSecond{2};
constexpr SessionRef kOwner{SessionId(5), NodeId(1), 0};
constexpr Instant kLimit_ms = 10'000;
constexpr Instant kStall_ms = DeadLetterDrains::kStall_ms;
constexpr DeadLetterDrains::Backlog kOnDisk{.dead = 5, .is_on_disk = true};

struct DrainFixture {
  DeadLetterDrains drains{kLimit_ms};
  std::vector<broker::CatalogProposal> released;
};

}  // namespace

TEST_CASE_FIXTURE(DrainFixture,
                  "a drain lasts while dead letters are finished or unanswered, but not beyond its limit") {
  REQUIRE(drains.begin(kFirst, kOnDisk, 0));
  for (Instant now = 1000; now < kLimit_ms; now += 1000) {
    const bool is_unanswered = now > kLimit_ms / 2;
    CHECK_FALSE(drains.step(kFirst, {5, true, is_unanswered, is_unanswered}, is_unanswered ? 0 : 1, now, released));
    REQUIRE(drains.contains(kFirst));
  }
  CHECK(drains.deadline(kFirst) == kLimit_ms);
  CHECK(drains.step(kFirst, kOnDisk, 1, kLimit_ms, released));
  CHECK_FALSE(drains.contains(kFirst));
}

TEST_CASE_FIXTURE(DrainFixture, "a stalled drain is abandoned, and only its own deletion need not wait again") {
  REQUIRE(drains.begin(kFirst, kOnDisk, 0));
  CHECK(drains.deadline(kFirst) == kStall_ms);
  CHECK(drains.step(kFirst, kOnDisk, 0, kStall_ms, released));
  CHECK(drains.deadline(kFirst) == kNever);
  SUBCASE("the deletion arrives") { CHECK_FALSE(drains.begin(kFirst, kOnDisk, kStall_ms)); }
  SUBCASE("the deletion was lost with its connection") {}
  CHECK(drains.begin(kFirst, kOnDisk, 2 * kStall_ms));
}

TEST_CASE_FIXTURE(DrainFixture, "a drain awaits messages in memory, but no later ones and no stuck target") {
  CHECK_FALSE(drains.begin(kFirst, {.dead = 5, .is_stuck = true}, 0));
  REQUIRE(drains.begin(kFirst, {.dead = 5}, 0));
  CHECK_FALSE(drains.step(kFirst, {.dead = 7}, 4, 1, released));
  CHECK(drains.contains(kFirst));
  CHECK_FALSE(drains.step(kFirst, {.dead = 9}, 1, 2, released));
  CHECK_FALSE(drains.contains(kFirst));
}

TEST_CASE_FIXTURE(DrainFixture, "the cleanup of a connection waits for the last of its draining queues") {
  broker::CatalogProposal cleanup{{}, {}, broker::DeleteExclusiveQueues{kOwner}};
  CHECK_FALSE(drains.hold(kOwner, cleanup));
  for (const QueueId queue : {kFirst, kSecond, kSecond}) {
    REQUIRE(drains.begin(queue, kOnDisk, 0));
    drains.await(queue, kOwner);
  }
  CHECK(drains.hold(kOwner, cleanup));
  CHECK_FALSE(drains.step(kFirst, {}, 5, 1, released));
  CHECK(released.empty());
  CHECK_FALSE(drains.take_released(kOwner));
  drains.forget(kSecond, released);
  CHECK(released.size() == 1);
  CHECK(drains.take_released(kOwner));
  CHECK_FALSE(drains.take_released(kOwner));
}

}  // namespace warren::dead_letter_drains_test
