#include "server/client_connection.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "amqp/frame_writer.hpp"
#include "base/password.hpp"
#include "shard/shard.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/method_reader.hpp"
#include "tests/server/transport/certificates.hpp"
#include "tests/server/transport/stream_pair.hpp"

namespace warren::client_connection_test {

using namespace warren::server;
using namespace warren::server::testing;
using broker::session::Output;
using broker::session::testing::append_method_text;

namespace {

// A shard with one client.
class OneClient final : public SessionThread {
 public:
  explicit OneClient(ByteStream stream) {
    shard::ShardSettings settings;
    settings.memory_high_watermark_bytes = 1 << 30;
    settings.initial_commands = broker::default_definitions(hash_password("guest", 1));
    shard_ = std::make_unique<shard::Shard>(std::move(settings));
    run_input(shard::Tick{});
    const SessionId session(1);
    connection_ = std::make_shared<ClientConnection>(*this, session, std::move(stream));
    run_input(shard::ClientConnected{session, {"client", true, "127.0.0.1"}});
    connection_->start();
  }

  void run_input(shard::ShardInput input) override {
    if (const auto* read = std::get_if<shard::ClientBytes>(&input);
        read && read->bytes.data() == body_space(read->session).data())
      ++direct_reads;
    inputs_.push_back(std::move(input));
    if (inputs_.size() > 1) return;
    for (; !inputs_.empty(); inputs_.pop_front()) {
      shard::ShardEffects effects;
      shard_->step(std::move(inputs_.front()), {1000, 1'700'000'000, 0}, effects);
      for (shard::WriteSocket& write : effects.writes) connection_->write(std::move(write.output));
      for (const shard::SetReading& reading : effects.readings) connection_->set_reading(reading.on);
      for (const shard::CloseSocket& close : effects.closes) connection_->close(close.at_once);
    }
  }
  void on_closed(SessionId session) override {
    closed = true;
    run_input(shard::ClientDisconnected{session});
  }
  std::span<char> body_space(SessionId id) const override { return shard_->sessions().session(id)->body_space(); }
  bool has_login(SessionId id) const override { return shard_->sessions().session(id)->has_login(); }

  bool closed = false;
  int direct_reads = 0;  // into a message

 private:
  std::unique_ptr<shard::Shard> shard_;
  std::shared_ptr<ClientConnection> connection_;
  std::deque<shard::ShardInput> inputs_;
};

// Returns the whole output, while the socket takes `take` bytes at a time.
std::string read_all(const Output& out, std::size_t take) {
  std::string all;
  while (all.size() < out.size()) {
    std::string given;
    const auto buffers = next_buffers(out, all.size());
    for (const auto& buffer : buffers.pieces()) given.append(static_cast<const char*>(buffer.data()), buffer.size());
    REQUIRE_FALSE(given.empty());
    all += given.substr(0, take);
  }
  return all;
}

broker::MessageRef message(std::string_view body) {
  broker::MessageBuilder draft("", "key", std::string_view("\0\0", 2), body.size(), {});
  draft.append(body);
  return draft.finish();
}

}  // namespace

TEST_CASE("an AMQP client logs in, publishes, gets its message and closes, in plain text and over TLS") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto context = load_tls_context(authority.create_node_files("node"));
  for (const TlsContext* const tls : {static_cast<const TlsContext*>(nullptr), context.get()}) {
    CAPTURE(tls);
    boost::asio::io_context io;
    SocketPair sockets(io);
    OneClient server(ByteStream(std::move(sockets.accepting), tls, TlsSide::accepting));
    StreamUser client(ByteStream(std::move(sockets.connecting), tls, TlsSide::connecting));
    const std::string body(3'000'000, 'b');
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest'");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    append_method_text(bytes, 1, "channel.open");
    append_method_text(bytes, 1, "queue.declare queue='q'");
    append_method_text(bytes, 1, "basic.publish routing-key='q'");
    amqp::append_content_header_frame(bytes, 1, body.size(), std::string_view("\0\0", 2));
    amqp::append_body_frames(bytes, 1, body, 100'000);  // so that reads end at any place in a frame
    append_method_text(bytes, 1, "basic.get queue='q' no-ack=1");
    append_method_text(bytes, 0, "connection.close");
    client.unsent = bytes.view();
    ByteBuffer close_ok;
    append_method_text(close_ok, 0, "connection.close-ok");
    CHECK(run_until(io, [&] { return client.exchange(), client.received.ends_with(close_ok.view()); }));
    CHECK(std::ranges::count(client.received, 'b') >= static_cast<std::ptrdiff_t>(body.size()));
    CHECK(server.direct_reads > 0);
    client.stream.shut_down_output();
    CHECK(run_until(io, [&] { return client.exchange(), client.error == boost::asio::error::eof; }));
    CHECK(server.closed);
  }
}

TEST_CASE("an empty output gives no buffers") {
  const Output out;
  CHECK(read_all(out, 10).empty());
}

TEST_CASE("bytes and bodies keep their order however little the socket takes") {
  Output out;
  out.bytes().append("one ");
  out.append_body(message("(a body)"), 0, 8);
  out.bytes().append(" two ");
  out.append_body(message("xx(another)"), 2, 9);
  for (std::size_t take = 1; take < 30; ++take) CHECK(read_all(out, take) == "one (a body) two (another)");
}

TEST_CASE("bodies may be adjacent and at either end") {
  Output out;
  out.append_body(message("a"), 0, 1);
  out.append_body(message("b"), 0, 1);
  out.bytes().append("-");
  out.append_body(message("c"), 0, 1);
  CHECK(read_all(out, 2) == "ab-c");
}

TEST_CASE("an output of many pieces takes several system calls") {
  Output out;
  std::string expected;
  for (int i = 0; i < 1000; ++i) {
    const std::string piece = "<" + std::to_string(i) + ">";
    out.bytes().append("head ");
    out.append_body(message(piece), 0, static_cast<std::uint32_t>(piece.size()));
    expected += "head " + piece;
  }
  CHECK(next_buffers(out, 0).pieces().size() == 64);
  CHECK(read_all(out, 1 << 20) == expected);
  CHECK(read_all(out, 777) == expected);
}

}  // namespace warren::client_connection_test
