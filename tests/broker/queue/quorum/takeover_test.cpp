#include <doctest/doctest.h>

#include "broker/queue/quorum/takeover.hpp"
#include "tests/broker/queue/quorum/quorum_fixture.hpp"

namespace warren::takeover_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

// The former owner has delivered a, b and c, but not d and e.
struct NewOwner : QuorumFixture {
  explicit NewOwner(bool is_paged = false) : QuorumFixture({.is_quorum = true}, Epoch(2)) {
    QuorumFixture former;
    former.effects.replication = effects.replication = &records;
    former.queue.set_mirrored(true);
    former.consume(1, {.prefetch = 3});
    former.publish_all({"a", "b", "c", "d", "e"});
    if (is_paged) former.page_out_unacked();
    store = former.store;
    queue.messages().load(former.queue.take_contents());
    queue.set_mirrored(true);
  }
  void reclaim(Position first, Position last) {
    run(Reclaim{kConsumerSession, kChannel, ConsumerId(1), {{first, last}}});
  }

  WalRecordWriter records;
};

}  // namespace

TEST_CASE("reclaimed messages stay unacked and count against the prefetch, even if they must be read first") {
  for (const bool is_paged : {false, true}) {
    NewOwner q(is_paged);
    q.ack(1, 1, AckOutcome::acked);
    q.consume(1, {.prefetch = 3});
    q.reclaim(2, 3);
    q.load_chunks();
    CHECK(q.take_deliveries() == "d");
    q.ack(2, 3, AckOutcome::acked);
    CHECK(q.take_deliveries() == "e");
  }
}

TEST_CASE("messages of every priority are reclaimed") {
  const QueueSettings settings{.max_priority = 5, .is_quorum = true};
  WalRecordWriter records;
  QuorumFixture former(settings);
  QuorumFixture q(settings, Epoch(2));
  former.effects.replication = q.effects.replication = &records;
  former.queue.set_mirrored(true);
  former.consume(1, {.prefetch = 2});
  former.publish(priority_message("low", 0));
  former.publish(priority_message("high", 5));
  former.publish(priority_message("later", 5));
  former.page_out_unacked();
  q.store = former.store;
  q.queue.messages().load(former.queue.take_contents());
  q.queue.set_mirrored(true);
  q.consume(1);
  q.run(Reclaim{kConsumerSession, kChannel, ConsumerId(1), {{1, 2}}});
  q.load_chunks();
  CHECK(q.take_deliveries() == "later");
}

TEST_CASE("an unclaimed message is redelivered first and does not count; publishes do not wait for that") {
  NewOwner q;
  q.consume(1);
  q.reclaim(2, 2);
  q.publish(message("f"), 1);
  CHECK(q.events_when_durable.size() == 1);
  CHECK(q.take_deliveries().empty());
  q.wait(Takeover::kWait_ms);
  CHECK(q.take_deliveries() == "a* c* d e f");
  CHECK(q.queue.messages().meta().delivery_counts.empty());
}

TEST_CASE("the time for reclaims runs only while the queue has a majority") {
  NewOwner q;
  q.effects.majority = Majority::lost;
  q.consume(1);
  q.wait(10 * Takeover::kWait_ms);
  q.effects.majority = Majority::online;
  q.end_batch();
  q.reclaim(1, 3);
  CHECK(q.take_deliveries() == "d e");
}

TEST_CASE("the time for reclaims ends when every shard of every running node has sent its own") {
  NewOwner q;
  const std::vector<NodeId> running{NodeId(1), NodeId(2)};
  q.effects.running_nodes = running;
  q.consume(1);
  q.reclaim(2, 2);
  q.run(ReclaimsSent{NodeId(1), 0, 1});
  q.run(ReclaimsSent{NodeId(2), 1, 2});
  q.run(ReclaimsSent{NodeId(2), 1, 2});
  CHECK(q.take_deliveries().empty());
  q.run(ReclaimsSent{NodeId(2), 0, 2});
  CHECK(q.take_deliveries() == "a* c* d e");
}

}  // namespace warren::takeover_test
