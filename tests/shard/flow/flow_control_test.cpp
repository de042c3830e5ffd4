#include <doctest/doctest.h>

#include <algorithm>

#include "base/limits.hpp"
#include "cluster/controller/control_messages.hpp"
#include "tests/shard/lone_shard.hpp"

namespace warren::flow_control_test {

using namespace warren::cluster;
using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

constexpr std::size_t kBodyBytes = 100'000;

bool has_paused_reading(const ShardEffects& effects, SessionId client) {
  return std::ranges::any_of(effects.readings,
                             [&](const SetReading& reading) { return reading.session == client && !reading.on; });
}

// Lets time pass in which the other node sends heartbeats and processes nothing.
void advance_without_progress(SingleShard& lone, Instant ms) {
  for (; ms > 0; ms -= 100) {
    lone.step(ControlReceived{kOtherNode, encode(ControlMessage(Heartbeat{{}, {0, "0.1.0", {}}}))});
    lone.advance(100);
  }
}

// Publishes to the other node until the client is not read any more.
void fill_publish_window(SingleShard& lone, SessionId client) {
  const std::string body(kBodyBytes, 'x');
  constexpr std::size_t kEnough = limits::kPublishWindowBytes / kBodyBytes + 1;
  for (std::size_t i = 0; i < kEnough; ++i)
    if (has_paused_reading(lone.publish(client, "far", body), client)) return;
  FAIL("the client is still read");
}

}  // namespace

TEST_CASE("only the client that fills the window to another node is held back") {
  SingleShard lone;
  const SessionId publisher = lone.connect();
  const SessionId other = lone.connect();
  fill_publish_window(lone, publisher);
  ShardEffects effects = lone.publish(other, "nowhere", "x");
  CHECK(lone.sent_methods == "basic.ack");
  CHECK_FALSE(has_paused_reading(effects, other));
  const SessionId late = lone.connect();
  lone.publish(late, "nowhere", "x");
  CHECK(lone.sent_methods == "basic.ack");
  // Its publishes to the same node have to wait, too.
  CHECK(has_paused_reading(lone.publish(other, "far", "x"), other));
}

TEST_CASE("a publisher continues when the other node has processed enough") {
  SingleShard lone;
  const SessionId publisher = lone.connect();
  fill_publish_window(lone, publisher);
  PeerBatchReceived received{kOtherNode, {}};
  received.batch.credit_bytes = limits::kPublishWindowBytes;
  const ShardEffects effects = lone.step(std::move(received));
  REQUIRE(effects.readings.size() == 1);
  CHECK(effects.readings.front().on);
}

TEST_CASE("publishes to a node that processes nothing are rejected after a timeout, and then at once") {
  SingleShard lone;
  const SessionId publisher = lone.connect();
  lone.publish(publisher, "far", "x");
  advance_without_progress(lone, 9900);
  CHECK(lone.sent_methods == "");
  advance_without_progress(lone, 300);
  CHECK(lone.sent_methods == "basic.nack");
  lone.sent_methods.clear();
  const ShardEffects effects = lone.publish(publisher, "far", "x");
  CHECK(lone.sent_methods == "basic.nack");
  CHECK(effects.peer_batches.empty());
  PeerBatchReceived received{kOtherNode, {}};
  received.batch.credit_bytes = 1000;
  const ShardEffects back = lone.step(std::move(received));
  REQUIRE(back.log.size() == 1);
  CHECK(back.log.front().text == "peer: 1 messages to queues of node n2 rejected or dropped while it was stalled");
  CHECK_FALSE(lone.publish(publisher, "far", "x").peer_batches.empty());
}

}  // namespace warren::flow_control_test
