// Limits on length and age, priorities, and reasons for dead-lettering.
#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_limits_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

const std::optional<DeadLetterTarget> kTarget = DeadLetterTarget{"dlx", {}};

}  // namespace

TEST_CASE("an expired message behind one that lives longer still counts, but is never delivered") {
  QueueFixture f({.dead_letter = kTarget});
  f.publish(expiring_message("long", 1000));
  f.publish(expiring_message("short", 10));
  f.advance(100);
  CHECK(f.queue.stats().ready == 2);
  CHECK(f.get().message->routing_key() == "long");
  CHECK_FALSE(f.get().message);
  CHECK(f.take_dead_letters() == "short:expired");
}

TEST_CASE("the head expires at its deadline") {
  QueueFixture f({.message_ttl_ms = 50});
  f.publish_all({"a"});
  f.advance(20);
  f.publish_all({"b"});
  CHECK(f.queue.next_deadline() == 1050);
  f.advance(29);
  CHECK(f.queue.stats().ready == 2);
  f.advance(1);
  CHECK(f.queue.stats().ready == 1);
  f.advance(20);
  CHECK(f.queue.stats().ready == 0);
  CHECK(f.queue.next_deadline() == kNever);
  CHECK(f.take_dead_letters() == "");
}

TEST_CASE("the smaller of the queue's and the message's time to live wins") {
  QueueFixture f({.message_ttl_ms = 50});
  f.publish(expiring_message("a", 20));
  CHECK(f.queue.next_deadline() == f.now.instant_ms + 20);
  f.advance(20);
  CHECK(f.queue.stats().ready == 0);
  f.publish(expiring_message("b", 5000));
  CHECK(f.queue.next_deadline() == f.now.instant_ms + 50);
}

TEST_CASE("with a time to live of 0 a message goes to a waiting consumer or expires") {
  QueueFixture f({.message_ttl_ms = 0, .dead_letter = kTarget});
  f.publish("a");
  CHECK(f.queue.stats().ready == 0);
  CHECK(f.take_dead_letters() == "a:expired");
  f.consume(1);
  f.publish("b");
  CHECK(f.take_deliveries() == "b");
  CHECK(f.take_dead_letters() == "");
}

TEST_CASE("a message whose deadline passed while it was unacked expires when it is requeued") {
  QueueFixture f({.message_ttl_ms = 50, .dead_letter = kTarget});
  f.consume(1, {.prefetch = 1});
  f.publish("a");
  f.advance(100);
  CHECK(f.queue.stats().unacked == 1);
  f.take_deliveries();
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.take_deliveries() == "");
  CHECK(f.take_dead_letters() == "a:expired");
}

TEST_CASE("drop-head keeps the newest, by number") {
  QueueFixture f({.max_length = 2, .dead_letter = kTarget});
  f.publish_all({"a", "b", "c", "d"});
  CHECK(f.take_dead_letters() == "a:maxlen b:maxlen");
  CHECK(f.get_all() == "c d");
}

TEST_CASE("drop-head keeps the newest, by bytes; a message above the limit is dropped itself") {
  QueueFixture f({.max_length_bytes = 10, .dead_letter = kTarget});
  f.publish(message("a", 5));
  f.publish(message("b", 5));
  f.publish(message("c", 6));
  CHECK(f.take_dead_letters() == "a:maxlen b:maxlen");
  f.publish(message("d", 11));
  CHECK(f.take_dead_letters() == "c:maxlen d:maxlen");
  CHECK(f.queue.stats().ready_body_bytes == 0);
}

TEST_CASE("unacked messages do not count towards the length; a requeue beyond the limit drops the head") {
  QueueFixture f({.max_length = 2});
  f.publish_all({"a", "b"});
  f.get(false);
  f.publish("c");
  CHECK(f.queue.stats().ready == 2);
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.get_all() == "b c");
}

TEST_CASE("with a maximum length of 0 only waiting consumers get messages, and publishes are confirmed all the same") {
  QueueFixture f({.max_length = 0});
  f.publish(message("a"), 1);
  CHECK(f.take_events<PublishConfirmed>().size() == 1);
  CHECK(f.queue.stats().ready == 0);
  f.consume(1);
  f.publish("b");
  CHECK(f.take_deliveries() == "b");
}

TEST_CASE("reject-publish rejects a message beyond the limit, even if a consumer is waiting") {
  QueueFixture f({.max_length = 1, .dead_letter = kTarget, .overflow = Overflow::reject_publish});
  f.publish(message("a"), 1);
  f.publish(message("b"), 2);
  f.publish(message("c"));
  const auto rejected = f.take_events<PublishRejected>();
  REQUIRE(rejected.size() == 1);
  CHECK(rejected[0].first == 2);
  CHECK(f.take_dead_letters() == "");
  CHECK(f.get_all() == "a");
  QueueFixture none({.max_length = 0, .overflow = Overflow::reject_publish});
  none.consume(1);
  none.publish(message("a"), 1);
  CHECK(none.take_events<PublishRejected>().size() == 1);
}

