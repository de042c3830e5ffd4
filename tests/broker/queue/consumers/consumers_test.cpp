#include "broker/queue/consumers/consumers.hpp"

#include <doctest/doctest.h>

#include "base/limits.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::consumers_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

ConsumerHandle add(Consumers& consumers, std::uint32_t id, const ConsumerOptions& options = {}) {
  return consumers.add({kConsumerSession,
                        kChannel,
                        ConsumerId(id),
                        "",
                        {},
                        options.priority,
                        options.prefetch,
                        options.no_ack,
                        options.exclusive,
                        options.paused});
}

bool remove(Consumers& consumers, ConsumerHandle handle) {
  return consumers.erase({kConsumerSession, kChannel, {}, handle});
}

// Delivers this number of messages and returns the receivers; 0 stands for none.
std::vector<std::uint32_t> deliver(Consumers& consumers, int messages) {
  static const MessageRef kOne = message("k");
  std::vector<std::uint32_t> ids;
  for (int i = 0; i < messages; ++i) {
    QueueConsumer* consumer = consumers.next();
    ids.push_back(consumer == nullptr ? 0 : consumer->id.value);
    if (consumer != nullptr) consumers.on_delivered(*consumer, *kOne);
  }
  return ids;
}

using Ids = std::vector<std::uint32_t>;

}  // namespace

TEST_CASE("the oldest consumer is the active one, if only one may be active") {
  Consumers all(false);
  add(all, 1);
  CHECK(all.active() == nullptr);
  Consumers one(true);
  CHECK(one.active() == nullptr);
  const ConsumerHandle first = add(one, 1);
  add(one, 2);
  REQUIRE(one.active() != nullptr);
  CHECK(one.active()->id == ConsumerId(1));
  remove(one, first);
  CHECK(one.active()->id == ConsumerId(2));
}

TEST_CASE("a consumer at its limit leaves the line and rejoins it at the end") {
  Consumers consumers(false);
  const ConsumerHandle one = add(consumers, 1, {.prefetch = 1});
  add(consumers, 2);
  add(consumers, 3);
  CHECK(deliver(consumers, 4) == Ids{1, 2, 3, 2});
  consumers.on_acked(one);
  CHECK(deliver(consumers, 4) == Ids{3, 2, 1, 3});
}

TEST_CASE("lower priorities receive while the higher ones are at their limit") {
  Consumers consumers(false);
  add(consumers, 1, {.priority = -5});
  const ConsumerHandle two = add(consumers, 2, {.priority = 7, .prefetch = 1});
  add(consumers, 3, {.prefetch = 1});
  CHECK(deliver(consumers, 4) == Ids{2, 3, 1, 1});
  consumers.on_acked(two);
  CHECK(deliver(consumers, 2) == Ids{2, 1});
}

TEST_CASE("a handle is never reused, and commands for a removed consumer are ignored") {
  Consumers consumers(false);
  const ConsumerHandle one = add(consumers, 1);
  CHECK(remove(consumers, one));
  CHECK_FALSE(remove(consumers, one));
  const ConsumerHandle two = add(consumers, 2, {.paused = true});
  CHECK(one != two);
  consumers.on_acked(one);
  consumers.add_window(one, 100);
  consumers.pause(one, true);
  CHECK(deliver(consumers, 1) == Ids{0});
  consumers.pause(two, false);
  CHECK(deliver(consumers, 1) == Ids{2});
}

