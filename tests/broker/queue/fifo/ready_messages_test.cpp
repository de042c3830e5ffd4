#include "broker/queue/fifo/ready_messages.hpp"

#include <doctest/doctest.h>

#include "base/rng.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::ready_messages_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

QueuedMessage queued_message(Position position, std::uint8_t priority = 0, Instant deadline = kNever,
                             std::size_t body_bytes = 3) {
  return {message("k", body_bytes, {.priority = priority}), position, 0, deadline};
}

std::vector<Position> take_all(ReadyMessages& order) {
  std::vector<Position> positions;
  while (!order.empty()) positions.push_back(order.pop().position);
  return positions;
}

void requeue(ReadyMessages& order, QueuedMessage queued) {
  const Priority priority = order.priority_of(*queued.message);
  order.requeue(priority, {std::move(queued)});
}

using Positions = std::vector<Position>;

}  // namespace

TEST_CASE("requeued messages come first, by position") {
  ReadyMessages order(std::nullopt);
  for (Position position = 1; position <= 6; ++position) order.push(queued_message(position));
  std::vector<QueuedMessage> out;
  for (int i = 0; i < 4; ++i) out.push_back(order.pop());
  for (const std::size_t i : {2u, 0u, 3u}) requeue(order, std::move(out[i]));
  CHECK(order.head().position == 1);
  CHECK(take_all(order) == Positions{1, 3, 4, 5, 6});
}

TEST_CASE("a hundred thousand messages that are requeued in any order are sorted quickly") {
  ReadyMessages order(std::nullopt);
  std::vector<QueuedMessage> out;
  const MessageRef shared = message("k");
  for (Position position = 1; position <= 100'000; ++position) out.push_back({shared, position, 0, kNever});
  Rng rng(1);
  for (std::size_t i = out.size(); i > 1; --i) std::swap(out[i - 1], out[rng.below(i)]);
  for (QueuedMessage& one : out) requeue(order, std::move(one));
  Position expected = 0;
  while (!order.empty()) REQUIRE(order.pop().position == ++expected);
  CHECK(expected == 100'000);
}

TEST_CASE("higher priorities come first") {
  ReadyMessages order(255);
  order.push(queued_message(1, 0));
  order.push(queued_message(2, 255));
  order.push(queued_message(3, 64));
  order.push(queued_message(4, 64));
  order.push(queued_message(5, 63));
  CHECK(take_all(order) == Positions{2, 3, 4, 5, 1});
}

TEST_CASE("priorities above the maximum count as the maximum, and without a maximum all are equal") {
  ReadyMessages capped(2);
  capped.push(queued_message(1, 2));
  capped.push(queued_message(2, 9));
  CHECK(take_all(capped) == Positions{1, 2});
  ReadyMessages plain(std::nullopt);
  plain.push(queued_message(1, 0));
  plain.push(queued_message(2, 9));
  CHECK(take_all(plain) == Positions{1, 2});
}

TEST_CASE("only the first message of each priority expires") {
  ReadyMessages order(3);
  order.push(queued_message(1, 0, 50));
  order.push(queued_message(2, 3, kNever));
  order.push(queued_message(3, 3, 10));
  CHECK(order.next_deadline() == 50);
  CHECK_FALSE(order.pop_expired(49));
  CHECK(+order.pop_expired(50)->position == 1);
  CHECK_FALSE(order.pop_expired(1000));
  CHECK(order.pop().position == 2);
  CHECK(order.next_deadline() == 10);
  CHECK(+order.pop_expired(1000)->position == 3);
  CHECK(order.next_deadline() == kNever);
}

TEST_CASE("the number and the size of messages are exact after every operation") {
  for (const std::optional<std::uint8_t> priorities : {std::optional<std::uint8_t>{}, std::optional<std::uint8_t>{4}}) {
    ReadyMessages order(priorities);
    for (Position position = 1; position <= 5; ++position) order.push(queued_message(position, position % 3, 10));
    CHECK(order.body_bytes() == 15);
    QueuedMessage out = order.pop();
    order.pop();
    order.pop_expired(10);
    CHECK(order.size() == 2);
    CHECK(order.body_bytes() == 6);
    requeue(order, std::move(out));
    CHECK(order.body_bytes() == 9);
    order.clear();
    CHECK(order.empty());
    CHECK(order.body_bytes() == 0);
    order.push(queued_message(9));
    CHECK(take_all(order) == Positions{9});
  }
}

}  // namespace warren::ready_messages_test
