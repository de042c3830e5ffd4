#include "server/client_handshakes.hpp"

#include <doctest/doctest.h>
#include <openssl/ssl.h>

#include <boost/asio/write.hpp>
#include <optional>
#include <string>

#include "tests/server/transport/certificates.hpp"
#include "tests/server/transport/stream_pair.hpp"

namespace warren::client_handshakes_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

constexpr const char* kProxyHeader = "PROXY TCP4 10.1.2.3 10.9.9.9 54321 5671\r\n";

// A listener's side, and the last client that was ready for AMQP.
struct Entrance {
  explicit Entrance(server::AmqpListenerSettings its_settings) : settings(std::move(its_settings)) {
    if (settings.tls.certificate_file.empty()) return;
    auto opened = TlsServer::open(io, settings.tls, "ssl_options");
    REQUIRE(opened.ok());
    tls = *opened;
  }

  // Connects a client that sends `first` in plain text. A client with a context then begins TLS.
  StreamUser connect(const std::string& first = "", const TlsContext* context = nullptr) {
    SocketPair sockets(io);
    boost::asio::write(sockets.connecting, boost::asio::buffer(first));
    ready.reset();
    StreamUser client(ByteStream(std::move(sockets.connecting), context, TlsSide::connecting));
    handshakes.start(std::move(sockets.accepting), tls.get());
    return client;
  }
  bool admits(StreamUser& client) {
    run_until(io, [&] { return client.exchange(), ready || client.error; });
    return ready.has_value();
  }

  boost::asio::io_context io;
  const server::AmqpListenerSettings settings;
  std::shared_ptr<TlsServer> tls;
  std::optional<AcceptedClient> ready;
  ClientHandshakes handshakes{io, settings, *Networks::parse(settings.proxy_networks),
                              [this](AcceptedClient client) { ready.emplace(std::move(client)); }};
};

// A client without a certificate, which trusts every server.
std::shared_ptr<SSL_CTX> unverified_context() { return {SSL_CTX_new(TLS_method()), SSL_CTX_free}; }

server::AmqpListenerSettings with_tls(const server::TlsSettings& tls) {
  server::AmqpListenerSettings settings;
  settings.tls = tls;
  return settings;
}

server::AmqpListenerSettings behind_proxy(std::vector<std::string> networks = {}) {
  server::AmqpListenerSettings settings;
  settings.proxy_protocol = true;
  settings.proxy_networks = std::move(networks);
  return settings;
}

}  // namespace

TEST_CASE("a client in plain text is ready at once") {
  Entrance entrance{{}};
  const StreamUser client = entrance.connect();
  REQUIRE(entrance.ready);
  CHECK(entrance.ready->tls == nullptr);
  CHECK(entrance.ready->address.tls == nullptr);
  CHECK(entrance.ready->address.loopback);
  CHECK(entrance.ready->address.address == "127.0.0.1");
  CHECK(entrance.ready->address.name.starts_with("127.0.0.1:"));
}

TEST_CASE("a TLS client without a certificate is ready after the handshake, and its first data is kept") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  for (const bool verify : {false, true}) {
    Entrance entrance(with_tls(authority.create_server_files("server", verify)));
    const TlsContext context(unverified_context());
    StreamUser client = entrance.connect("", &context);
    client.unsent = "AMQP";
    REQUIRE(entrance.admits(client));
    const broker::session::ClientTls& about = *entrance.ready->address.tls;
    CHECK(about.protocol == "tlsv1.3");
    CHECK(about.key_exchange == "any");
    CHECK(about.cipher == "aes_256_gcm");
    CHECK(about.hash == "aead");
    CHECK_FALSE(about.certificate);
    StreamUser server(ByteStream(std::move(entrance.ready->socket), std::move(entrance.ready->tls)));
    server.unsent = "start";
    run_until(entrance.io, [&] { return server.exchange(), client.exchange(), client.received.size() == 5; });
    CHECK(server.received == "AMQP");
    CHECK(client.received == "start");
  }
}

TEST_CASE("the certificate of a TLS client names its user") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  Entrance entrance(with_tls(authority.create_server_files("server", true)));
  const auto context = load_tls_context(authority.create_node_files("client"));
  SSL_CTX_set_max_proto_version(context->get(), TLS1_2_VERSION);
  StreamUser client = entrance.connect("", context.get());
  REQUIRE(entrance.admits(client));
  const broker::session::ClientTls& about = *entrance.ready->address.tls;
  CHECK(about.protocol == "tlsv1.2");
  CHECK(about.key_exchange == "ecdhe_ecdsa");
  REQUIRE(about.certificate);
  CHECK(about.certificate->user == "CN=client");
  CHECK(about.certificate->issuer == "CN=ca");
  CHECK(about.certificate->validity.find("Z - 20") != std::string::npos);
}

