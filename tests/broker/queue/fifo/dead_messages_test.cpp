#include "broker/queue/fifo/dead_messages.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::dead_messages_test {

using namespace warren::broker;
using broker::testing::message;

namespace {

DeadMessage dead_message(Position position, std::size_t body_bytes = 0) {
  return {{message(std::to_string(position), body_bytes), position, 0, kNever}, 0, 0, DeathReason::expired};
}

// Returns the positions of all messages that can be sent now: "1 2 3".
std::string send_all(DeadMessages& messages) {
  std::string positions;
  while (const DeadMessage* one = messages.send())
    positions += (positions.empty() ? "" : " ") + std::to_string(one->queued.position);
  return positions;
}

std::string confirm(DeadMessages& messages, Position first, Position last) {
  std::string positions;
  messages.confirm(first, last, [&](const DeadMessage& one) {
    positions += (positions.empty() ? "" : " ") + std::to_string(one.queued.position);
  });
  return positions;
}

}  // namespace

TEST_CASE("dead messages are sent in the order of death and stay until they are confirmed") {
  DeadMessages messages;
  for (const Position position : {3, 1, 2}) messages.add(dead_message(position));
  CHECK(messages.waiting() == 3);
  CHECK(confirm(messages, 1, 3).empty());
  CHECK(send_all(messages) == "3 1 2");
  CHECK(messages.size() == 3);
  CHECK(messages.waiting() == 0);
  CHECK(confirm(messages, 2, 2) == "2");
  CHECK(confirm(messages, 0, ~Position{0}) == "1 3");
  CHECK(messages.empty());
}

TEST_CASE("the number and the bytes of sent, unconfirmed messages are limited") {
  DeadMessages messages;
  for (Position position = 1; position <= DeadMessages::kSentMax + 5; ++position) messages.add(dead_message(position));
  send_all(messages);
  CHECK(messages.waiting() == 5);
  confirm(messages, 1, 2);
  send_all(messages);
  CHECK(messages.waiting() == 3);

  DeadMessages large;
  for (Position position = 1; position <= 3; ++position) large.add(dead_message(position, DeadMessages::kSentBytesMax));
  CHECK(send_all(large) == "1");
  confirm(large, 1, 1);
  CHECK(send_all(large) == "2");
}

TEST_CASE("waiting messages are dropped from memory when chunks have them, and are loaded again to be sent") {
  DeadMessages messages;
  const auto stored_to = [](Position last) {
    return [last](const DeadMessage& one) { return one.queued.position <= last; };
  };
  for (Position position = 1; position <= 4; ++position) messages.add(dead_message(position, 100));
  const std::size_t one_message = messages.hot_bytes() / 4;
  std::string next;
  CHECK(messages.next_to_drop(one_message + 1, [&](const DeadMessage& one) {
    next += std::to_string(one.queued.position);
  }) == 2 * one_message);
  CHECK(next == "12");
  CHECK(messages.drop_stored(stored_to(2)) == 2 * one_message);
  CHECK(messages.hot_bytes() == 2 * one_message);
  CHECK(messages.backlog_bytes() == 4 * one_message);
  CHECK(messages.drop_stored(stored_to(2)) == 0);
  CHECK(send_all(messages).empty());
  const auto read_ahead = [&](std::size_t bytes) {
    std::string wanted;
    messages.read_ahead(bytes, [&](const DeadMessage& one) { wanted += std::to_string(one.queued.position); });
    return wanted;
  };
  CHECK(read_ahead(1) == "1");
  CHECK(read_ahead(1 << 20) == "2");
  CHECK(read_ahead(1 << 20) == "");

  // The chunk is corrupt: the second message is missing.
  std::string lost;
  const std::vector<StoredMessage> chunk{{message("1", 100), 1}, {message("9", 100), 9}};
  CHECK(messages.on_chunk_loaded(0, chunk, stored_to(2), [&](const DeadMessage& one) {
    lost += std::to_string(one.queued.position);
  }) == one_message);
  CHECK(lost == "2");
  CHECK(send_all(messages) == "1 3 4");
  CHECK(messages.hot_bytes() == 0);
  CHECK(messages.backlog_bytes() == 0);
}

}  // namespace warren::dead_messages_test
