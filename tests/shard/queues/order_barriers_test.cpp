#include "shard/queues/order_barriers.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::order_barriers_test {

using namespace warren::shard;
using broker::testing::message;

namespace {

constexpr NodeId kFormerOwner{1};
constexpr QueueRef kOldEpoch{QueueId(7), Epoch(2)};
constexpr QueueRef kNewEpoch{QueueId(7), Epoch(3)};
constexpr ShardAddress kRoute{kFormerOwner, 1};

struct BarriersFixture {
  // Returns whether the command has to wait.
  bool send(const std::string& body, QueueId queue = kOldEpoch.id) {
    broker::AddressedCommand addressed{{queue, Epoch(2)}, broker::Enqueue{message(body), {}, {}, 1}};
    return barriers.hold(addressed);
  }
  void reply(const QueueRef& queue, bool gone = false) {
    barriers.on_reply(broker::InspectReply{queue, {}, 0, 0, gone});
  }
  std::vector<std::string> take_released() {
    std::vector<std::string> keys;
    for (const broker::AddressedCommand& addressed : barriers.take_released())
      keys.emplace_back(std::get<broker::Enqueue>(addressed.command).message->routing_key());
    return keys;
  }

  OrderBarriers barriers;
};

using Keys = std::vector<std::string>;

}  // namespace

TEST_CASE_FIXTURE(BarriersFixture, "commands for a queue that has moved wait for earlier ones") {
  CHECK_FALSE(send("early"));
  CHECK(barriers.start(kOldEpoch, kRoute, 0) == kRoute);
  CHECK(send("one"));
  CHECK(send("two"));
  CHECK_FALSE(send("other", QueueId(8)));
  CHECK(barriers.held_bytes() > 0);
  CHECK(take_released().empty());
  reply(kOldEpoch);
  CHECK(take_released() == Keys{"one", "two"});
  CHECK(barriers.idle());
  CHECK(barriers.held_bytes() == 0);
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
  CHECK_FALSE(barriers.start(kOldEpoch, std::nullopt, 0));
  CHECK(barriers.idle());
  CHECK_FALSE(send("one"));
}

TEST_CASE_FIXTURE(BarriersFixture,
                  "if the queue moves again while commands wait, the next Inspect takes the same route") {
  barriers.start(kOldEpoch, kRoute, 0);
  CHECK(send("one"));
  CHECK(barriers.start(kNewEpoch, std::nullopt, 1) == kRoute);
  reply(kOldEpoch);
  CHECK(take_released().empty());
  reply(kNewEpoch);
  CHECK(take_released() == Keys{"one"});
}

TEST_CASE_FIXTURE(BarriersFixture, "commands for a deleted queue do not wait") {
  barriers.start(kOldEpoch, kRoute, 0);
  CHECK(send("one"));
  reply({kOldEpoch.id, Epoch(1)}, true);
  CHECK(take_released() == Keys{"one"});
}

TEST_CASE_FIXTURE(BarriersFixture, "commands do not wait for a lost node") {
  barriers.start(kOldEpoch, kRoute, 0);
  CHECK(send("one"));
  barriers.on_peer_reset(NodeId(2));
  CHECK(take_released().empty());
  barriers.on_peer_reset(kFormerOwner);
  CHECK(take_released() == Keys{"one"});
}

TEST_CASE_FIXTURE(BarriersFixture, "commands wait two seconds at most for a reply") {
  barriers.start(kOldEpoch, kRoute, 100);
  CHECK(send("one"));
  CHECK(barriers.deadline() == 2100);
  barriers.expire(2099);
  CHECK(take_released().empty());
  barriers.expire(2100);
  CHECK(take_released() == Keys{"one"});
  CHECK(barriers.deadline() == kNever);
}

}  // namespace warren::order_barriers_test
