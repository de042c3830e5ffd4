#include "broker/queue/dropped_messages.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::dropped_messages_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr Position kMany = 10'000;

// Holds `count` references to one message. The message is shared while references are left.
PriorityLevel level_with(const MessageRef& message, Position count) {
  PriorityLevel priority;
  for (Position position = 1; position <= count; ++position) priority.push({message, position});
  return priority;
}

}  // namespace

TEST_CASE("a large priority level is freed in steps, a small one at once") {
  const MessageRef few = message("few");
  const MessageRef many = message("many");
  DroppedMessages dropped;
  dropped.add(level_with(few, 10));
  CHECK_FALSE(few.get()->shared());
  CHECK(dropped.empty());
  dropped.add(level_with(many, kMany));
  CHECK_FALSE(dropped.empty());
  std::size_t steps = 0;
  for (; !dropped.empty(); ++steps) {
    CHECK(many.get()->shared());
    WorkBudget work;
    work.refill(kMany);
    dropped.free_some(work);
  }
  CHECK_FALSE(many.get()->shared());
  CHECK(steps >= 5);
}

TEST_CASE("a purged queue is empty at once, and its messages are freed later") {
  QueueFixture fixture;
  DroppedMessages dropped;
  fixture.effects.dropped = &dropped;
  const MessageRef one = message("a", 100);
  for (Position position = 0; position < kMany; ++position) fixture.publish(one);
  fixture.run(Purge{kConsumerSession, kChannel});
  CHECK(fixture.take_events<PurgeReply>().back().messages == kMany);
  CHECK(fixture.queue.stats().ready == 0);
  CHECK(fixture.queue.messages().memory().ready_bytes == 0);
  CHECK(fixture.queue.messages().memory().unacked_bytes == 0);
  CHECK(one.get()->shared());
  fixture.publish("b");
  CHECK(fixture.get_all() == "b");
  WorkBudget unlimited;
  dropped.free_some(unlimited);
  CHECK(dropped.empty());
  CHECK_FALSE(one.get()->shared());
}

TEST_CASE("the messages of a deleted queue are freed later") {
  QueueFixture fixture;
  DroppedMessages dropped;
  fixture.effects.dropped = &dropped;
  const MessageRef one = message("a");
  for (Position position = 0; position < kMany; ++position) fixture.publish(one);
  fixture.queue.on_deleted(fixture.effects);
  CHECK(fixture.queue.stats().ready == 0);
  CHECK_FALSE(dropped.empty());
}

}  // namespace warren::dropped_messages_test
