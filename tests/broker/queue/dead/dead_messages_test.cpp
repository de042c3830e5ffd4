#include "broker/queue/dead/dead_messages.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::dead_messages_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr QueueId kTarget{5};

void add(DeadMessages& dead, Position first, Position last, Position stride = 1) {
  for (Position position = first; position <= last; position += stride)
    dead.add({position, DeathReason::expired}, 0, {message(std::to_string(position)), position}, 0);
  dead.release_all();
}

std::vector<Position> finished(DeadMessages& dead) {
  std::vector<Position> positions;
  dead.take_finished([&](const DeadMessages::Finished& one) { positions.push_back(one.position); });
  return positions;
}

}  // namespace

TEST_CASE("consecutive dead messages share one record") {
  DeadMessages one, many, scattered;
  add(one, 1, 1);
  add(many, 1, 10'000);
  add(scattered, 1, 20, 2);
  CHECK(many.record_bytes() == one.record_bytes());
  CHECK(scattered.record_bytes() == 10 * one.record_bytes());
}

TEST_CASE("a dead message is finished when the claims of all its targets have ended") {
  DeadMessages dead;
  add(dead, 1, 1);
  const DeadMessage taken = dead.take();
  dead.add_claims(1, 2);
  dead.park(taken, kTarget);
  for (int i = 0; i < 2; ++i) dead.end_claim(1, DeadMessages::Outcome::confirmed);
  CHECK(finished(dead).empty());
  dead.end_claim(dead.take(kTarget).position, DeadMessages::Outcome::confirmed);
  CHECK(finished(dead) == std::vector<Position>{1});
  CHECK(dead.empty());
  CHECK(dead.record_bytes() == 0);
  CHECK(dead.bodies().bytes() == 0);
}

TEST_CASE("a rejected dead message returns before those that were parked meanwhile") {
  DeadMessages dead;
  add(dead, 1, 3);
  const DeadMessage first = dead.take();
  dead.park(dead.take(), kTarget);
  dead.park_first(first, kTarget);
  CHECK(dead.take(kTarget).position == 1);
  CHECK(dead.take(kTarget).position == 2);
  CHECK_FALSE(dead.has_parked());
}

TEST_CASE("unroutable dead messages are retried before the waiting ones") {
  DeadMessages dead;
  add(dead, 1, 3);
  for (int i = 0; i < 2; ++i) dead.park(dead.take(), DeadMessages::kNoRoute);
  dead.retry_unroutable();
  for (const Position position : {1, 2, 3}) CHECK(dead.take().position == position);
}

TEST_CASE("the dead messages of a mirrored queue wait until the mirrors know of them") {
  QueueFixture f;
  WalRecordWriter replication;
  f.effects.replication = &replication;
  DeadMessages dead;
  for (const Position position : {1, 2}) {
    dead.add({position}, 0, {message("m"), position}, 0);
    dead.end_batch({}, f.effects);
  }
  const std::vector<Delivery> events = f.take_events<Delivery>();
  REQUIRE(events.size() == 2);
  CHECK_FALSE(dead.can_take_waiting());
  dead.on_replicated(events[0].position, true);
  CHECK(dead.take().is_repeated);
  CHECK_FALSE(dead.can_take_waiting());
  dead.on_replicated(events[1].position, false);
  CHECK_FALSE(dead.take().is_repeated);
}

}  // namespace warren::dead_messages_test
