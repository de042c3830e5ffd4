#include "broker/queue/partitioned/partition.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/partitioned/partition_fixture.hpp"

namespace warren::broker::testing {

TEST_CASE("a partition rejects a key of another one, and accepts a message without a key") {
  PartitionFixture f;
  CHECK_FALSE(f.is_accepted("foo"));
  CHECK(f.is_accepted("bar"));
  CHECK(f.is_accepted("q"));
}

TEST_CASE("a consumer that claims a partition gets messages only after the former one has acked all") {
  PartitionFixture f;
  f.consume(1);
  f.consume(2, {}, kOtherSession);
  f.publish_all({"{bar}1", "{bar}2"});
  CHECK(f.take_deliveries_by_consumer() == "1:{bar}1 1:{bar}2");
  f.run(PartitionClaim{kOtherSession, kChannel, ConsumerId(2), consumer_identity(kConsumerSession, kChannel, "")});
  f.publish("{bar}3");
  f.ack(1, 1, AckOutcome::acked);
  CHECK(f.take_deliveries().empty());
  f.ack(2, 2, AckOutcome::requeued);
  CHECK(f.take_deliveries_by_consumer() == "2:{bar}2 2:{bar}3");
}

TEST_CASE("when the active consumer leaves, one of the partition's own node follows it") {
  for (std::uint64_t id = 1; id <= 10; ++id) {
    PartitionFixture f;
    const ConsumerHandle first = f.consume(1);
    f.consume(2, {}, {SessionId(300 + id), NodeId(2), 0});
    f.consume(3, {}, {SessionId(400 + id), NodeId(1), 0});
    f.consume(4, {}, {SessionId(500 + id), NodeId(3), 0});
    f.cancel(1, first);
    CHECK(f.take_events<ActiveConsumer>().back().active_node == NodeId(1));
  }
}

TEST_CASE("the spare capacity of a partition is what its consumer has just finished, less the backlog") {
  PartitionFixture f;
  const Partition& partition = *f.queue.describe().partition;
  const auto spare = [&] { return partition.spare_capacity(f.now.instant_ms); };
  const ConsumerHandle consumer = f.consume(1);
  for (int i = 0; i < 500; ++i) f.publish("q");
  CHECK(spare() == 0);  // deliveries alone prove nothing
  f.ack(1, 400, AckOutcome::acked);
  CHECK(spare() == 300);
  SUBCASE("it fades") { f.wait(200); }
  SUBCASE("it ends with the consumer") { f.cancel(1, consumer); }
  CHECK(spare() == 0);
}

TEST_CASE("a partition with a slow consumer has no spare capacity, even if it is empty") {
  PartitionFixture f;
  f.consume(1, {.no_ack = true});
  for (int i = 0; i < 1000; ++i) {
    f.publish("q");
    f.wait(1);
  }
  CHECK(f.queue.describe().partition->spare_capacity(f.now.instant_ms) == 0);
}

TEST_CASE("a claim that expects another active consumer has no effect") {
  PartitionFixture f;
  f.consume(1);
  f.consume(2, {}, kOtherSession);
  f.run(PartitionClaim{kOtherSession, kChannel, ConsumerId(2), 99});
  f.publish("bar");
  CHECK(f.take_deliveries_by_consumer() == "1:bar");
}

TEST_CASE("messages of an arriving slot count as ready, let other keys pass, and keep their order") {
  PartitionFixture f(1);
  f.set_slots(f.slots->moved(key_slot("bar"), key_slot("bar"), 1));
  f.consume(1);
  f.publish_all({"{bar}1", "foo", "{bar}2"});
  CHECK(f.take_deliveries() == "foo");
  CHECK(f.queue.stats().ready == 2);
  CHECK(f.queue.stats().unacked == 1);
  f.set_slots(f.slots->ended(0, 1, {}));
  CHECK(f.take_deliveries() == "{bar}1 {bar}2");
}

TEST_CASE("a partition looks past a limited number of waiting messages") {
  PartitionFixture f(1);
  f.set_slots(f.slots->moved(key_slot("bar"), key_slot("bar"), 1));
  f.consume(1, {.no_ack = true});
  const MessageRef waiting = message("bar");
  for (std::size_t i = 0; i <= Partition::kParkedMax; ++i) f.publish(waiting);
  f.publish("foo");
  CHECK(f.take_deliveries().empty());
  CHECK(f.queue.describe().partition->parked() == Partition::kParkedMax);
}

TEST_CASE("a partition looks past any number of waiting messages while it must deliver an older one") {
  PartitionFixture f(1, {.max_priority = 1});
  f.publish("foo");
  f.set_slots(f.slots->moved(key_slot("foo"), key_slot("foo"), 0).moved(key_slot("bar"), key_slot("bar"), 1));
  f.flush_routes();
  const MessageRef waiting = priority_message("bar", 1);
  for (std::size_t i = 0; i <= Partition::kParkedMax; ++i) f.step(Enqueue{waiting, kPublisherSession, kChannel, 0});
  f.consume(1);
  CHECK(f.take_deliveries() == "foo");
}

TEST_CASE("waiting messages count against the share of a length limit") {
  PartitionFixture f(1, {.max_length = 4, .overflow = Overflow::reject_publish});
  f.set_slots(f.slots->moved(key_slot("bar"), key_slot("bar"), 1));
  f.consume(1);
  CHECK(f.is_accepted("bar"));
  CHECK(f.is_accepted("bar"));
  CHECK_FALSE(f.is_accepted("bar"));
}

TEST_CASE("the share of a length limit drops no message that was accepted within the whole limit") {
  PartitionFixture f(0, {.max_length = 4});
  f.apply_settings({.max_length = 4});
  const ConsumerHandle handle = f.consume(1);
  f.publish_all({"bar", "bar", "bar"});
  f.set_slots(*f.slots);
  f.publish("bar");
  f.cancel(1, handle);
  f.ack(1, 3, AckOutcome::requeued);
  CHECK(f.queue.stats().ready == 4);
}

TEST_CASE("a consumer that is active again does not wait for its own acks, once it has confirmed that") {
  PartitionFixture f;
  f.consume(1);
  f.publish("{bar}1");
  const ConsumerHandle other = f.consume(2, {}, kOtherSession);
  f.run(PartitionClaim{kOtherSession, kChannel, ConsumerId(2), consumer_identity(kConsumerSession, kChannel, "")});
  f.run(Cancel{kOtherSession, kChannel, ConsumerId(2), other});
  const std::uint32_t activation = f.take_events<ActiveConsumer>().back().activation;
  f.publish("{bar}2");
  f.run(PartitionClaim{kConsumerSession, kChannel, ConsumerId(1), 0, activation - 1});
  CHECK(f.take_deliveries().empty());
  f.run(PartitionClaim{kConsumerSession, kChannel, ConsumerId(1), 0, activation});
  CHECK(f.take_deliveries() == "{bar}2");
}

TEST_CASE("a slot is hot if it has most of many messages") {
  PartitionFixture f;
  for (int i = 0; i < 500; ++i) f.publish_all({"bar", "hello"});
  CHECK_FALSE(f.queue.describe().partition->hot_slot());
  for (int i = 0; i < 3000; ++i) f.publish("bar");
  CHECK(f.queue.describe().partition->hot_slot() == key_slot("bar"));
}

}  // namespace warren::broker::testing
