#include "server/transport/byte_stream.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/server/transport/certificates.hpp"
#include "tests/server/transport/stream_pair.hpp"

namespace warren::byte_stream_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

// Waits before each read, as a connection does.
struct WaitingReader {
  explicit WaitingReader(ByteStream its_stream) : stream(std::move(its_stream)) { wait(); }
  void wait() {
    stream.wait_readable([this](boost::system::error_code error) {
      char piece[1000];
      const std::size_t bytes = error ? 0 : stream.read_some(boost::asio::buffer(piece), error);
      received.append(piece, bytes);
      if (!error || error == boost::asio::error::would_block) return wait();
      ended = error == boost::asio::error::eof;
    });
  }
  ByteStream stream;
  std::string received;
  bool ended = false;
};

}  // namespace

TEST_CASE("in plain text and over TLS, a stream delivers all bytes and then its end") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto context = load_tls_context(authority.create_node_files("one"));
  for (const TlsContext* const tls : {static_cast<const TlsContext*>(nullptr), context.get()}) {
    CAPTURE(tls);
    boost::asio::io_context io;
    SocketPair sockets(io);
    StreamUser sender(ByteStream(std::move(sockets.connecting), tls, TlsSide::connecting));
    WaitingReader reader(ByteStream(std::move(sockets.accepting), tls, TlsSide::accepting));
    std::string text;
    for (int i = 0; i < 300'000; ++i) text += std::to_string(i);
    sender.unsent = text;
    CHECK(run_until(io, [&] { return sender.exchange(), sender.unsent.empty(); }));
    sender.stream.shut_down_output();
    CHECK(run_until(io, [&] { return reader.ended; }));
    CHECK(reader.received == text);
  }
}

TEST_CASE("buffers leave out what was sent, and hold what one system call takes") {
  WriteBuffers buffers(5);
  buffers.add("abc", 3);
  buffers.add("defg", 4);
  REQUIRE(buffers.pieces().size() == 1);
  CHECK(std::string(static_cast<const char*>(buffers.pieces()[0].data()), buffers.pieces()[0].size()) == "fg");
  while (!buffers.full()) buffers.add("x", 1);
  CHECK(buffers.pieces().size() == 64);
}

TEST_CASE("the address of an IPv4 peer is shown as such") {
  boost::asio::io_context io;
  using boost::asio::ip::tcp;
  tcp::acceptor acceptor(io, {tcp::v6(), 0});
  tcp::socket client(io);
  client.connect({boost::asio::ip::address_v4::loopback(), acceptor.local_endpoint().port()});
  const ByteStream stream(acceptor.accept());
  boost::system::error_code error;
  CHECK(stream.peer(error).address().to_string() == "127.0.0.1");
  CHECK(stream.local(error).address().is_loopback());
}

}  // namespace warren::byte_stream_test
