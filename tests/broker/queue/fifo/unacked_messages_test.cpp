#include "broker/queue/fifo/unacked_messages.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::unacked_messages_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

const ConsumerChannel kConsumerChannel{kConsumerSession, kChannel};
const ConsumerChannel kOtherChannel{kConsumerSession, {1, 2}};

void add_unacked(UnackedMessages& unacked, Position position, const ConsumerChannel& holder = kConsumerChannel) {
  unacked.add({{message("k"), position, 0, kNever}, {}, holder});
}

std::vector<Position> take(UnackedMessages& unacked, Position first, Position last,
                           const ConsumerChannel& holder = kConsumerChannel) {
  std::vector<Position> positions;
  unacked.take(first, last, holder, [&](UnackedMessage&& one) { positions.push_back(one.queued.position); });
  return positions;
}

using Positions = std::vector<Position>;

}  // namespace

TEST_CASE("a range is taken by position, bounds included, across pages") {
  UnackedMessages unacked;
  for (const Position position : {31, 32, 33, 63, 64, 65, 96}) add_unacked(unacked, position);
  CHECK(take(unacked, 32, 64) == Positions{32, 33, 63, 64});
  CHECK(take(unacked, 32, 64).empty());
  CHECK(take(unacked, 0, 1000) == Positions{31, 65, 96});
  CHECK(unacked.size() == 0);
  CHECK(unacked.heap_bytes() == 0);
}

TEST_CASE("messages of other channels are not taken") {
  UnackedMessages unacked;
  for (Position position = 1; position <= 10; ++position)
    add_unacked(unacked, position, position % 2 == 0 ? kConsumerChannel : kOtherChannel);
  CHECK(take(unacked, 1, 5) == Positions{2, 4});
  CHECK(take(unacked, 1, 4, kOtherChannel) == Positions{1, 3});
  CHECK(unacked.size() == 6);
}

TEST_CASE("the cost of taking a range depends on the messages in it, not on its width") {
  UnackedMessages unacked;
  add_unacked(unacked, 5'000'000'000'000);
  add_unacked(unacked, 3);
  add_unacked(unacked, 70'000'000);
  CHECK(take(unacked, 0, ~Position{0}) == Positions{3, 70'000'000, 5'000'000'000'000});
  CHECK(take(unacked, 0, ~Position{0}).empty());
  CHECK(take(unacked, 9, 3).empty());
}

TEST_CASE("taking the oldest of many neighbours does not slow down with their number") {
  UnackedMessages unacked;
  const MessageRef shared = message("k");
  constexpr Position kMany = 300'000;
  for (Position position = 1; position <= kMany; ++position)
    unacked.add({{shared, position, 0, kNever}, {}, kConsumerChannel});
  for (Position position = 1; position <= kMany; ++position) REQUIRE(take(unacked, position, position).size() == 1);
  CHECK(unacked.size() == 0);
}

TEST_CASE("messages are freed when they are taken or cleared") {
  const MessageRef one = message("k");
  {
    UnackedMessages unacked;
    unacked.add({{one, 1, 0, kNever}, {}, kConsumerChannel});
    unacked.add({{one, 2, 0, kNever}, {}, kConsumerChannel});
    take(unacked, 1, 1);
    unacked.clear();
    CHECK(unacked.size() == 0);
    unacked.add({{one, 2, 0, kNever}, {}, kConsumerChannel});
  }
  CHECK(one->routing_key() == "k");  // the address sanitizer checks the rest
}

TEST_CASE("all messages of a node's sessions are taken, by position") {
  UnackedMessages unacked;
  const ConsumerChannel far{{SessionId(9), NodeId(2), 3}, {1, 1}};
  for (const Position position : {500, 3, 40}) add_unacked(unacked, position, far);
  add_unacked(unacked, 4);
  Positions positions;
  unacked.take_node(NodeId(2), [&](UnackedMessage&& one) { positions.push_back(one.queued.position); });
  CHECK(positions == Positions{3, 40, 500});
  CHECK(unacked.size() == 1);
}

TEST_CASE("paged-out messages are still found by position, and pages take turns to be paged out") {
  UnackedMessages unacked;
  for (Position position = 1; position <= 200; ++position) add_unacked(unacked, position);
  const UnackedMessages::Span first = unacked.next_in_memory(1);
  CHECK(first.first == 0);
  CHECK(first.last == 31);
  for (const Position next : {32, 64, 96, 128, 160, 192, 0}) CHECK(unacked.next_in_memory(1).first == next);
  const auto at_priority_3 = [](const QueuedMessage& queued) {
    return queued.position % 2 == 0 ? std::optional<Priority>(3) : std::nullopt;
  };
  CHECK(unacked.page_out(0, 63, at_priority_3) == 31 * message("k")->footprint_bytes());
  unacked.page_out(0, 63, [](const QueuedMessage&) { return std::optional<Priority>(0); });
  for (const Position next : {64, 96, 128, 160, 192, 64}) CHECK(unacked.next_in_memory(1).first == next);
  std::size_t paged = 0;
  unacked.take(1, 100, kConsumerChannel, [&](UnackedMessage&& one) {
    if (one.queued.message.get() != nullptr) return;
    ++paged;
    CHECK(one.priority == (one.queued.position % 2 == 0 ? 3 : 0));
  });
  CHECK(paged == 63);
  CHECK(unacked.size() == 100);
  unacked.take(101, 200, kConsumerChannel, [](UnackedMessage&&) {});
  CHECK_FALSE(unacked.has_in_memory());
}

}  // namespace warren::unacked_messages_test
