#include "cluster/peer_protocol.hpp"

#include <doctest/doctest.h>

#include "base/rng.hpp"

namespace warren::peer_protocol_test {

using namespace warren::cluster;

namespace {

template <std::size_t size>
std::string literal(const char (&text)[size]) {
  return std::string(text, size - 1);
}

Hello sample_hello() { return {ConnectionPurpose::lane, "w1@host", std::string(kNonceBytes, 'n'), 5}; }

template <class Record>
bool is_valid(const Record& record) {
  Record back;
  return decode(encode(record), back);
}

}  // namespace

TEST_CASE("the preamble has the same bytes in all versions") {
  CHECK(preamble() == literal("WARREN\x00\x07"));
  CHECK(version_of(preamble()) == kPeerProtocolVersion);
  CHECK(version_of(literal("WARREN\x01\x02")) == 0x102);
  CHECK(version_of("GET / HT") == 0);
}

TEST_CASE("frames are encoded and decoded with these bytes") {
  std::string bytes;
  append_frame(bytes, PeerFrame::rejection, "no");
  append_frame(bytes, PeerFrame::control, "");
  CHECK(bytes == literal("\x00\x00\x00\x02\x03no\x00\x00\x00\x00\x05"));
  FrameView frame = next_frame(bytes, 2);
  CHECK(frame.state == FrameView::State::complete);
  CHECK(frame.kind == PeerFrame::rejection);
  CHECK(frame.payload == "no");
  frame = next_frame(std::string_view(bytes).substr(frame.size_bytes), 2);
  CHECK(frame.state == FrameView::State::complete);
  CHECK(frame.kind == PeerFrame::control);
  CHECK(frame.payload.empty());
}

TEST_CASE("an incomplete frame waits, and a too long one is detected by its header") {
  std::string bytes;
  append_frame(bytes, PeerFrame::batch, "12345");
  for (std::size_t length = 0; length < bytes.size(); ++length)
    CHECK(next_frame(bytes.substr(0, length), 5).state == FrameView::State::incomplete);
  CHECK(next_frame(bytes, 4).state == FrameView::State::too_long);
  CHECK(next_frame(literal("\xff\xff\xff\xff\x06"), kBatchBytesMax).state == FrameView::State::too_long);
}

TEST_CASE("a hello and a stream state are decoded as they were encoded") {
  const Hello hello = sample_hello();
  Hello hello_back;
  REQUIRE(decode(encode(hello), hello_back));
  CHECK(hello_back.purpose == hello.purpose);
  CHECK(hello_back.name == hello.name);
  CHECK(hello_back.nonce == hello.nonce);
  CHECK(hello_back.lane == hello.lane);
  CHECK(encode(hello) == literal("\x01\x00\x00\x00\x01\x02\x02\x00\x00\x00\x07w1@host\x03\x00\x00\x00\x20") +
                             std::string(kNonceBytes, 'n') + literal("\x04\x00\x00\x00\x02\x00\x05"));
  const StreamState greeting{NodeId(2), 3, 5, 6, 7, 8, 9, 10};
  StreamState back;
  REQUIRE(decode(encode(greeting), back));
  CHECK(encode(back) == encode(greeting));
  CHECK(back.received == 7);
  CHECK(back.cluster == 8);
  CHECK(back.round == 9);
  CHECK(back.shards == 10);
}

TEST_CASE(
    "a hello without a name, a purpose or a complete nonce is rejected, and so is a stream state without a node") {
  CHECK(is_valid(sample_hello()));
  for (const auto spoil : {+[](Hello& hello) { hello.name = ""; }, +[](Hello& hello) { hello.nonce.pop_back(); },
                           +[](Hello& hello) { hello.name = std::string(kNodeNameBytesMax + 1, 'x'); },
                           +[](Hello& hello) { hello.purpose = ConnectionPurpose::none; }}) {
    Hello hello = sample_hello();
    spoil(hello);
    CHECK_FALSE(is_valid(hello));
  }
  CHECK_FALSE(is_valid(StreamState{{}, 1}));
  CHECK_FALSE(is_valid(StreamState{NodeId(1), 0}));
  CHECK_FALSE(is_valid(StreamState{.node = NodeId(1), .incarnation = 1, .shards = kShardsMax + 1}));
}

TEST_CASE("handshake transcripts of different sides, names or purposes differ") {
  const HandshakeTranscript oath{false, sample_hello(), sample_hello()};
  HandshakeTranscript other = oath;
  other.by_acceptor = true;
  CHECK(encode(other) != encode(oath));
  other = oath;
  other.connector.purpose = ConnectionPurpose::rpc;
  CHECK(encode(other) != encode(oath));
  other = oath;
  other.acceptor.name += "x";
  CHECK(encode(other) != encode(oath));
}

TEST_CASE("texts from peers are shortened and put on one line") {
  CHECK(printable("a\nb\x1b[31m\x7f") == "a?b?[31m?");
  CHECK(printable(std::string(10'000, 'x')).size() < 1000);
}

TEST_CASE("random bytes are decoded or rejected without a crash") {
  Rng rng(1);
  const std::string complete = encode(sample_hello());
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = complete;
    bytes[rng.below(bytes.size())] = static_cast<char>(rng.next());
    bytes.resize(rng.below(bytes.size() + 1));
    Hello hello;
    StreamState greeting;
    if (decode(bytes, hello)) CHECK(hello.nonce.size() == kNonceBytes);
    if (decode(bytes, greeting)) CHECK(greeting.node);
  }
}

}  // namespace warren::peer_protocol_test
