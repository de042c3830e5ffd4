// Deliveries, basic.get and acks.
#include <doctest/doctest.h>

#include "base/limits.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_delivery_test {

using namespace warren::broker;
using namespace warren::broker::testing;

TEST_CASE("messages are delivered in the order of publishing, whether the consumer came before or after them") {
  QueueFixture f;
  f.publish_all({"a", "b"});
  f.consume(1);
  f.publish_all({"c", "d"});
  CHECK(f.take_deliveries() == "a b c d");
  CHECK(f.queue.stats().unacked == 4);
}

TEST_CASE("ConsumeOk precedes the first delivery") {
  QueueFixture f;
  f.publish("a");
  f.consume(1);
  REQUIRE(f.events.size() == 3 - 1);
  CHECK(std::holds_alternative<ConsumeOk>(f.events[0].event));
  CHECK(std::holds_alternative<Delivery>(f.events[1].event));
  CHECK(f.events[1].to == kConsumerSession);
}

TEST_CASE("a cancel that does not know its handle removes the consumer however often it has subscribed") {
  QueueFixture f;
  f.consume(1);
  f.consume(2);
  f.consume(1);
  f.cancel(1, {});
  CHECK(f.queue.stats().consumers == 1);
}

TEST_CASE("two consumers take turns") {
  QueueFixture f;
  f.consume(1);
  f.consume(2);
  f.publish_all({"a", "b", "c", "d"});
  CHECK(f.take_deliveries_by_consumer() == "1:a 2:b 1:c 2:d");
}

TEST_CASE("two consumers with a prefetch of 2 get two messages each, and an ack makes room for one more") {
  QueueFixture f;
  f.consume(1, {.prefetch = 2});
  f.consume(2, {.prefetch = 2});
  f.publish_all({"a", "b", "c", "d", "e", "f"});
  CHECK(f.take_deliveries_by_consumer() == "1:a 2:b 1:c 2:d");
  CHECK(f.queue.stats().ready == 2);
  f.ack(3, 3, AckOutcome::acked);
  CHECK(f.take_deliveries_by_consumer() == "1:e");
}

TEST_CASE("prefetch does not apply to a no-ack consumer, because its messages are never unacked") {
  QueueFixture f;
  f.consume(1, {.prefetch = 1, .no_ack = true});
  f.publish_all({"a", "b", "c"});
  CHECK(f.take_deliveries() == "a b c");
  CHECK(f.queue.stats().unacked == 0);
}

TEST_CASE("the higher priority receives first, and the next one when it is at its limit") {
  QueueFixture f;
  f.consume(1, {.priority = -1});
  f.consume(2, {.priority = 5, .prefetch = 2});
  f.consume(3);
  f.publish_all({"a", "b", "c", "d"});
  CHECK(f.take_deliveries_by_consumer() == "2:a 2:b 3:c 3:d");
}

TEST_CASE("an exclusive consumer is refused beside others, and others beside it") {
  QueueFixture f;
  const ConsumerHandle first = f.consume(1);
  CHECK_FALSE(f.consume(2, {.exclusive = true}));
  CHECK(f.take_events<ConsumeRefused>().at(0).status == RequestStatus::processed);
  f.cancel(1, first);
  const ConsumerHandle alone = f.consume(2, {.exclusive = true});
  CHECK(alone);
  CHECK_FALSE(f.consume(3));
  f.cancel(2, alone);
  CHECK(f.consume(4));
}

TEST_CASE("basic.get is allowed beside an exclusive consumer") {
  QueueFixture f;
  f.consume(1, {.exclusive = true, .paused = true});
  f.publish("a");
  CHECK(f.get().message);
}

TEST_CASE("the unacked messages of a cancelled consumer stay with its channel") {
  QueueFixture f;
  const ConsumerHandle handle = f.consume(1);
  f.publish_all({"a", "b"});
  f.cancel(1, handle);
  CHECK(f.take_events<CancelOk>().size() == 1);
  f.publish("c");
  CHECK(f.take_deliveries() == "");
  f.ack(1, 1, AckOutcome::acked);
  f.ack(2, 2, AckOutcome::requeued);
  CHECK(f.get_all() == "b* c");
}

