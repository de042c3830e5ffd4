// Inspecting, purging, deleting and expiring queues, and confirms.
#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

#include "broker/queue/move_timeouts.hpp"

namespace warren::queue_lifetime_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

using Status = DeleteReply::DeleteStatus;

DeleteReply try_delete(QueueFixture& f, bool if_unused, bool if_empty) {
  f.run(Delete{kConsumerSession, kChannel, if_unused, if_empty});
  if (f.deletions.empty()) return f.take_events<DeleteReply>().at(0);
  return std::get<DeleteReply>(std::exchange(f.deletions, {}).at(0).reply->event);
}

InspectReply inspect(QueueFixture& f, bool declared) {
  f.run(Inspect{kConsumerSession, kChannel, declared});
  return f.take_events<InspectReply>().at(0);
}

}  // namespace

TEST_CASE("a declaration returns the numbers of ready messages and consumers, not of unacked messages") {
  QueueFixture f;
  f.publish_all({"a", "b", "c"});
  f.get(false);
  f.consume(1, {.paused = true});
  const InspectReply counted = inspect(f, true);
  CHECK(counted.ready == 2);
  CHECK(counted.consumers == 1);
  CHECK(counted.status == RequestStatus::processed);
}

TEST_CASE("purge removes only ready messages; it dead-letters none") {
  QueueFixture f({.dead_letter = DeadLetterTarget{"dlx", {}}});
  f.publish_all({"a", "b", "c"});
  f.get(false);
  f.run(Purge{kConsumerSession, kChannel});
  CHECK(f.take_events<PurgeReply>().at(0).messages == 2);
  CHECK(f.take_dead_letters() == "");
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.get_all() == "a*");
}

TEST_CASE("a deletion reports in use before not empty") {
  QueueFixture f;
  f.publish("a");
  const ConsumerHandle handle = f.consume(1, {.paused = true});
  CHECK(try_delete(f, true, true).status == Status::in_use);
  f.cancel(1, handle);
  CHECK(try_delete(f, true, true).status == Status::not_empty);
  CHECK(try_delete(f, true, false).status == Status::deleted);
}

TEST_CASE("a deletion with both conditions keeps the unacked messages of a cancelled consumer") {
  QueueFixture f;
  f.publish("a");
  f.cancel(1, f.consume(1));
  CHECK(try_delete(f, true, true).status == Status::in_use);
  SUBCASE("if-unused alone does not") { CHECK(try_delete(f, true, false).status == Status::deleted); }
  SUBCASE("if-empty alone does not") { CHECK(try_delete(f, false, true).status == Status::deleted); }
}

TEST_CASE("a deletion returns the number of ready messages, and dead-letters none") {
  QueueFixture f({.dead_letter = DeadLetterTarget{"dlx", {}}});
  f.publish_all({"a", "b", "c"});
  f.get(false);
  const DeleteReply answer = try_delete(f, false, false);
  CHECK(answer.status == Status::deleted);
  CHECK(answer.ready == 2);
  CHECK(f.queue.stats().ready == 2);
  f.queue.on_deleted(f.effects);
  CHECK(f.take_dead_letters() == "");
}

TEST_CASE("a consumer can be cancelled during a deletion, and gets no ConsumerCancelled then") {
  QueueFixture f;
  const ConsumerHandle handle = f.consume(1);
  try_delete(f, false, false);
  f.cancel(1, handle);
  CHECK(f.take_events<CancelOk>().size() == 1);
  f.queue.on_deleted(f.effects);
  CHECK(f.take_events<ConsumerCancelled>().empty());
}

TEST_CASE("an auto-delete queue whose deletion was refused stays if it is declared again") {
  QueueFixture f({.auto_delete = true});
  f.cancel(1, f.consume(1));
  REQUIRE(std::exchange(f.deletions, {}).size() == 1);
  inspect(f, true);
  f.advance(2 * timeouts::kAwaitConsumers_ms);
  CHECK(f.deletions.empty());
  f.cancel(2, f.consume(2));
  CHECK(f.deletions.size() == 1);
}

