#include "server/transport/tls_session.hpp"

#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/error.hpp>
#include <memory>
#include <string>

#include "base/bytes.hpp"
#include "base/rng.hpp"
#include "cluster/peer_protocol.hpp"
#include "tests/server/transport/certificates.hpp"

namespace warren::tls_session_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

constexpr std::size_t kTextBytesMax = 64 << 10;

// One side with its own socket. The test passes the bytes on, so that it can split and change them.
class TlsEnd {
 public:
  TlsEnd(const TlsContext& context, TlsSide side) : session(context, side, sockets_[0]) { receive(); }
  TlsEnd(const TlsEnd&) = delete;
  TlsEnd& operator=(const TlsEnd&) = delete;
  ~TlsEnd() {
    for (const int socket : sockets_) ::close(socket);
  }

  void receive() {
    boost::system::error_code error;
    char piece[1000];
    while (!error) received.append(piece, session.read(boost::asio::buffer(piece), error));
  }
  void send(std::string_view text) {
    boost::system::error_code error;
    while (!text.empty() && !error) {
      const std::array<boost::asio::const_buffer, 2> buffers{boost::asio::buffer(text.substr(0, text.size() / 2)),
                                                             boost::asio::buffer(text.substr(text.size() / 2))};
      text.remove_prefix(session.write(buffers, error));
    }
    CHECK(text.empty());
  }
  // False: the session does not read.
  bool feed(std::string_view bytes) {
    const bool taken =
        ::send(sockets_[1], bytes.data(), bytes.size(), MSG_DONTWAIT) == static_cast<ssize_t>(bytes.size());
    receive();
    return taken;
  }
  // Adds what the session has sent to `out`.
  void take_output() {
    char piece[16 << 10];
    for (ssize_t bytes; (bytes = ::recv(sockets_[1], piece, sizeof piece, MSG_DONTWAIT)) > 0;)
      out.append({piece, static_cast<std::size_t>(bytes)});
  }

 private:
  static std::array<int, 2> connected_sockets() {
    std::array<int, 2> sockets{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()) == 0);
    return sockets;
  }
  const std::array<int, 2> sockets_ = connected_sockets();

 public:
  TlsSession session;
  ByteBuffer out;
  std::string received;
};

// Passes output to the other side. False: there was none.
bool transfer(TlsEnd& from, TlsEnd& to, std::size_t piece_max) {
  from.take_output();
  const bool something = !from.out.empty();
  while (!from.out.empty()) {
    const std::size_t piece = std::min(piece_max, from.out.size());
    REQUIRE(to.feed(from.out.view().substr(0, piece)));
    from.out.drop_front(piece);
  }
  return something;
}

struct TlsPair {
  TlsPair(const TlsContext& connecting, const TlsContext& accepting)
      : one(connecting, TlsSide::connecting), two(accepting, TlsSide::accepting) {}
  void exchange(std::size_t piece_max = kTextBytesMax) {
    while (transfer(one, two, piece_max) || transfer(two, one, piece_max)) {}
  }
  TlsEnd one;
  TlsEnd two;
};

bool failed_with(const TlsEnd& end, std::string_view text) {
  CAPTURE(end.session.failure());
  return end.session.failure().find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("two nodes with certificates of one authority exchange data in both directions, in pieces of any size") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto first = load_tls_context(authority.create_node_files("one"));
  const auto second = load_tls_context(authority.create_node_files("two"));
  Rng rng(7);
  for (const std::size_t piece : {1, 7, 1000, 65536}) {
    TlsPair pair(*first, *second);
    CHECK_FALSE(pair.one.session.is_ready());
    pair.exchange(piece);
    REQUIRE(pair.one.session.is_ready());
    REQUIRE(pair.two.session.is_ready());
    std::string there;
    std::string back;
    for (int i = 0; i < 20; ++i) {
      const std::string text(rng.below(std::min(kTextBytesMax, piece * 1000)), static_cast<char>('a' + i));
      pair.one.send(text);
      there += text;
      pair.two.send(text.substr(text.size() / 2));
      back += text.substr(text.size() / 2);
      pair.exchange(piece);
    }
    CHECK(pair.two.received == there);
    CHECK(pair.one.received == back);
    CHECK(pair.one.session.failure().empty());
  }
}

TEST_CASE("data is encrypted, and changed data is rejected") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto context = load_tls_context(authority.create_node_files("one"));
  TlsPair pair(*context, *context);
  pair.exchange();
  pair.one.send("the words of a node");
  pair.one.take_output();
  CHECK(pair.one.out.view().find("words") == std::string_view::npos);
  REQUIRE(pair.one.out.size() > 19);
  // Changed data must not be accepted.
  pair.one.out.data()[pair.one.out.size() - 1] ^= 1;
  pair.exchange();
  CHECK(pair.two.received.empty());
  CHECK(failed_with(pair.two, "TLS failed: "));
}

