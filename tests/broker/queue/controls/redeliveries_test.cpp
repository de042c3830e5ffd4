#include <doctest/doctest.h>

#include "tests/broker/queue/quorum/quorum_fixture.hpp"

namespace warren::redeliveries_test {

using namespace warren::broker;
using namespace warren::broker::testing;

TEST_CASE("without a limit, messages go to the tail in the order of their return") {
  QuorumFixture q;
  q.publish_all({"a", "b", "c"});
  q.get(false);
  q.return_head();
  q.give_back(1, 1);
  q.publish("d");
  CHECK(q.queue.stats().ready == 4);
  SUBCASE("before later publishes") { CHECK(q.get_all() == "c b* a* d"); }
  SUBCASE("and a conversion puts them at the head") {
    q.apply_settings({});
    CHECK(q.get_all() == "a* b* c d");
  }
  SUBCASE("where they count against the length limit") {
    q.apply_settings({.max_length = 2, .is_quorum = true});
    CHECK(q.get_all() == "a* d");
  }
  SUBCASE("where they are purged") {
    q.run(Purge{kConsumerSession, kChannel});
    CHECK(q.take_events<PurgeReply>().at(0).messages == 4);
  }
  SUBCASE("where they are paged out") {
    q.page_out_unacked();
    CHECK(q.queue.messages().memory().unacked_bytes == 0);
    q.consume(1);
    q.load_chunks();
    q.load_chunks();
    CHECK(q.take_deliveries() == "c b* a* d");
  }
  SUBCASE("where operators find and remove them") {
    struct Keys final : ReadyVisitor {
      bool on_message(const QueuedMessage& queued) override { return all += queued.message->routing_key(), true; }
      bool on_paged(Position, PositionRange) override { return false; }
      std::string all;
    } keys;
    CHECK(q.queue.visit_ready(0, 0, keys));
    CHECK(keys.all == "abcd");
    CHECK(q.queue.remove_ready(0, std::vector<Removal>{{2}, {3}}, q.now, q.effects) == 2);
    CHECK(q.get_all() == "a* d");
  }
}

TEST_CASE("with priorities, a message returns to the head of its own, also if it was paged out") {
  QuorumFixture q({.max_priority = 5, .is_quorum = true});
  q.publish(priority_message("low", 0));
  q.publish(priority_message("a", 5));
  q.publish(priority_message("b", 5));
  q.get(false);
  q.page_out_unacked();
  q.give_back(2, 2);
  q.consume(1);
  q.load_chunks();
  CHECK(q.take_deliveries() == "a* b low");
}

TEST_CASE("the messages of a channel that ends return to the head, and count") {
  QuorumFixture q;
  q.publish_all({"a", "b"});
  q.return_head(RequeueCause::channel_end);
  CHECK(q.get().counter == 1);
  CHECK(q.get().counter_kind == CounterKind::none);
  CHECK(q.queue.messages().meta().delivery_counts.empty());
}

TEST_CASE("the loss of a node does not count as a delivery") {
  for (const bool ended : {false, true}) {
    QuorumFixture q;
    q.publish("a");
    q.get(false);
    q.queue.on_node_down(kConsumerSession.node, q.now, q.effects, ended);
    CHECK(q.get().counter == 0);
  }
}

TEST_CASE("a paged-out message beyond the delivery limit is read and dead-lettered without a consumer") {
  QuorumFixture q({.dead_letter = DeadLetterTarget{"x"}, .is_quorum = true, .delivery_limit = 0});
  q.publish_all({"a", "b"});
  q.get(false);
  q.page_out_unacked();
  q.give_back(1, 1);
  q.load_chunks();
  CHECK(q.take_dead_letters() == "a:delivery_limit");
  CHECK(q.get_all() == "b");
}

TEST_CASE("the delay of a retry grows with the count up to its maximum, for the chosen causes") {
  QuorumFixture q({.is_quorum = true, .retry = {.after_failure = true, .min_ms = 100, .max_ms = 250}});
  q.consume(1);
  q.publish("a");
  q.take_deliveries();
  for (const Instant delay : {100, 200, 250}) {
    q.give_back(1, 1, RequeueCause::reject);
    CHECK(q.queue.next_deadline() == q.now.instant_ms + delay);
    CHECK(q.take_deliveries().empty());
    q.wait(delay);
    CHECK(q.take_deliveries() == "a*");
  }
  q.give_back(1, 1);
  CHECK(q.take_deliveries() == "a*");
}

TEST_CASE("a classic queue with a delivery limit requeues at the head, and counts until the limit") {
  QuorumFixture q({.dead_letter = DeadLetterTarget{"x"}, .delivery_limit = 1});
  q.publish_all({"a", "b"});
  q.return_head();
  const GetReply second = q.get(false);
  CHECK(second.message->routing_key() == "a");
  CHECK(second.counter == 1);
  SUBCASE("and then dead-letters the message") {
    q.give_back(1, 1, RequeueCause::channel_end);
    CHECK(q.take_dead_letters() == "a:delivery_limit");
    CHECK(q.get_all() == "b");
  }
  SUBCASE("but not a requeue that the broker has caused") {
    q.give_back(1, 1, RequeueCause::broker);
    CHECK(q.get_all() == "a* b");
  }
}

TEST_CASE("a classic queue delivers other messages during a retry delay") {
  QuorumFixture q({.retry = {.after_return = true, .min_ms = 100}});
  q.consume(1, {.prefetch = 1});
  q.publish_all({"a", "b"});
  q.take_deliveries();
  q.give_back(1, 1);
  q.ack(2, 2, AckOutcome::acked);
  CHECK(q.take_deliveries() == "b");
  SUBCASE("until it has passed") { q.wait(100); }
  SUBCASE("until an operator shortens it") { q.apply_settings({.retry = {.after_return = true, .min_ms = 1}}); }
  SUBCASE("until an operator removes it") { q.apply_settings({.delivery_limit = 5}); }
  SUBCASE("until the queue no longer counts deliveries") { q.apply_settings({}); }
  CHECK(q.take_deliveries() == "a*");
}

TEST_CASE("a dead message with a mandatory dead letter counts against the length limit") {
  QuorumFixture q({.max_length = 1,
                   .dead_letter = DeadLetterTarget{"x", {}, true},
                   .overflow = Overflow::reject_publish,
                   .durable = true,
                   .is_quorum = true});
  q.publish(message("a", 0, {.persistent = true}));
  q.get(false);
  q.ack(1, 1, AckOutcome::rejected);
  q.publish("b");
  CHECK(q.queue.stats().ready == 0);
  CHECK(q.take_dead_letters() == "a:rejected");
  q.publish("c");
  CHECK(q.queue.stats().ready == 1);
}

TEST_CASE("a single active consumer yields to a higher priority when it has acked its messages") {
  QuorumFixture q({.single_active_consumer = true, .is_quorum = true});
  q.consume(1);
  q.publish("a");
  q.consume(2, {.priority = 1});
  q.publish("b");
  CHECK(q.take_deliveries_by_consumer() == "1:a");
  q.ack(1, 1, AckOutcome::acked);
  CHECK(q.take_deliveries_by_consumer() == "2:b");
}

}  // namespace warren::redeliveries_test