TEST_CASE("an auto-delete queue is deleted with its last consumer, but not after a get") {
  QueueFixture f({.auto_delete = true});
  f.publish("a");
  f.get();
  CHECK(f.deletions.empty());
  const ConsumerHandle one = f.consume(1);
  const ConsumerHandle two = f.consume(2);
  f.cancel(1, one);
  CHECK(f.deletions.empty());
  f.cancel(2, two);
  REQUIRE(f.deletions.size() == 1);
  CHECK(f.deletions[0].queue == f.queue.messages().ref());
  CHECK(f.deletions[0].cause == DeletionCause::auto_delete);
  CHECK(std::get<CancelOk>(f.deletions[0].reply->event).consumer == ConsumerId(2));
  CHECK(f.take_events<CancelOk>().size() == 1);
}

TEST_CASE("an unused queue expires; get and declare postpone that, a consumer prevents it, publishes do neither") {
  QueueFixture f({.expires_ms = 100});
  f.now.instant_ms = 0;
  f.advance(90);
  inspect(f, true);
  CHECK(f.queue.next_deadline() == 190);
  f.advance(90);
  f.get();
  CHECK(f.queue.next_deadline() == 280);
  inspect(f, false);
  f.publish("a");
  CHECK(f.queue.next_deadline() == 280);
  f.advance(90);
  const ConsumerHandle handle = f.consume(1);
  CHECK(f.queue.next_deadline() == kNever);
  f.advance(1000);
  f.cancel(1, handle);
  CHECK(f.queue.next_deadline() == f.now.instant_ms + 100);
  f.advance(99);
  f.end_batch();
  CHECK(f.deletions.empty());
  f.advance(1);
  f.end_batch();
  REQUIRE(f.deletions.size() == 1);
  CHECK(f.deletions[0].cause == DeletionCause::expiry);
}

TEST_CASE("a queue does not expire if a command that has waited for the same batch uses it") {
  QueueFixture f({.expires_ms = 100});
  f.advance(5000);
  inspect(f, true);
  CHECK(f.deletions.empty());
}

TEST_CASE("a batch without a majority counts as a use, because the gate may have answered a basic.get") {
  QueueFixture f({.expires_ms = 100});
  f.effects.majority = broker::Majority::lost;
  f.advance(90);
  f.end_batch();
  f.effects.majority = broker::Majority::online;
  f.advance(90);
  f.end_batch();
  CHECK(f.deletions.empty());
  f.advance(10);
  f.end_batch();
  CHECK(f.deletions.size() == 1);
}

TEST_CASE("an unused queue keeps its messages, and asks for its deletion again until it is used") {
  QueueFixture f({.auto_delete = true});
  f.cancel(1, f.consume(1));
  f.publish("a");
  CHECK(f.deletions.size() == 1);
  f.advance(broker::timeouts::kAwaitConsumers_ms);
  f.end_batch();
  CHECK(f.deletions.size() == 2);
  f.consume(2);
  CHECK(f.take_deliveries() == "a");
  CHECK(f.queue.next_deadline() == kNever);
}

TEST_CASE("consecutive publishes are confirmed as one run at the end of the batch") {
  QueueFixture f;
  for (const std::uint64_t sequence : {1, 2, 3, 5, 6})
    f.step(Enqueue{message("a"), kPublisherSession, kChannel, sequence});
  CHECK(f.take_events<PublishConfirmed>().empty());
  f.end_batch();
  const auto confirmed = f.take_events<PublishConfirmed>();
  REQUIRE(confirmed.size() == 2);
  CHECK(confirmed[0].first == 1);
  CHECK(confirmed[0].last == 3);
  CHECK(confirmed[1].first == 5);
  CHECK(confirmed[1].last == 6);
}

TEST_CASE("an idle queue is small, and an emptied one frees its memory") {
  CHECK(sizeof(FifoQueue) <= 480);
  QueueFixture f;
  CHECK(f.queue.stats().footprint_bytes == sizeof(FifoQueue));
  const ConsumerHandle handle = f.consume(1, {.prefetch = 10});
  for (int i = 0; i < 100; ++i) f.publish(message("a", 100));
  CHECK(f.queue.stats().footprint_bytes > 10'000);
  for (Position position = 1; position <= 100; ++position) f.ack(position, position, AckOutcome::acked);
  f.cancel(1, handle);
  const QueueStats stats = f.queue.stats();
  CHECK(stats.ready + stats.unacked + stats.consumers == 0);
  CHECK(stats.footprint_bytes < sizeof(FifoQueue) + 300);
}

}  // namespace warren::queue_lifetime_test