TEST_CASE("a certificate of another authority is rejected by either side, and the peer gets the reason") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const CertificateAuthority stranger(directory, "stranger");
  const auto ours = load_tls_context(authority.create_node_files("one"));
  // It trusts our authority, so only its own certificate is invalid.
  const auto theirs = load_tls_context(stranger.create_node_files("two", CertificateAuthority::kYear_s, &authority));
  TlsPair incoming(*theirs, *ours);
  incoming.exchange();
  CHECK_FALSE(incoming.two.session.is_ready());
  CHECK(failed_with(incoming.two, "its certificate was rejected: unable to get local issuer certificate"));
  CHECK(failed_with(incoming.one, "it sent a TLS alert: tlsv1 alert unknown ca"));
  TlsPair outgoing(*ours, *theirs);
  outgoing.exchange();
  CHECK_FALSE(outgoing.one.session.is_ready());
  CHECK(failed_with(outgoing.one, "its certificate was rejected: "));
  CHECK(failed_with(outgoing.two, "it sent a TLS alert: tlsv1 alert unknown ca"));
}

TEST_CASE("an expired certificate is rejected") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto ours = load_tls_context(authority.create_node_files("one"));
  const auto old = load_tls_context(authority.create_node_files("two", -60));
  TlsPair pair(*old, *ours);
  pair.exchange();
  CHECK(failed_with(pair.two, "its certificate was rejected: certificate has expired"));
  CHECK_FALSE(pair.two.session.is_ready());
}

TEST_CASE("a peer without a certificate or with an older TLS version is rejected") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto ours = load_tls_context(authority.create_node_files("one"));
  const std::shared_ptr<SSL_CTX> raw(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  TlsPair uncertified(TlsContext(raw), *ours);
  uncertified.exchange();
  CHECK(failed_with(uncertified.two, "peer did not return a certificate"));
  SSL_CTX_set_security_level(raw.get(), 0);
  SSL_CTX_set_min_proto_version(raw.get(), TLS1_VERSION);
  SSL_CTX_set_max_proto_version(raw.get(), TLS1_1_VERSION);
  TlsPair old(TlsContext(raw), *ours);
  old.exchange();
  CHECK(failed_with(old.two, "unsupported protocol"));
  CHECK_FALSE(old.two.session.is_ready());
}

TEST_CASE("TLS 1.2 is accepted") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto older = load_tls_context(authority.create_node_files("one"));
  SSL_CTX_set_max_proto_version(older->get(), TLS1_2_VERSION);
  const auto ours = load_tls_context(authority.create_node_files("two"));
  TlsPair pair(*older, *ours);
  pair.exchange(11);
  REQUIRE(pair.one.session.is_ready());
  REQUIRE(pair.two.session.is_ready());
  pair.two.send("good evening");
  pair.exchange(11);
  CHECK(pair.one.received == "good evening");
}

TEST_CASE("a peer without TLS is recognised by its first byte") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto context = load_tls_context(authority.create_node_files("one"));
  for (const TlsSide side : {TlsSide::connecting, TlsSide::accepting}) {
    TlsEnd end(*context, side);
    end.take_output();
    CHECK(cluster::is_tls_record(end.out.view()) == (side == TlsSide::connecting));
    end.out.clear();
    end.feed("WARREN");
    CHECK(end.session.peer_is_plaintext());
    CHECK(failed_with(end, "it does not use TLS, which this node requires"));
    // Later input does not change that.
    end.feed("\x16\x03\x01");
    CHECK(end.received.empty());
    end.take_output();
    CHECK(end.out.empty());
  }
}

TEST_CASE("garbage that begins like TLS is rejected and never read") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto context = load_tls_context(authority.create_node_files("one"));
  Rng rng(11);
  for (int i = 0; i < 300; ++i) {
    TlsEnd end(*context, TlsSide::accepting);
    std::string text("\x16\x03\x01", 3);
    for (std::uint64_t bytes = 600 + rng.below(3000); bytes > 0; --bytes) text += static_cast<char>(rng.next());
    end.feed(text);
    CHECK_FALSE(end.session.is_ready());
    CHECK(end.received.empty());
    CHECK_FALSE(end.session.peer_is_plaintext());
  }
}

TEST_CASE("a peer that causes TLS output and does not read it is not read either") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const auto ours = load_tls_context(authority.create_node_files("one"));
  const auto theirs = load_tls_context(authority.create_node_files("two"));
  // A peer that requests new keys in a loop.
  const std::unique_ptr<SSL, void (*)(SSL*)> greedy(SSL_new(theirs->get()), SSL_free);
  BIO* const in = BIO_new(BIO_s_mem());
  BIO* const out = BIO_new(BIO_s_mem());
  SSL_set_bio(greedy.get(), in, out);
  SSL_set_connect_state(greedy.get());
  TlsEnd end(*ours, TlsSide::accepting);
  const auto pass_on = [&] {
    char piece[16 << 10];
    bool taken = true;
    for (int bytes; (bytes = BIO_read(out, piece, sizeof piece)) > 0;)
      taken = end.feed({piece, static_cast<std::size_t>(bytes)});
    return taken;
  };
  for (int i = 0; i < 4; ++i) {
    SSL_do_handshake(greedy.get());
    pass_on();
    end.take_output();
    if (!end.out.empty()) BIO_write(in, end.out.data(), static_cast<int>(end.out.size()));
    end.out.clear();
  }
  REQUIRE(end.session.is_ready());
  int updates = 0;
  do {
    REQUIRE(SSL_key_update(greedy.get(), SSL_KEY_UPDATE_REQUESTED) == 1);
    SSL_do_handshake(greedy.get());
  } while (pass_on() && ++updates < 100'000);
  CHECK(updates < 100'000);
  CHECK(end.session.read_waits_for() == boost::asio::socket_base::wait_write);
  CHECK(end.session.failure().empty());
}

}  // namespace warren::tls_session_test
