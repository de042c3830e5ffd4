#include "broker/queue/partitioned/hand_overs.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/partitioned/partition_fixture.hpp"

namespace warren::broker::testing {
namespace {

struct SourceFixture : PartitionFixture {
  void move_all_slots() { set_slots(slots->moved(0, kSlots - 1, 1)); }
};

}  // namespace

TEST_CASE("a source accepts publishes of moved slots until every shard has flushed its routes") {
  SourceFixture f;
  f.move_all_slots();
  f.flush_routes(0, 2);
  CHECK(f.is_accepted("bar"));
  f.flush_routes(1, 2);
  CHECK_FALSE(f.is_accepted("bar"));
}

TEST_CASE("a source does not wait for ever for an unresponsive shard") {
  SourceFixture f;
  f.move_all_slots();
  f.wait(timeouts::kDefaultWaitLimit_ms - 1);
  CHECK(f.proposals.empty());
  f.wait(1);
  CHECK(f.proposals.size() == 1);
  CHECK_FALSE(f.is_accepted("bar"));
}

TEST_CASE("a hand-over ends when the last older message is acked, and a requeued one counts again") {
  SourceFixture f;
  f.publish("bar");
  f.move_all_slots();
  f.flush_routes();
  f.get(false);
  f.wait(10);
  f.ack(1, 1, AckOutcome::requeued);
  f.wait(1000);
  f.get(false);
  REQUIRE(f.proposals.size() == 1);
  CHECK(f.last_proposal().busy == std::vector<Slot>{key_slot("bar")});
  f.wait(10);
  f.ack(1, 1, AckOutcome::acked);
  CHECK(f.last_proposal().busy.empty());
}

TEST_CASE("an unacked message keeps only its own slot in the hand-over") {
  SourceFixture f;
  f.consume(1);
  f.publish_all({"bar", "hello"});
  f.move_all_slots();
  f.flush_routes();
  f.ack(1, 1, AckOutcome::acked);
  f.wait(1000);
  REQUIRE(f.proposals.size() == 1);
  CHECK(f.last_proposal().busy == std::vector<Slot>{key_slot("hello")});
}

TEST_CASE("the end of a hand-over is proposed again until the slot map shows it") {
  SourceFixture f;
  f.move_all_slots();
  f.flush_routes();
  f.wait(1000);
  CHECK(f.proposals.size() == 2);
  f.set_slots(f.slots->ended(0, f.last_proposal().hand_over, {}));
  CHECK(f.queue.next_deadline() == kNever);
}

}  // namespace warren::broker::testing
