#include "shard/routing/order_barriers.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::order_barriers_test {

using namespace warren::shard;
using broker::testing::message;

namespace {

constexpr NodeId kFormerOwner{1};
constexpr NodeId kOwner{3};
constexpr QueueRef kOldEpoch{QueueId(7), Epoch(2)};
constexpr QueueRef kNewEpoch{QueueId(7), Epoch(3)};
constexpr ShardAddress kRoute{kFormerOwner, 1};

struct BarriersFixture {
  // Returns whether the command has to wait.
  bool send(const std::string& body, QueueId queue = kOldEpoch.id) {
    broker::AddressedCommand addressed{{queue, Epoch(2)}, broker::Enqueue{message(body), {}, {}, 1}};
    return barriers.hold(addressed);
  }
  void reply(const QueueRef& queue, bool gone = false, bool exists = true) {
    barriers.on_reply(
        broker::BarrierPassed{queue, gone ? broker::RequestStatus::undeliverable : broker::RequestStatus::processed},
        exists);
  }
  std::vector<std::string> take_released() {
    std::vector<std::string> keys;
    for (const broker::AddressedCommand& addressed : barriers.take_released())
      keys.emplace_back(std::get<broker::Enqueue>(addressed.command).message->routing_key());
    return keys;
  }

  OrderBarriers barriers{6000};
};

using Keys = std::vector<std::string>;

}  // namespace

TEST_CASE_FIXTURE(BarriersFixture, "resends wait only for a barrier behind unnumbered publishes") {
  for (const bool has_publishes : {false, true}) {
    barriers.start(kNewEpoch, kOwner, kRoute, has_publishes, 0);
    CHECK(barriers.awaits_publishes(kNewEpoch.id) == has_publishes);
    CHECK(barriers.take_resendable().empty());
    reply(kNewEpoch);
    CHECK_FALSE(barriers.awaits_publishes(kNewEpoch.id));
    CHECK(barriers.take_resendable() == std::vector<QueueId>(has_publishes ? 1 : 0, kNewEpoch.id));
  }
}

TEST_CASE_FIXTURE(BarriersFixture, "commands for a queue that has moved wait for earlier ones") {
  CHECK_FALSE(send("early"));
  CHECK(barriers.start(kOldEpoch, kOwner, kRoute, true, 0) == kRoute);
  CHECK(send("one"));
  CHECK(send("two"));
  CHECK_FALSE(send("other", QueueId(8)));
  CHECK(take_released().empty());
  reply(kOldEpoch);
  CHECK(take_released() == Keys{"one", "two"});
  CHECK(barriers.idle());
  CHECK_FALSE(send("late"));
}

TEST_CASE_FIXTURE(BarriersFixture, "the wait for confirms of forwarded publishes is limited") {
  barriers.on_owner_change(NodeId(2), 0);
  barriers.on_owner_change(NodeId(2), 1000);
  CHECK(barriers.deadline() == 7000);
  CHECK(barriers.take_expired_owners(6999).empty());
  CHECK(barriers.take_expired_owners(7000) == std::vector<NodeId>{NodeId(2)});
  CHECK(barriers.take_expired_owners(7000).empty());
  CHECK(barriers.deadline() == kNever);
}

TEST_CASE_FIXTURE(BarriersFixture, "commands do not wait if no earlier ones are on another route") {
  CHECK_FALSE(barriers.start(kOldEpoch, kOwner, std::nullopt, true, 0));
  CHECK(barriers.idle());
  CHECK_FALSE(send("one"));
}

TEST_CASE_FIXTURE(BarriersFixture,
                  "if the epoch changes again while commands wait, the next Barrier takes the same route") {
  barriers.start(kOldEpoch, kOwner, kRoute, true, 0);
  CHECK(send("one"));
  CHECK(barriers.start(kNewEpoch, kOwner, std::nullopt, true, 1) == kRoute);
  reply(kOldEpoch);
  CHECK(take_released().empty());
  reply(kNewEpoch);
  CHECK(take_released() == Keys{"one"});
}