TEST_CASE("a client with an invalid certificate, or without a required one, is rejected") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const CertificateAuthority stranger(directory, "stranger");
  server::TlsSettings files = authority.create_server_files("server", true);
  files.requires_peer_certificate = true;
  Entrance entrance(with_tls(files));
  const auto foreign =
      load_tls_context(stranger.create_node_files("client", CertificateAuthority::kYear_s, &authority));
  StreamUser client = entrance.connect("", foreign.get());
  CHECK_FALSE(entrance.admits(client));
  const TlsContext uncertified(unverified_context());
  StreamUser other = entrance.connect("", &uncertified);
  CHECK_FALSE(entrance.admits(other));
}

TEST_CASE("a client in plain text is rejected at once by a listener with TLS") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  Entrance entrance(with_tls(authority.create_server_files("server")));
  StreamUser client = entrance.connect("AMQP\x01\x01\x09\x01");
  CHECK_FALSE(entrance.admits(client));
  CHECK(client.error);
}

TEST_CASE("a client gets a session ticket only if the settings say so, and resumes its session with its certificate") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  TlsSettings settings = authority.create_server_files("server", true);
  CHECK(SSL_CTX_get_num_tickets((*TlsContext::read(settings, "ssl_options"))->get()) == 0);
  settings.sends_session_tickets = true;
  Entrance entrance(with_tls(settings));
  const auto context = load_tls_context(authority.create_node_files("client"));
  SSL_CTX_set_session_cache_mode(context->get(), SSL_SESS_CACHE_CLIENT);
  SSL_CTX_clear_options(context->get(), SSL_OP_NO_TICKET);
  static std::shared_ptr<SSL_SESSION> ticket;
  SSL_CTX_sess_set_new_cb(context->get(), [](SSL*, SSL_SESSION* session) {
    ticket = {session, SSL_SESSION_free};
    return 1;
  });
  StreamUser first = entrance.connect("", context.get());
  REQUIRE(entrance.admits(first));
  CHECK(SSL_session_reused(entrance.ready->tls->get()) == 0);
  run_until(entrance.io, [&] { return first.exchange(), ticket != nullptr; });
  REQUIRE(ticket);
  SocketPair sockets(entrance.io);
  auto session = std::make_unique<TlsSession>(*context, TlsSide::connecting, sockets.connecting.native_handle());
  SSL_set_session(const_cast<SSL*>(session->get()), ticket.get());
  StreamUser second(ByteStream(std::move(sockets.connecting), std::move(session)));
  entrance.ready.reset();
  entrance.handshakes.start(std::move(sockets.accepting), entrance.tls.get());
  REQUIRE(entrance.admits(second));
  CHECK(SSL_session_reused(entrance.ready->tls->get()) == 1);
  REQUIRE(entrance.ready->address.tls->certificate);
  CHECK(entrance.ready->address.tls->certificate->user == "CN=client");
  ticket.reset();
}

TEST_CASE("the addresses of a client behind a proxy are those of the PROXY header") {
  Entrance entrance(behind_proxy({"127.0.0.0/8"}));
  StreamUser client = entrance.connect(kProxyHeader);
  REQUIRE(entrance.admits(client));
  CHECK(entrance.ready->address.name == "10.1.2.3:54321 -> 10.9.9.9:5671");
  CHECK(entrance.ready->address.address == "10.1.2.3");
  CHECK_FALSE(entrance.ready->address.loopback);
}

TEST_CASE("a PROXY header may come before the TLS handshake") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  server::AmqpListenerSettings settings = behind_proxy();
  settings.tls = authority.create_server_files("server");
  Entrance entrance(settings);
  const TlsContext context(unverified_context());
  StreamUser client = entrance.connect(kProxyHeader, &context);
  REQUIRE(entrance.admits(client));
  CHECK(entrance.ready->address.address == "10.1.2.3");
  CHECK(entrance.ready->address.tls != nullptr);
}

TEST_CASE("a client without a PROXY header, or from another network, is rejected") {
  Entrance entrance(behind_proxy());
  StreamUser direct = entrance.connect("AMQP");
  CHECK_FALSE(entrance.admits(direct));
  Entrance distant(behind_proxy({"10.0.0.0/8"}));
  StreamUser untrusted = distant.connect(kProxyHeader);
  CHECK_FALSE(distant.admits(untrusted));
}

TEST_CASE("clients that are not ready are disconnected when the listeners close") {
  Entrance entrance(behind_proxy());
  StreamUser client = entrance.connect("PROXY TCP4 ");
  CHECK_FALSE(entrance.ready);
  entrance.handshakes.close();
  CHECK_FALSE(entrance.admits(client));
  CHECK(client.error);
}

}  // namespace warren::client_handshakes_test
