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
  constexpr std::size_t kEnough = (limits::kPublishWindowBytes + limits::kReadBytesMax) / kBodyBytes + 1;
  for (std::size_t i = 0; i < kEnough; ++i)
    if (has_paused_reading(lone.publish(client, "far", body), client)) return;
  FAIL("the client is still read");
}

// Connects a client that publishes this many messages in a transaction.
SessionId open_transaction(SingleShard& lone, int messages) {
  const SessionId client = lone.connect();
  for (const char* method : {"channel.close", "channel.open", "tx.select"}) lone.send(client, method);
  for (int i = 0; i < messages; ++i) lone.publish(client, "nowhere", std::string(kBodyBytes, 'x'));
  return client;
}

// Reports the memory of the process after this time, and returns what the clients are sent.
std::string measure_after(SingleShard& lone, Instant ms, std::uint64_t used_bytes, std::uint64_t watermark_bytes) {
  lone.sent_methods.clear();
  advance_without_progress(lone, ms);
  lone.step(ResourceUsage{used_bytes, 1 << 30, ResourceLimits{watermark_bytes, 0}});
  return lone.sent_methods;
}

// The other node with its sessions. It returns credit only when asked.
struct SlowPeer {
  void receive(const ShardEffects& effects) {
    for (const auto& sent : effects.peer_batches) {
      owed_bytes += sent.batch.publish_bytes;
      for (const broker::AddressedEvent& addressed : sent.batch.session_events) {
        deliveries += std::holds_alternative<broker::Delivery>(addressed.event) ? 1 : 0;
        if (const auto* reply = std::get_if<broker::InspectReply>(&addressed.event)) ready = reply->ready;
      }
    }
  }
  void send(broker::QueueCommand command) {
    PeerBatchReceived received{kOtherNode, {}};
    received.batch.queue_commands.push_back({lone.shard->catalog().find_queue(VhostId(1), "near")->ref, command});
    receive(lone.step(std::move(received)));
  }
  void return_credit() {
    PeerBatchReceived received{kOtherNode, {}};
    received.batch.credit_bytes = std::exchange(owed_bytes, 0);
    receive(lone.step(std::move(received)));
  }
  std::uint32_t count_ready() {
    send(broker::Inspect{{SessionId(2), kOtherNode, 0}, {1, 1}});
    return ready;
  }

  SingleShard lone{hash_password("guest", 1), true};
  std::int64_t owed_bytes = 0;
  int deliveries = 0;
  std::uint32_t ready = 0;
};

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
  // Its publishes to the same node have to wait, too, when it has used up its own credit.
  const std::string body(kBodyBytes, 'x');
  for (std::size_t i = 0; i < limits::kReadBytesMax / kBodyBytes; ++i)
    CHECK_FALSE(has_paused_reading(lone.publish(other, "far", body), other));
  CHECK(has_paused_reading(lone.publish(other, "far", body), other));
}

TEST_CASE("the largest open transaction is closed if transactions hold the memory alarm") {
  constexpr std::uint64_t kWatermark = 8 << 20;
  SingleShard lone;
  const SessionId large = open_transaction(lone, 50);
  const SessionId small = open_transaction(lone, 10);
  lone.send(open_transaction(lone, 60), "tx.commit");
  CHECK(measure_after(lone, 0, kWatermark, kWatermark) == "");
  CHECK(measure_after(lone, 6000, kWatermark + 1, kWatermark) == "");
  CHECK(measure_after(lone, 4000, kWatermark + 1, kWatermark) == "");
  SUBCASE("after some seconds") {
    CHECK(measure_after(lone, 1000, kWatermark + 1, kWatermark) == "connection.close");
    lone.send(large, "tx.commit");
    lone.send(small, "tx.commit");
    CHECK(lone.sent_methods == "connection.close tx.commit-ok");
  }
  SUBCASE("but not if an operator blocks publishers") { CHECK(measure_after(lone, 1000, 1, 0) == ""); }
}

TEST_CASE_FIXTURE(SlowPeer, "messages stay in their queue while the link to their consumers is full") {
  constexpr int kMessages = 200;
  for (std::uint32_t i = 1; i <= kMessages; ++i)
    send(broker::Consume{{SessionId(1), kOtherNode, 0}, {1, 1}, broker::ConsumerId(i), "", {}});
  const SessionId publisher = lone.connect();
  for (int i = 0; i < kMessages; ++i) receive(lone.publish(publisher, "near", std::string(kBodyBytes, 'x')));
  CHECK(count_ready() > kMessages - 30);
  SUBCASE("and follow little by little") {
    return_credit();
    CHECK(count_ready() > kMessages - 60);
    for (int i = 0; i < kMessages && deliveries < kMessages; ++i) return_credit();
    CHECK(deliveries == kMessages);
  }
  SUBCASE("but another session of that node gets them") {
    const std::uint32_t before = ready;
    send(broker::Consume{{SessionId(3), kOtherNode, 0}, {1, 1}, broker::ConsumerId(1), "", {}});
    CHECK(count_ready() < before);
  }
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

TEST_CASE("publishes to a node that processes nothing are rejected at the wait limit, and then at once") {
  SingleShard lone;
  const SessionId publisher = lone.connect();
  lone.publish(publisher, "far", "x");
  advance_without_progress(lone, ShardSettings().controller.wait_limit_ms - 100);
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
  CHECK(back.log.front().text == "peer: 1 message to queues of node n2 rejected or dropped while it was stalled");
  CHECK_FALSE(lone.publish(publisher, "far", "x").peer_batches.empty());
}

}  // namespace warren::flow_control_test