TEST_CASE("only the first consumer of a single-active queue receives; the next is promoted; get is allowed") {
  QueueFixture f({.single_active_consumer = true});
  const ConsumerHandle first = f.consume(1, {.prefetch = 1});
  f.consume(2);
  f.consume(3, {.priority = 3});
  f.publish_all({"a", "b", "c"});
  CHECK(f.take_deliveries_by_consumer() == "1:a");
  CHECK(f.get().message->routing_key() == "b");
  f.cancel(1, first);
  CHECK(f.take_deliveries_by_consumer() == "3:c");
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.take_deliveries_by_consumer() == "3:a");
}

TEST_CASE("an exclusive consumer is refused on a single-active queue") {
  QueueFixture f({.single_active_consumer = true});
  CHECK_FALSE(f.consume(1, {.exclusive = true}));
  CHECK(f.consume(1));
}

TEST_CASE("get returns the number of messages left, or that the queue is empty") {
  QueueFixture f;
  f.publish_all({"a", "b", "c"});
  const GetReply answer = f.get(false);
  CHECK(answer.message->routing_key() == "a");
  CHECK(answer.remaining == 2);
  CHECK(answer.position == 1);
  CHECK_FALSE(answer.redelivered);
  CHECK(f.get_all() == "b c");
  CHECK_FALSE(f.get().message);
  CHECK(f.queue.stats().unacked == 1);
}

TEST_CASE("a requeued message returns to its old position, marked as redelivered") {
  QueueFixture f;
  f.publish_all({"a", "b", "c"});
  f.get(false);
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.get_all() == "a* b c");
}

TEST_CASE("requeued messages are in order again, whatever the order of the requeues") {
  QueueFixture f;
  f.publish_all({"a", "b", "c", "d"});
  for (int i = 0; i < 3; ++i) f.get(false);
  f.step(Ack{kConsumerSession, kChannel, 3, 3, AckOutcome::requeued});
  f.step(Ack{kConsumerSession, kChannel, 1, 2, AckOutcome::requeued});
  f.end_batch();
  CHECK(f.get_all() == "a* b* c* d");
}

TEST_CASE("requeues of one batch are delivered by position at its end") {
  QueueFixture f;
  f.consume(1, {.prefetch = 3});
  f.publish_all({"a", "b", "c", "d"});
  f.take_deliveries();
  f.step(Ack{kConsumerSession, kChannel, 3, 3, AckOutcome::requeued});
  CHECK(f.take_deliveries() == "");
  f.step(Enqueue{message("e"), kPublisherSession, kChannel, 0});
  f.step(Ack{kConsumerSession, kChannel, 1, 2, AckOutcome::requeued});
  CHECK(f.take_deliveries() == "");
  f.end_batch();
  CHECK(f.take_deliveries() == "a* b* c*");
  CHECK(f.queue.stats().ready == 2);
}

TEST_CASE("an undelivered message returns without a mark, unless it was marked before") {
  QueueFixture f;
  f.publish_all({"a", "b"});
  f.get(false);
  f.ack(1, 1, AckOutcome::requeued);
  f.get(false);
  f.get(false);
  f.ack(1, 2, AckOutcome::undelivered);
  CHECK(f.get_all() == "a* b");
}

TEST_CASE("rejecting a range affects only the messages of that channel") {
  QueueFixture f({.dead_letter = DeadLetterTarget{"dlx", {}}});
  f.publish_all({"a", "b", "c"});
  f.get(false);
  f.run(Get{kConsumerSession, ChannelRef{1, 2}, false});
  f.run(Get{kConsumerSession, ChannelRef{2, 1}, false});
  f.ack(0, 1'000'000'000'000, AckOutcome::rejected);
  CHECK(f.take_dead_letters() == "a:rejected");
  CHECK(f.queue.stats().unacked == 2);
  f.ack(0, 100, AckOutcome::rejected);
  CHECK(f.queue.stats().unacked == 2);
}

TEST_CASE("a consumer stops when its window is used up, and continues after a window update") {
  QueueFixture f;
  const ConsumerHandle handle = f.consume(1, {.no_ack = true});
  const std::size_t half = limits::kConsumerWindowBytes / 2;
  for (const char* key : {"a", "b", "c", "d"}) f.publish(message(key, half));
  // The second delivery exceeds the window, because each one also counts its overhead.
  CHECK(f.take_deliveries() == "a b");
  f.run(WindowUpdate{handle, 2 * limits::kDeliveryOverheadBytes});
  CHECK(f.take_deliveries() == "");
  f.run(WindowUpdate{handle, 1});
  CHECK(f.take_deliveries() == "c");
}

