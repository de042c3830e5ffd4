#include "shard/flow/incomplete_messages.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "tests/shard/shard_group.hpp"

namespace warren::incomplete_messages_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr Instant kProgressTime_ms = IncompleteMessages::kProgressTime_ms;

// A shard with a limit of 10 MiB, whose clients may send messages of 50 MiB.
struct Holders {
  // Returns the decisions as text, by session.
  std::string decide() {
    constexpr const char* kNames[] = {"hold", "resume", "large", "slow"};
    auto decisions = messages.decide({10 * kMiB, 50 * kMiB, has_alarm}, now);
    std::ranges::sort(decisions, {}, &IncompleteMessages::Decision::session);
    std::string text;
    for (const auto& [session, kind] : decisions)
      text += (text.empty() ? "" : ", ") + std::string(kNames[static_cast<int>(kind)]) + " " +
              std::to_string(session.value);
    return text;
  }
  std::string set(std::uint64_t session, std::uint64_t bytes, VhostId vhost = VhostId(1)) {
    messages.set_bytes(SessionId(session), vhost, bytes);
    return decide();
  }
  std::string pass(Instant ms) {
    now += ms;
    return decide();
  }

  IncompleteMessages messages;
  bool has_alarm = false;
  Instant now = 1000;
};

void begin_message(ShardGroup& node, SessionId client, std::uint64_t body_bytes, ChannelNumber channel = 1) {
  ByteBuffer bytes;
  append_method_text(bytes, channel, "basic.publish routing-key='q'");
  amqp::append_content_header_frame(bytes, channel, body_bytes, amqp::kNoProperties);
  node.step(0, ClientBytes{client, bytes.view()});
}

// Sends while the client is read, and returns the bytes that it has sent.
std::uint64_t send_body(ShardGroup& node, SessionId client, std::uint64_t body_bytes, ChannelNumber channel = 1) {
  constexpr std::size_t kPartBytes = 64 << 10;
  ByteBuffer part;
  amqp::append_body_frame(part, channel, std::string(kPartBytes, 'x'));
  std::uint64_t sent = 0;
  for (; sent < body_bytes && node.is_reading(client); sent += kPartBytes)
    node.step(0, ClientBytes{client, part.view()});
  return sent;
}

// Incomplete messages may take 4 MiB of it.
constexpr ResourceLimits kLittleMemory{16 * kMiB, 0};

}  // namespace

TEST_CASE_FIXTURE(Holders, "above the limit only the largest message continues, and then the next one") {
  CHECK(set(1, 4 * kMiB) == "");
  CHECK(set(2, 5 * kMiB) == "");
  CHECK(set(3, IncompleteMessages::kSmallBytes) == "");
  CHECK(set(4, 3 * kMiB) == "hold 1, hold 4");
  CHECK(set(2, 50 * kMiB) == "");
  CHECK(set(5, 4 * kMiB) == "hold 5");
  CHECK(set(2, 1000) == "resume 5");
  CHECK(set(5, 0) == "resume 1, resume 4");
  CHECK(messages.deadline() == kNever);
}

TEST_CASE_FIXTURE(Holders, "a slow message is closed only while another one waits for it") {
  CHECK(set(1, 20 * kMiB) == "");
  CHECK(pass(10 * kProgressTime_ms) == "");
  CHECK(set(2, kMiB) == "hold 2");
  CHECK(messages.deadline() == now + kProgressTime_ms);
  CHECK(set(1, 20 * kMiB + IncompleteMessages::kProgressBytesMin) == "");
  CHECK(pass(kProgressTime_ms) == "");
  CHECK(set(1, 21 * kMiB + IncompleteMessages::kProgressBytesMin) == "");
  CHECK(pass(kProgressTime_ms) == "slow 1, resume 2");
}

TEST_CASE_FIXTURE(Holders, "a turn ends with a close when it takes more than the largest message") {
  CHECK(set(1, 40 * kMiB) == "");
  SUBCASE("for a second message") { CHECK(set(1, 52 * kMiB) == "large 1"); }
  SUBCASE("for messages that pass one that never ends") {
    CHECK(set(1, 47 * kMiB) == "");
    CHECK(set(1, 40 * kMiB) == "");
    CHECK(set(1, 47 * kMiB) == "large 1");
  }
}

TEST_CASE_FIXTURE(Holders, "an alarm that incomplete messages have not caused stops them and closes no session") {
  CHECK(set(1, 9 * kMiB) == "");
  has_alarm = true;
  CHECK(decide() == "hold 1");
  CHECK(pass(10 * kProgressTime_ms) == "");
  has_alarm = false;
  CHECK(decide() == "resume 1");
}

TEST_CASE_FIXTURE(Holders, "many idle messages do not hold an alarm for longer than one") {
  for (std::uint64_t session = 1; session <= 23; ++session) set(session, IncompleteMessages::kSmallBytes);
  has_alarm = true;
  CHECK(decide() == "");
  CHECK(pass(kProgressTime_ms) == "slow 21, slow 22, slow 23");
}

TEST_CASE("an alarm stops a large body that has begun, and its end lets it arrive") {
  ShardGroup node(1, 1000);
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q'");
  begin_message(node, client, 2 * kMiB);
  node.step(0, ResourceUsage{1001, 1});
  const std::uint64_t sent = send_body(node, client, 2 * kMiB);
  CHECK(sent == IncompleteMessages::kSmallBytes);
  CHECK(node.take_output(client) == "queue.declare-ok connection.blocked");
  node.step(0, ResourceUsage{1000, 1});
  send_body(node, client, 2 * kMiB - sent);
  CHECK(node.ready_messages(0) == 1);
}

TEST_CASE("a client that never completes its message is closed, and the one that waited continues") {
  ShardGroup node(1);
  node.step(0, ResourceUsage{0, 1, kLittleMemory});
  const SessionId idle = node.connect(0);
  const SessionId other = node.connect(0);
  node.send(other, "queue.declare queue='q'");
  begin_message(node, idle, 6 * kMiB);
  CHECK(send_body(node, idle, 5 * kMiB) == 5 * kMiB);
  node.publish(other, "q", "small");
  CHECK(node.ready_messages(0) == 1);
  begin_message(node, other, kMiB);
  const std::uint64_t sent = send_body(node, other, kMiB);
  CHECK(sent < kMiB);
  node.advance(kProgressTime_ms);
  CHECK(node.take_output(idle) == "connection.close");
  send_body(node, other, kMiB - sent);
  CHECK(node.ready_messages(0) == 2);
}

TEST_CASE("a connection that ends frees its part of the limit at once") {
  ShardGroup node(1);
  node.step(0, ResourceUsage{0, 1, kLittleMemory});
  const SessionId first = node.connect(0);
  const SessionId second = node.connect(0);
  for (const SessionId client : {first, second}) {
    begin_message(node, client, 6 * kMiB);
    send_body(node, client, 5 * kMiB);
  }
  CHECK_FALSE(node.is_reading(second));
  node.step(0, ClientDisconnected{first});
  CHECK(node.is_reading(second));
}

TEST_CASE_FIXTURE(Holders, "idle sessions of one vhost leave another one its share, and every second turn") {
  for (std::uint64_t session = 1; session <= 5; ++session) set(session, 8 * kMiB - session);
  CHECK(set(9, 5 * kMiB, VhostId(2)) == "");
  CHECK(set(9, 6 * kMiB, VhostId(2)) == "hold 9");
  CHECK(pass(kProgressTime_ms) == "slow 1, resume 9");
}

}  // namespace warren::incomplete_messages_test
