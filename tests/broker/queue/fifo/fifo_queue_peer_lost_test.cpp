// A queue whose clients are on another node, when that node goes down.
#include <doctest/doctest.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "base/rng.hpp"

#include "broker/queue/move_timeouts.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_peer_lost_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr NodeId kPeerNode{2};
constexpr SessionRef kRemoteConsumer{SessionId(300), kPeerNode, 1};

ConsumerHandle consume_remotely(QueueFixture& f, std::uint32_t id, const ConsumerOptions& options = {}) {
  f.events.clear();
  return f.consume(id, options, kRemoteConsumer);
}

bool mark_node_down(QueueFixture& f) {
  f.events.clear();
  const bool anything = f.queue.on_node_down(kPeerNode, f.now, f.effects, true);
  f.end_batch();
  return anything;
}

}  // namespace

TEST_CASE(
    "unacked messages of a node that is down are requeued in order, marked as redelivered, without events to its "
    "sessions") {
  QueueFixture f;
  consume_remotely(f, 1, {.prefetch = 2});
  f.publish_all({"a", "b", "c"});
  f.run(Get{kRemoteConsumer, kChannel, false});
  CHECK(f.queue.stats().unacked == 3);
  CHECK(mark_node_down(f));
  CHECK(f.events.empty());
  CHECK(f.queue.stats().consumers == 0);
  CHECK(f.queue.stats().unacked == 0);
  CHECK(f.get_all() == "a* b* c*");
}

TEST_CASE("if-unused does not delete a queue whose consumer is on an unreachable node") {
  QueueFixture f;
  consume_remotely(f, 1);
  f.queue.on_node_down(kPeerNode, f.now, f.effects, false);
  f.events.clear();
  f.run(Delete{kConsumerSession, kChannel, true, false});
  CHECK(f.take_events<DeleteReply>().at(0).status == DeleteReply::DeleteStatus::in_use);
  CHECK(f.deletions.empty());
}

TEST_CASE("an auto-delete queue that is declared while its new owner awaits the former consumers stays") {
  QueueFixture f({.auto_delete = true});
  f.queue.await_consumers({&kPeerNode, 1}, f.now);
  f.run(Inspect{.session = kConsumerSession, .channel = kChannel, .declared = true});
  for (int check = 0; check < 4; ++check) {
    f.advance(broker::timeouts::kAwaitConsumers_ms);
    f.end_batch();
  }
  CHECK(f.deletions.empty());
  f.cancel(1, f.consume(1));
  CHECK(f.deletions.size() == 1);
}