TEST_CASE("a paused consumer receives nothing until it resumes") {
  QueueFixture f;
  const ConsumerHandle handle = f.consume(1, {.paused = true});
  f.publish_all({"a", "b"});
  CHECK(f.take_deliveries() == "");
  f.run(Pause{handle, false});
  CHECK(f.take_deliveries() == "a b");
  f.run(Pause{handle, true});
  f.publish("c");
  CHECK(f.take_deliveries() == "");
}

TEST_CASE("a deleted queue cancels its consumers and sends the pending confirms") {
  QueueFixture f;
  f.consume(1);
  f.consume(2);
  f.step(Enqueue{message("a"), kPublisherSession, kChannel, 1});
  f.queue.on_deleted(f.effects);
  std::size_t lost = 0, confirmed = 0;
  for (const AddressedEvent& one : f.events) {
    lost += std::holds_alternative<ConsumerCancelled>(one.event);
    confirmed += std::holds_alternative<PublishConfirmed>(one.event);
  }
  CHECK(lost == 2);
  CHECK(confirmed == 1);
  CHECK(f.queue.stats().consumers == 0);
}

TEST_CASE("a consumer can be cancelled by its consumer id before the session knows its handle") {
  QueueFixture f;
  f.consume(1);
  f.consume(2);
  f.cancel(1, ConsumerHandle{});
  CHECK(f.queue.stats().consumers == 1);
  f.publish("a");
  CHECK(f.take_deliveries_by_consumer() == "2:a");
}

TEST_CASE("a queue counts what its clients do with messages") {
  QueueFixture f;
  MessageCounts counts;
  f.effects.counts = &counts;
  f.get();
  f.publish_all({"a", "b", "c"});
  f.get(false);
  f.consume(1, {.no_ack = true});
  CHECK(counts == MessageCounts{.publish = 3, .deliver_no_ack = 2, .get = 1, .get_empty = 1});
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(counts == MessageCounts{.publish = 3, .deliver_no_ack = 3, .get = 1, .get_empty = 1, .redeliver = 1});
}

TEST_CASE("a queue counts acks, but not rejects") {
  QueueFixture f;
  MessageCounts counts;
  f.effects.counts = &counts;
  f.consume(1);
  f.publish_all({"a", "b", "c"});
  f.ack(1, 2, AckOutcome::acked);
  f.ack(3, 3, AckOutcome::rejected);
  CHECK(counts == MessageCounts{.publish = 3, .deliver = 3, .ack = 2});
}

TEST_CASE("a queue shows its next message and the size of the unacked ones") {
  QueueFixture f;
  CHECK(f.queue.describe().next_message == nullptr);
  f.publish(message("a", 10));
  f.publish(message("b", 5));
  f.publish("c");
  f.consume(1, {.prefetch = 2});
  CHECK(f.queue.describe().next_message->routing_key() == "c");
  CHECK(f.queue.breakdown().unacked_body_bytes == 15);
  f.ack(1, 1, AckOutcome::acked);
  CHECK(f.queue.describe().next_message == nullptr);
  CHECK(f.queue.breakdown().unacked_body_bytes == 5);
}

TEST_CASE("a durable queue counts its persistent messages, ready or unacked") {
  for (const bool durable : {true, false}) {
    QueueFixture f({.durable = durable});
    for (const bool persistent : {true, false, true}) f.publish(message("a", 4, {.persistent = persistent}));
    CHECK(f.queue.breakdown().persistent == (durable ? 2 : 0));
    CHECK(f.queue.breakdown().ready_in_memory == 3);
    f.consume(1, {.prefetch = 1});
    CHECK(f.queue.breakdown().persistent == (durable ? 2 : 0));
    CHECK(f.queue.breakdown().unacked_in_memory == 1);
    f.ack(1, 1, AckOutcome::acked);
    CHECK(f.queue.breakdown().persistent == (durable ? 1 : 0));
  }
}

}  // namespace warren::queue_delivery_test