TEST_CASE_FIXTURE(BarriersFixture, "commands for a deleted queue do not wait") {
  barriers.start(kOldEpoch, kOwner, kRoute, true, 0);
  CHECK(send("one"));
  reply({kOldEpoch.id, Epoch(1)}, true, false);
  CHECK(take_released() == Keys{"one"});
  CHECK(barriers.take_abandoned().empty());
}

TEST_CASE_FIXTURE(BarriersFixture, "a route is abandoned if a reply cannot prove that it is empty") {
  barriers.start(kOldEpoch, kOwner, kRoute, true, 0);
  SUBCASE("the former owner cannot reach the new one") { reply(kOldEpoch, true); }
  SUBCASE("the queue moves on") { barriers.start(kNewEpoch, NodeId(4), std::nullopt, true, 1); }
  const std::vector<broker::RouteAbandoned> abandoned = barriers.take_abandoned();
  REQUIRE(abandoned.size() == 1);
  CHECK(abandoned[0].former_owner == kFormerOwner);
  CHECK(abandoned[0].owner == kOwner);
}

TEST_CASE_FIXTURE(BarriersFixture, "commands do not wait for a lost node") {
  barriers.start(kOldEpoch, kOwner, kRoute, true, 0);
  CHECK(send("one"));
  barriers.on_peer_reset(NodeId(2));
  CHECK(take_released().empty());
  barriers.on_peer_reset(kFormerOwner);
  CHECK(take_released() == Keys{"one"});
}

TEST_CASE_FIXTURE(BarriersFixture, "without a reply, publishes wait until the route is abandoned, and consumers less") {
  barriers.start(kOldEpoch, kOwner, kRoute, true, 100);
  CHECK(send("one"));
  broker::AddressedCommand request{kOldEpoch, broker::Consume{}};
  CHECK(barriers.hold(request));
  CHECK(barriers.expire(2099).empty());
  CHECK(barriers.expire(2100).at(0).route == kRoute);
  CHECK(std::holds_alternative<broker::Consume>(barriers.take_released().at(0).command));
  CHECK_FALSE(barriers.hold(request));
  CHECK(send("two"));
  CHECK(barriers.expire(4100).size() == 1);
  CHECK(take_released().empty());
  CHECK(barriers.take_abandoned().empty());
  CHECK(barriers.deadline() == 6100);
  CHECK(barriers.expire(6100).empty());
  CHECK(barriers.take_abandoned().size() == 1);
  CHECK(take_released() == Keys{"one", "two"});
  CHECK(barriers.deadline() == kNever);
}

TEST_CASE_FIXTURE(BarriersFixture, "a barrier without publishes before it ends early, and causes no nack") {
  barriers.start(kOldEpoch, kOwner, kRoute, false, 0);
  CHECK(send("one"));
  SUBCASE("the former owner is unresponsive") { barriers.on_peer_absent(kFormerOwner); }
  SUBCASE("the reply is late") { barriers.expire(2000); }
  CHECK(take_released() == Keys{"one"});
  CHECK(barriers.take_abandoned().empty());
}

TEST_CASE_FIXTURE(BarriersFixture, "full barriers hold up only the publishers of their queues") {
  barriers.start(kOldEpoch, kOwner, kRoute, true, 0);
  broker::AddressedCommand large{kOldEpoch, broker::Enqueue{message("k", Thresholds().barrier_bytes()), {}, {}, 1}};
  REQUIRE(barriers.hold(large));
  CHECK(barriers.is_full(kOldEpoch.id));
  CHECK_FALSE(barriers.is_full(QueueId(8)));
  reply(kOldEpoch);
  barriers.start(kNewEpoch, kOwner, kRoute, true, 0);
  CHECK_FALSE(barriers.is_full(kOldEpoch.id));
}

}  // namespace warren::order_barriers_test