TEST_CASE("reject-publish-dlx rejects and dead-letters") {
  QueueFixture f({.max_length = 1, .dead_letter = kTarget, .overflow = Overflow::reject_publish_dlx});
  f.publish(message("a"), 1);
  f.publish(message("b"), 2);
  CHECK(f.take_events<PublishRejected>().size() == 1);
  CHECK(f.take_dead_letters() == "b:maxlen");
}

TEST_CASE("reject-publish does not drop what is requeued above the limit") {
  QueueFixture f({.max_length = 1, .overflow = Overflow::reject_publish});
  f.publish("a");
  f.get(false);
  f.publish("b");
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.get_all() == "a* b");
}

TEST_CASE("higher priorities are delivered first, each in order; the maximum caps them, and the default is 0") {
  QueueFixture f({.max_priority = 5});
  f.publish(priority_message("a", 1));
  f.publish("none");
  f.publish(priority_message("b", 9));
  f.publish(priority_message("c", 5));
  f.publish(priority_message("d", 1));
  CHECK(f.get().message->traits().priority == 9);
  CHECK(f.get_all() == "c a d none");
}

TEST_CASE("a maximum priority of 0 behaves as 1") {
  QueueFixture f({.max_priority = 0});
  f.publish("a");
  f.publish(priority_message("b", 7));
  CHECK(f.get_all() == "b a");
}

TEST_CASE("a requeued message returns to its position within its priority") {
  QueueFixture f({.max_priority = 5});
  f.publish(priority_message("a", 1));
  f.publish(priority_message("b", 1));
  f.get(false);
  f.publish(priority_message("c", 2));
  f.ack(1, 1, AckOutcome::requeued);
  CHECK(f.get_all() == "c a* b");
}

TEST_CASE("5.4 the head is dropped first, which is the oldest of the highest priority") {
  QueueFixture f({.max_length = 2, .max_priority = 5, .dead_letter = kTarget});
  f.publish(priority_message("a", 3));
  f.publish(priority_message("b", 1));
  f.publish(priority_message("c", 1));
  f.publish(priority_message("d", 2));
  CHECK(f.take_dead_letters() == "a:maxlen d:maxlen");
  CHECK(f.get_all() == "b c");
}

TEST_CASE("every priority has a head that can expire") {
  QueueFixture f({.max_priority = 5, .dead_letter = kTarget});
  f.publish(priority_message("a", 3));
  f.publish(message("b", 0, {.expiration_ms = 10, .priority = 1}));
  f.advance(10);
  CHECK(f.take_dead_letters() == "b:expired");
  CHECK(f.queue.stats().ready == 1);
}

TEST_CASE("a rejected message is dead-lettered only if the queue has a target") {
  QueueFixture with({.dead_letter = kTarget});
  with.publish("a");
  with.get(false);
  with.ack(1, 1, AckOutcome::rejected);
  CHECK(with.take_dead_letters() == "a:rejected");
  QueueFixture without;
  without.publish("a");
  without.get(false);
  without.ack(1, 1, AckOutcome::rejected);
  CHECK(without.take_dead_letters() == "");
}

TEST_CASE("a queue with a new length limit drops its oldest messages at once") {
  QueueFixture f;
  f.publish_all({"a", "b", "c"});
  f.apply_settings({.max_length = 1, .dead_letter = kTarget});
  CHECK(f.queue.stats().ready == 1);
  CHECK(f.take_dead_letters() == "a:maxlen b:maxlen");
  f.apply_settings({});
  f.publish_all({"d", "e"});
  CHECK(f.queue.stats().ready == 3);
}

TEST_CASE("a new time to live applies only to later messages") {
  QueueFixture f;
  f.publish("old");
  f.apply_settings({.message_ttl_ms = 10});
  f.get();
  f.publish("new");
  f.advance(10);
  CHECK(f.queue.stats().ready == 0);
}

TEST_CASE("a new or changed expiry counts from now, and other changes do not restart it") {
  QueueFixture f({.max_length = 10});
  f.advance(1000);
  f.apply_settings({.expires_ms = 100});
  CHECK(f.queue.next_deadline() == f.now.instant_ms + 100);
  f.advance(60);
  f.apply_settings({.expires_ms = 100});
  CHECK(f.queue.next_deadline() == f.now.instant_ms + 40);
  f.apply_settings({.expires_ms = 50});
  CHECK(f.queue.next_deadline() == f.now.instant_ms + 50);
  f.apply_settings({});
  CHECK(f.queue.next_deadline() == kNever);
}

}  // namespace warren::queue_limits_test