TEST_CASE("a queue is not unused while consumers of an unreachable node may return") {
  for (const QueueSettings& settings : {QueueSettings{.auto_delete = true}, QueueSettings{.expires_ms = 100}}) {
    QueueFixture f(settings);
    const auto pass = [&f](Instant ms) {
      for (Instant passed = 0; passed < ms; passed += 100) {
        f.advance(100);
        f.end_batch();
      }
    };
    const auto lose_contact = [&] {
      consume_remotely(f, 1);
      f.queue.on_node_down(kPeerNode, f.now, f.effects, false);
      f.effects.away_nodes = {&kPeerNode, 1};
      // The last consumer that the queue has is not the last one that clients have.
      f.cancel(2, f.consume(2));
      pass(100'000);
      CHECK(f.deletions.empty());
      f.effects.away_nodes = {};
    };
    lose_contact();
    // The consumer returns.
    pass(broker::timeouts::kAwaitConsumers_ms);
    consume_remotely(f, 1);
    CHECK(f.deletions.empty());
    CHECK(f.queue.next_deadline() == kNever);
    // The node returns without it.
    lose_contact();
    pass(2 * broker::timeouts::kAwaitConsumers_ms + 100);
    CHECK(std::exchange(f.deletions, {}).size() == 1);
    // The node's process ends.
    lose_contact();
    CHECK_FALSE(f.queue.on_node_ended(NodeId(9), f.now));
    CHECK(f.queue.on_node_ended(kPeerNode, f.now));
    pass(100);
    CHECK(f.deletions.size() == 1);
  }
}

TEST_CASE("messages of other sessions stay unacked, and their consumers receive the requeued ones") {
  QueueFixture f;
  consume_remotely(f, 1, {.priority = 5, .prefetch = 1});
  f.consume(2, {.prefetch = 1});
  f.publish_all({"a", "b", "c"});
  CHECK(f.take_deliveries_by_consumer() == "1:a 2:b");
  CHECK(mark_node_down(f));
  CHECK(f.queue.stats().unacked == 1);
  f.ack(2, 2, AckOutcome::acked);
  CHECK(f.take_deliveries() == "a*");
}

TEST_CASE("an exclusive consumer of a node that is down no longer blocks the queue") {
  QueueFixture f;
  consume_remotely(f, 1, {.exclusive = true});
  CHECK_FALSE(f.consume(2));
  mark_node_down(f);
  CHECK(f.consume(2));
}

TEST_CASE("an auto-delete queue is deleted when the node of its last consumer is down") {
  QueueFixture f({.auto_delete = true});
  consume_remotely(f, 1);
  f.consume(2);
  mark_node_down(f);
  CHECK(f.deletions.empty());
  QueueFixture alone({.auto_delete = true});
  consume_remotely(alone, 1);
  alone.publish("a");
  mark_node_down(alone);
  CHECK(alone.deletions.size() == 1);
}

TEST_CASE("a durable auto-delete queue awaits its consumer for some seconds after the node counts as ended") {
  QueueFixture f({.auto_delete = true, .durable = true});
  const auto wait_for_check = [&f] {
    f.advance(broker::timeouts::kAwaitConsumers_ms);
    f.end_batch();
  };
  consume_remotely(f, 1);
  mark_node_down(f);
  CHECK_FALSE(f.queue.on_node_ended(kPeerNode, f.now));
  wait_for_check();
  CHECK(f.deletions.empty());
  SUBCASE("the guess was wrong") {
    consume_remotely(f, 1);
    wait_for_check();
    CHECK(f.deletions.empty());
  }
  SUBCASE("the guess was right") {
    wait_for_check();
    CHECK(f.deletions.size() == 1);
  }
}

TEST_CASE("confirms that wait for the end of the batch are not sent to a node that is down") {
  QueueFixture f;
  f.step(Enqueue{message("a"), kRemoteConsumer, kChannel, 1});
  f.step(Enqueue{message("b"), kPublisherSession, kChannel, 1});
  f.queue.on_node_down(kPeerNode, f.now, f.effects, true);
  f.end_batch();
  REQUIRE(f.events.size() == 1);
  CHECK(f.events[0].to == kPublisherSession);
  CHECK(f.queue.stats().ready == 2);
}

TEST_CASE("late commands from a session of a node that was down change nothing") {
  QueueFixture f;
  const ConsumerHandle handle = consume_remotely(f, 1, {.prefetch = 1});
  f.publish_all({"a", "b"});
  mark_node_down(f);
  f.consume(2, {.prefetch = 1});
  f.events.clear();
  f.run(Ack{kRemoteConsumer, kChannel, 1, 2, AckOutcome::acked});
  f.run(WindowUpdate{handle, 1000});
  f.run(Pause{handle, true});
  f.run(Pause{handle, false});
  CHECK(f.events.empty());
  f.run(Cancel{kRemoteConsumer, kChannel, ConsumerId(1), handle});
  CHECK(f.queue.stats().consumers == 1);
  CHECK(f.queue.stats().unacked == 1);
  CHECK(f.queue.stats().ready == 1);
  CHECK_FALSE(mark_node_down(f));
}

TEST_CASE("a queue assigns other handles after a restart") {
  QueueFixture before;
  const ConsumerHandle old = before.consume(1);
  FifoQueue again({QueueId(7), Epoch(1)}, {}, Now{3, 51});
  QueueFixture after;
  const Consume attach{kConsumerSession, kChannel, ConsumerId(2), "", {}, 0, 0, false, false, false};
  step_one(again, attach, after.now, after.effects);
  CHECK(std::get<ConsumeOk>(after.events.at(0).event).handle != old);
}

TEST_CASE("no message is lost with a node, and acked messages do not return") {
  struct Held {
    SessionRef session;
    Position position;
  };
  QueueFixture f;
  Rng rng(11);
  std::vector<Held> held;
  std::uint64_t published = 0;
  std::uint64_t accepted = 0;
  std::uint32_t consumers = 0;
  for (int step = 0; step < 5000; ++step) {
    const SessionRef session = rng.one_in(2) ? kRemoteConsumer : kConsumerSession;
    switch (rng.below(6)) {
      case 0: f.run(Consume{session, kChannel, ConsumerId(++consumers), "", {}, 0, 3, false, false, false}); break;
      case 1:
      case 2:
        f.publish(message("k"));
        ++published;
        break;
      case 3:
      case 4:
        if (held.empty()) break;
        std::swap(held.back(), held[rng.below(held.size())]);
        f.run(Ack{held.back().session, kChannel, held.back().position, held.back().position, AckOutcome::acked});
        held.pop_back();
        ++accepted;
        break;
      default:
        if (!rng.one_in(20)) break;
        mark_node_down(f);
        std::erase_if(held, [](const Held& one) { return one.session == kRemoteConsumer; });
    }
    for (const AddressedEvent& addressed : std::exchange(f.events, {}))
      if (const auto* delivery = std::get_if<Delivery>(&addressed.event))
        held.push_back({addressed.to, delivery->position});
    REQUIRE(f.queue.stats().unacked == held.size());
    REQUIRE(published == accepted + held.size() + f.queue.stats().ready);
  }
  CHECK(accepted > 500);
}

}  // namespace warren::queue_peer_lost_test