TEST_CASE("removed consumers that never had a turn leave no memory in use") {
  Consumers consumers(false);
  add(consumers, 1);
  for (std::uint32_t id = 2; id < 10'000; ++id) remove(consumers, add(consumers, id));
  CHECK(consumers.size() == 1);
  CHECK(consumers.heap_bytes() < 4096);
  CHECK(deliver(consumers, 2) == Ids{1, 1});
}

TEST_CASE("finding the next among thousands that cannot receive takes no search") {
  Consumers consumers(false);
  std::vector<ConsumerHandle> handles;
  for (std::uint32_t id = 1; id <= 5000; ++id) handles.push_back(add(consumers, id, {.prefetch = 1}));
  deliver(consumers, 5000);
  // With a search on each turn this test would be by far the slowest.
  for (int turn = 0; turn < 100'000; ++turn) {
    CHECK_FALSE(consumers.next());
    consumers.on_acked(handles[static_cast<std::size_t>(turn) % handles.size()]);
    REQUIRE(deliver(consumers, 1).front() == static_cast<std::uint32_t>(turn) % 5000 + 1);
  }
}

TEST_CASE("a consumer's window can be exceeded by one delivery only") {
  Consumers consumers(false);
  const ConsumerHandle handle = add(consumers, 1, {.no_ack = true});
  const MessageRef large = message("k", limits::kConsumerWindowBytes);
  consumers.on_delivered(*consumers.next(), *large);
  CHECK_FALSE(consumers.next());
  consumers.add_window(handle, limits::kDeliveryOverheadBytes);
  CHECK_FALSE(consumers.next());
  consumers.add_window(handle, 1);
  CHECK(consumers.next());
}

TEST_CASE("a consumer that starts slowly gets only its first deliveries until its session reports bytes") {
  Consumers consumers(false);
  const ConsumerHandle handle = consumers.add({kConsumerSession, kChannel, ConsumerId(1), "", {}, 0, 0, true}, true);
  CHECK(deliver(consumers, limits::kFirstDeliveriesMax).back() == 1);
  consumers.add_window(handle, 0);
  CHECK_FALSE(consumers.next());
  consumers.add_window(handle, 1);
  CHECK(deliver(consumers, 2 * limits::kFirstDeliveriesMax).back() == 1);
}

TEST_CASE("exclusive consumers and single-active queues limit which consumers can be added") {
  Consumers consumers(false);
  CHECK(consumers.can_add(true));
  const ConsumerHandle one = add(consumers, 1);
  CHECK_FALSE(consumers.can_add(true));
  CHECK(consumers.can_add(false));
  remove(consumers, one);
  add(consumers, 2, {.exclusive = true});
  CHECK_FALSE(consumers.can_add(false));
  CHECK_FALSE(Consumers(true).can_add(true));
}

TEST_CASE("in a single-active queue the oldest consumer of the highest priority follows") {
  Consumers consumers(true);
  const ConsumerHandle one = add(consumers, 1);
  add(consumers, 2);
  const ConsumerHandle three = add(consumers, 3, {.priority = 1});
  add(consumers, 4, {.priority = 1});
  CHECK(deliver(consumers, 2) == Ids{1, 1});
  remove(consumers, one);
  CHECK(deliver(consumers, 2) == Ids{3, 3});
  remove(consumers, three);
  CHECK(deliver(consumers, 1) == Ids{4});
}

TEST_CASE("all consumers of a node are removed at once, and a consumer of another node becomes active") {
  Consumers consumers(true);
  const auto add_remote = [&](std::uint32_t id) {
    return consumers.add({{SessionId(9), NodeId(2), 0}, kChannel, ConsumerId(id), "", {}, 0, 0, false, false, false});
  };
  add_remote(1);
  add(consumers, 2);
  add_remote(3);
  CHECK(deliver(consumers, 1) == Ids{1});
  CHECK(consumers.remove_node(NodeId(2)));
  CHECK(consumers.size() == 1);
  CHECK(deliver(consumers, 2) == Ids{2, 2});
  CHECK_FALSE(consumers.remove_node(NodeId(2)));
}

TEST_CASE("a handle of another session or from before a restart matches no consumer") {
  Consumers consumers(false, 1000);
  Consumers before(false, 77);
  const ConsumerHandle mine = add(consumers, 1);
  const ConsumerHandle old = add(before, 1);
  CHECK(mine != old);
  CHECK_FALSE(remove(consumers, old));
  consumers.add_window(old, 1);
  consumers.on_acked(old);
  CHECK(consumers.pause(old, true) == nullptr);
  CHECK_FALSE(consumers.erase({{SessionId(9), NodeId(2), 0}, kChannel, {}, mine}));
  CHECK(remove(consumers, mine));
}

TEST_CASE("many consumers get a flood in runs, and single messages in turn again after a pause") {
  Consumers consumers(false);
  for (std::uint32_t id = 1; id <= 16; ++id) add(consumers, id, {.no_ack = true});
  deliver(consumers, 16 * 8);
  consumers.end_batch(1000, false);
  CHECK(deliver(consumers, 4) == Ids{1, 1, 2, 2});
  consumers.begin_deliveries(2000);
  CHECK(deliver(consumers, 2) == Ids{3, 4});
}

TEST_CASE("a few consumers get one message per turn under any load") {
  Consumers consumers(false);
  for (std::uint32_t id = 1; id <= 2; ++id) add(consumers, id, {.no_ack = true});
  deliver(consumers, 200);
  consumers.end_batch(1000, true);
  CHECK(deliver(consumers, 4) == Ids{1, 2, 1, 2});
}

}  // namespace warren::consumers_test
