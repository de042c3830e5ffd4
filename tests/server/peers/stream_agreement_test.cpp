#include "server/peers/stream_agreement.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <optional>
#include <string>

#include "base/rng.hpp"

namespace warren::stream_agreement_test {

using namespace warren::server;

namespace {

// Two processes, and a control connection that can break at any point.
struct StreamPair {
  struct Side {
    std::uint64_t incarnation;
    StreamAgreement agreement{incarnation};
    std::deque<cluster::StreamState> sent = {};  // and not received yet
    int resets = 0;                              // by the other side
    int peer_ends = 0;
    // Its lanes have exchanged batches in this stream, and have not been reset since.
    std::optional<std::uint64_t> used_stream = {};

    std::uint64_t stream_id() const { return agreement.state().stream_id; }
    void reset() {
      agreement.reset();
      sent.push_back(agreement.state());
      used_stream.reset();
    }
    void receive_from(Side& other) {
      const StreamAgreement::Outcome outcome = agreement.on_state(other.sent.front());
      other.sent.pop_front();
      if (outcome.reply) sent.push_back(*outcome.reply);
      resets += outcome.was_reset ? 1 : 0;
      peer_ends += outcome.has_peer_ended ? 1 : 0;
      if (outcome.was_reset) used_stream.reset();
    }
  };
  Side a{11};
  Side b{22};

  void begin_connection() {
    for (Side* side : {&a, &b}) {
      side->agreement.on_new_connection();
      side->sent = {side->agreement.state()};
    }
  }
  void deliver_all() {
    while (!a.sent.empty() || !b.sent.empty()) a.sent.empty() ? a.receive_from(b) : b.receive_from(a);
  }
  void connect() {
    begin_connection();
    deliver_all();
  }
  void restart(Side& side) { side = {side.incarnation + 100}; }
  // The check of a lane.
  bool has_same_stream() const {
    return a.agreement.state().peer_incarnation == b.incarnation &&
           b.agreement.state().peer_incarnation == a.incarnation && a.stream_id() == b.stream_id();
  }
  std::string resets_text() const { return std::to_string(a.resets) + std::to_string(b.resets); }
};

}  // namespace

TEST_CASE("the first connection establishes a stream without a reset, and later ones continue it") {
  StreamPair pair;
  pair.connect();
  REQUIRE(pair.has_same_stream());
  const std::uint64_t first = pair.a.stream_id();
  pair.connect();
  CHECK(pair.a.stream_id() == first);
  CHECK(pair.resets_text() == "00");
}

TEST_CASE("a restart of either side is reported once to the other") {
  for (const bool first : {true, false}) {
    StreamPair pair;
    pair.connect();
    StreamPair::Side& restarted = first ? pair.a : pair.b;
    StreamPair::Side& other = first ? pair.b : pair.a;
    pair.restart(restarted);
    pair.connect();
    pair.connect();
    CHECK(restarted.resets == 0);
    CHECK(other.resets == 1);
    CHECK(other.peer_ends == 1);
  }
}

TEST_CASE("resets by one side are reported once to the other, on the same connection or on the next") {
  StreamPair pair;
  pair.connect();
  pair.a.reset();
  pair.a.reset();
  SUBCASE("the same") { pair.deliver_all(); }
  SUBCASE("the next") { pair.connect(); }
  CHECK(pair.resets_text() == "01");
  CHECK(pair.b.peer_ends == 0);
  CHECK(pair.has_same_stream());
}

TEST_CASE("resets by both sides at once cause no further one") {
  StreamPair pair;
  pair.connect();
  pair.a.reset();
  pair.b.reset();
  pair.deliver_all();
  CHECK(pair.resets_text() == "00");
  CHECK(pair.has_same_stream());
}

TEST_CASE("a connection that breaks between the two stream states loses nothing") {
  for (const bool first : {true, false}) {
    StreamPair pair;
    pair.begin_connection();
    first ? pair.a.receive_from(pair.b) : pair.b.receive_from(pair.a);
    pair.connect();
    CHECK(pair.resets_text() == "00");
    CHECK(pair.has_same_stream());
  }
}

TEST_CASE("after any resets, restarts and broken connections both agree, and no used stream ends without a reset") {
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    Rng rng(seed);
    StreamPair pair;
    pair.begin_connection();
    for (int step = 0; step < 40; ++step) {
      const bool is_a = rng.one_in(2);
      StreamPair::Side& side = is_a ? pair.a : pair.b;
      StreamPair::Side& other = is_a ? pair.b : pair.a;
      if (rng.one_in(8)) {
        side.reset();
      } else if (rng.one_in(8)) {
        if (rng.one_in(4)) pair.restart(side);
        pair.begin_connection();
      } else if (!other.sent.empty()) {
        side.receive_from(other);
      }
      if (side.used_stream && *side.used_stream != side.stream_id()) FAIL("a stream ended unnoticed; seed ", seed);
      if (!pair.has_same_stream()) continue;
      pair.a.used_stream = pair.b.used_stream = pair.a.stream_id();
    }
    pair.deliver_all();
    if (!pair.has_same_stream()) FAIL("no agreement; seed ", seed);
  }
}

}  // namespace warren::stream_agreement_test
