#include "server/peers/batch_stream.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace warren::batch_stream_test {

using namespace warren::server;

namespace {

FrameBytes frame(std::size_t bytes = 1) {
  ByteBuffer buffer;
  buffer.extend(bytes);
  return std::make_shared<const ByteBuffer>(std::move(buffer));
}

// Two processes with a stream between them, over connections that can break at any point.
struct StreamPair {
  struct Side {
    BatchStream stream;
    NodeId node;
    std::uint64_t incarnation;
    int lost_batches = 0;
    cluster::StreamState sent_state = {};

    void push(std::size_t times = 1) {
      while (times-- > 0) CHECK(stream.push(frame()));
    }
    void reset() { lost_batches += stream.reset(); }
    void receive(const cluster::StreamState& remote) {
      const BatchStream::ResumeResult result = stream.resume(sent_state, remote);
      CHECK(result.is_valid);
      lost_batches += result.was_reset;
    }
  };
  Side a{{}, NodeId(1), 11};
  Side b{{}, NodeId(2), 22};

  void prepare_states() {
    a.sent_state = a.stream.stream_state(a.node, a.incarnation);
    b.sent_state = b.stream.stream_state(b.node, b.incarnation);
  }
  void connect() {
    prepare_states();
    a.receive(b.sent_state);
    b.receive(a.sent_state);
  }
  // All frames of one side reach the other one, which acknowledges only the first ones.
  void deliver(Side& from, Side& to, std::size_t acknowledged) {
    for (std::size_t i = from.stream.unacked_frames().size(); i > 0; --i) to.stream.received(1);
    CHECK(from.stream.on_ack(acknowledged));
  }
  void restart(Side& side) {
    side.stream = {};
    side.incarnation += 100;
  }
  std::string lost_text() const { return std::to_string(a.lost_batches) + std::to_string(b.lost_batches); }
};

}  // namespace

TEST_CASE("frames that wait for the first connection are kept") {
  StreamPair pair;
  pair.a.push(3);
  pair.connect();
  CHECK(pair.lost_text() == "00");
  CHECK(pair.a.stream.unacked_frames().size() == 3);
}

TEST_CASE("a new connection resumes after the last received frame") {
  StreamPair pair;
  pair.connect();
  pair.a.push(5);
  pair.deliver(pair.a, pair.b, 2);
  CHECK(pair.a.stream.unacked_frames().size() == 3);
  pair.a.push();
  pair.connect();
  CHECK(pair.lost_text() == "00");
  CHECK(pair.a.stream.unacked_frames().size() == 1);
  CHECK(pair.b.stream.received() == 5);
}

TEST_CASE("a restart of either side is reported once to the other, and frames of the new process are kept") {
  for (const bool first : {true, false}) {
    StreamPair pair;
    pair.connect();
    pair.a.push(2);
    pair.b.push(2);
    StreamPair::Side& restarted = first ? pair.a : pair.b;
    StreamPair::Side& other = first ? pair.b : pair.a;
    pair.restart(restarted);
    restarted.push(1);
    pair.connect();
    pair.connect();
    CHECK(restarted.lost_batches == 0);
    CHECK(other.lost_batches == 1);
    CHECK(other.stream.unacked_frames().empty());
    CHECK(restarted.stream.unacked_frames().size() == 1);
  }
}

TEST_CASE("a restart that is already known is not reported again") {
  StreamPair pair;
  pair.connect();
  pair.restart(pair.b);
  CHECK(pair.a.stream.check_incarnation(pair.b.incarnation));
  CHECK_FALSE(pair.a.stream.check_incarnation(pair.b.incarnation));
  pair.a.push();
  pair.connect();
  CHECK(pair.lost_text() == "00");
  CHECK(pair.a.stream.unacked_frames().size() == 1);
  CHECK_FALSE(pair.a.stream.check_incarnation(pair.b.incarnation));
}

TEST_CASE("a reset by one side is reported once to each") {
  StreamPair pair;
  pair.connect();
  pair.a.push();
  pair.b.push();
  pair.a.reset();
  pair.a.reset();
  CHECK(pair.lost_text() == "10");
  pair.a.push();
  pair.connect();
  CHECK(pair.lost_text() == "11");
  CHECK(pair.a.stream.unacked_frames().size() == 1);
  CHECK(pair.b.stream.unacked_frames().empty());
  pair.connect();
  CHECK(pair.lost_text() == "11");
}

TEST_CASE("a reset by both sides is reported once to each") {
  StreamPair pair;
  pair.connect();
  pair.a.reset();
  pair.b.reset();
  pair.connect();
  CHECK(pair.lost_text() == "11");
}

TEST_CASE("a reset of an unused stream is not reported") {
  StreamPair pair;
  pair.a.reset();
  CHECK(pair.lost_text() == "00");
  pair.a.push();
  pair.a.reset();
  CHECK(pair.lost_text() == "10");
}

TEST_CASE("a connection that breaks between the two stream states loses nothing") {
  for (const bool first : {true, false}) {
    StreamPair pair;
    pair.a.push(2);
    pair.b.push(2);
    pair.prepare_states();
    if (first)
      pair.a.receive(pair.b.sent_state);
    else
      pair.b.receive(pair.a.sent_state);
    pair.connect();
    CHECK(pair.lost_text() == "00");
    CHECK(pair.a.stream.unacked_frames().size() == 2);
    CHECK(pair.b.stream.unacked_frames().size() == 2);
  }
}

TEST_CASE("if the receiver resets before an acknowledgement arrives, the sender reports a loss") {
  StreamPair pair;
  pair.connect();
  pair.a.push();
  // The frame arrives, but the receiver resets before an acknowledgement gets through.
  pair.b.stream.received(1);
  pair.b.reset();
  pair.connect();
  CHECK(pair.lost_text() == "11");
}

TEST_CASE("acknowledgements of frames that were never sent are rejected") {
  BatchStream stream;
  CHECK(stream.push(frame()));
  CHECK_FALSE(stream.on_ack(2));
  CHECK(stream.on_ack(1));
  CHECK(stream.on_ack(1));
  CHECK_FALSE(stream.on_ack(0));
}

TEST_CASE("unacknowledged bytes are bounded, but a single frame may be longer") {
  BatchStream stream;
  CHECK(stream.push(frame(BatchStream::kUnackedBytesMax + 1)));
  CHECK_FALSE(stream.push(frame()));
  CHECK(stream.on_ack(1));
  CHECK(stream.push(frame()));
  CHECK(stream.push(frame()));
}

TEST_CASE("received bytes are counted until they are acknowledged") {
  BatchStream stream;
  CHECK_FALSE(stream.needs_ack());
  stream.received(100);
  stream.received(50);
  CHECK(stream.needs_ack());
  CHECK(stream.bytes_since_ack() == 150);
  stream.on_ack_sent();
  CHECK_FALSE(stream.needs_ack());
  CHECK(stream.bytes_since_ack() == 0);
}

}  // namespace warren::batch_stream_test
