#include "cluster/raft/outbox.hpp"

#include <doctest/doctest.h>

#include "cluster/raft/limits.hpp"

namespace warren::outbox_test {

using namespace warren::raft;

namespace {

OutboundMessage message_to(std::uint32_t to) { return {NodeId(to), {}}; }

int take_count(Outbox& outbox) {
  int count = 0;
  for (OutboundMessage next; outbox.take(next);) ++count;
  return count;
}

}  // namespace

TEST_CASE("a message waits for the writes of its own step and of earlier ones") {
  Outbox outbox(0);
  outbox.add(message_to(1));
  CHECK(outbox.end_step(true, 5) == 1);
  outbox.add(message_to(2));
  CHECK(outbox.end_step(false, 5) == 1);
  CHECK(take_count(outbox) == 0);
  outbox.on_persisted(1);
  CHECK(take_count(outbox) == 2);
  outbox.add(message_to(3));
  outbox.end_step(false, 5);
  CHECK(take_count(outbox) == 1);  // no write is pending
}

TEST_CASE("the log is durable up to the last confirmed write") {
  Outbox outbox(3);
  outbox.end_step(true, 5);
  outbox.end_step(true, 8);
  CHECK(outbox.durable_index() == 3);
  outbox.on_persisted(1);
  CHECK(outbox.durable_index() == 5);
  outbox.on_persisted(2);
  CHECK(outbox.durable_index() == 8);
}

TEST_CASE("replaced entries do not count as durable because of an earlier write at the same index") {
  Outbox outbox(3);
  outbox.end_step(true, 10);
  outbox.on_truncated(6);
  outbox.end_step(true, 9);
  outbox.on_persisted(1);
  CHECK(outbox.durable_index() == 6);
  outbox.on_persisted(2);
  CHECK(outbox.durable_index() == 9);
  outbox.on_truncated(4);
  CHECK(outbox.durable_index() == 4);
}

TEST_CASE("the number of waiting messages is limited") {
  Outbox outbox(0);
  for (std::size_t i = 0; i < limits::kHeldResponsesMax + 10; ++i) {
    outbox.add(message_to(1));
    outbox.end_step(true, 0);
  }
  outbox.on_persisted(limits::kHeldResponsesMax + 10);
  CHECK(take_count(outbox) == static_cast<int>(limits::kHeldResponsesMax));
}

}  // namespace warren::outbox_test
