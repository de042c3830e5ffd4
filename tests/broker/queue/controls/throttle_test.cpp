#include <doctest/doctest.h>

#include "tests/broker/queue/quorum/quorum_fixture.hpp"

namespace warren::throttle_test {

using namespace warren::broker;
using namespace warren::broker::testing;

// Lets time pass from one deadline of the queue to the next, and returns the number of deliveries meanwhile.
std::size_t deliveries_within(QuorumFixture& q, Instant ms) {
  const Instant end = q.now.instant_ms + ms;
  while (q.queue.next_deadline() <= end) q.wait(q.queue.next_deadline() - q.now.instant_ms);
  q.now.instant_ms = end;
  return q.take_events<Delivery>().size();
}

TEST_CASE("a paused queue accepts publishes and acks, and delivers nothing until it is resumed") {
  QuorumFixture q(QueueSettings{});
  q.consume(1);
  q.publish("a");
  CHECK(q.take_deliveries() == "a");
  q.apply_settings({.is_paused = true});
  q.publish_all({"b", "c"});
  q.ack(1, 1, AckOutcome::acked);
  CHECK(q.take_deliveries().empty());
  CHECK(!q.get().message);
  CHECK(q.queue.depth().ready == 2);
  CHECK(q.queue.depth().unacked == 0);
  CHECK(q.queue.next_deadline() == kNever);
  q.apply_settings({});
  CHECK(q.take_deliveries() == "b c");
}

TEST_CASE("the TTL and the length limit apply to a paused queue") {
  QuorumFixture q({.message_ttl_ms = 100, .max_length = 1, .dead_letter = DeadLetterTarget{"x"}, .is_paused = true});
  q.consume(1);
  q.publish_all({"a", "b"});
  q.wait(100);
  CHECK(q.take_dead_letters() == "a:maxlen b:expired");
}

TEST_CASE("a federation link sees no demand in a paused queue") {
  QuorumFixture q({.is_paused = true});
  q.consume(1);
  q.run(Inspect{kConsumerSession, kChannel, false, true});
  CHECK(q.take_events<InspectReply>().at(0).consumers == 0);
}

TEST_CASE("a backlog leaves at the rate, after the deliveries of one second that an idle queue has saved up") {
  for (const double rate : {0.2, 1.5, 7.0, 2500.0}) {
    CAPTURE(rate);
    QuorumFixture q({.delivery_rate = rate});
    q.now.instant_ms += 3'600'000;
    for (int i = 0; i < 20 * rate + 10; ++i) q.publish("a");
    const ConsumerHandle handle = q.consume(1, {.no_ack = true});
    q.run(WindowUpdate{handle, 1 << 30});
    CHECK(q.take_events<Delivery>().size() == static_cast<std::size_t>(std::max(rate, 1.0)));
    CHECK(static_cast<double>(deliveries_within(q, 10'001)) == doctest::Approx(10 * rate).epsilon(0.001));
  }
}

TEST_CASE("new messages and basic.get use the same tokens as a backlog") {
  QuorumFixture q({.delivery_rate = 2});
  q.publish("a");
  CHECK(q.get().position == 1);
  q.consume(1);
  q.publish_all({"b", "c", "d"});
  CHECK(q.take_deliveries() == "b");
  CHECK(!q.get().message);
  q.wait(500);
  CHECK(q.take_deliveries() == "c");
}

TEST_CASE("a delivery that has not reached its client uses no token") {
  QuorumFixture q({.delivery_rate = 1});
  q.consume(1);
  q.publish("a");
  CHECK(q.take_deliveries() == "a");
  q.ack(1, 1, AckOutcome::undelivered);
  CHECK(q.take_deliveries() == "a");
  q.ack(1, 1, AckOutcome::requeued);
  CHECK(q.take_deliveries().empty());
}

TEST_CASE("a new owner waits for its first token") {
  QuorumFixture q({.delivery_rate = 0.1}, Epoch(2));
  q.consume(1);
  q.publish("a");
  CHECK(q.take_deliveries().empty());
  CHECK(q.queue.next_deadline() == 10'000);
}

}  // namespace warren::throttle_test
