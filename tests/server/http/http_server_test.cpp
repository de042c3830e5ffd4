#include "server/http/http_server.hpp"

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <future>

#include "tests/server/http/running_listener.hpp"
#include "tests/server/transport/certificates.hpp"

namespace warren::server::testing {
namespace {

namespace asio = boost::asio;

// Two ports that were free a moment ago.
std::vector<std::uint16_t> free_ports() {
  asio::io_context context;
  std::vector<asio::ip::tcp::acceptor> taken;
  std::vector<std::uint16_t> ports;
  for (int i = 0; i < 2; ++i) {
    taken.emplace_back(context, asio::ip::tcp::endpoint(asio::ip::make_address("127.0.0.1"), 0));
    ports.push_back(taken.back().local_endpoint().port());
  }
  return ports;
}

const std::string kRequest = "GET /api/whoami HTTP/1.1\r\nHost: h\r\nConnection: close\r\nAuthorization: " +
                             manage::encode_basic_credentials({"guest", "let me in"}) + "\r\n\r\n";

template <class Stream>
std::string response_from(Stream& stream) {
  boost::system::error_code ignored;
  asio::write(stream, asio::buffer(kRequest), ignored);
  std::string answer;
  asio::read(stream, asio::dynamic_buffer(answer), ignored);
  return answer;
}

std::string plain_response(std::uint16_t port) {
  asio::io_context context;
  asio::ip::tcp::socket socket(context);
  socket.connect({asio::ip::make_address("127.0.0.1"), port});
  return response_from(socket);
}

std::string tls_response(std::uint16_t port) {
  asio::io_context context;
  asio::ssl::context tls(asio::ssl::context::tls_client);
  asio::ssl::stream<asio::ip::tcp::socket> stream(context, tls);
  stream.next_layer().connect({asio::ip::make_address("127.0.0.1"), port});
  stream.handshake(asio::ssl::stream_base::client);
  return response_from(stream);
}

}  // namespace

TEST_CASE("one site is served in plain text and over TLS at the same time") {
  const PemDirectory directory;
  const CertificateAuthority authority(directory, "ca");
  const std::vector<std::uint16_t> ports = free_ports();
  HttpSite site{.on_request = echo, .on_login = echo};
  site.settings.tls = authority.create_server_files("one");
  site.settings.listeners = {{"127.0.0.1", ports[0]}, {"127.0.0.1", ports[1], true}};
  asio::io_context context;
  HttpServer server(context);
  REQUIRE(server.add(std::move(site), "management.ssl").empty());
  server.start();
  CHECK(plain_response(ports[0]).starts_with("HTTP/1.1 200 "));
  CHECK(tls_response(ports[1]).starts_with("HTTP/1.1 200 "));
  CHECK(plain_response(ports[1]).find("HTTP/1.1") == std::string::npos);
  CHECK(server.tls_at(ports[0]) == nullptr);
  CHECK(server.tls_at(ports[1])->certificates().front().subject == "CN=one");
}

TEST_CASE("a client that is connecting while a site leaves loopback is served, and the port stays exclusive") {
  const std::uint16_t port = free_ports().front();
  HttpSite site{.on_request = echo, .on_login = echo};
  site.settings.listeners = {{"::", port}};
  site.starts_on_loopback = true;
  asio::io_context context;
  HttpServer server(context);
  // The server leaves loopback before it accepts anything.
  std::promise<void> has_left;
  server.leave_loopback([&] { has_left.set_value(); });
  REQUIRE(server.add(site, "management.ssl").empty());
  asio::io_context clients;
  std::vector<asio::ip::tcp::socket> early;
  for (int i = 0; i < 3; ++i) early.emplace_back(clients).connect({asio::ip::make_address("127.0.0.1"), port});
  server.start();
  has_left.get_future().wait();
  for (asio::ip::tcp::socket& socket : early) CHECK(response_from(socket).starts_with("HTTP/1.1 200 "));
  asio::ip::tcp::socket remote(clients);
  remote.connect({asio::ip::make_address("127.0.0.2"), port});
  CHECK(response_from(remote).starts_with("HTTP/1.1 200 "));
  CHECK(HttpServer(clients).add(site, "management.ssl").size() == 1);
}

TEST_CASE("an unusable address does not affect further addresses") {
  HttpSite site{.on_request = echo, .on_login = echo};
  site.settings.listeners = {{"127.0.0.1", 1, true}, {"nowhere", 1}, {"127.0.0.1", free_ports().front()}};
  const std::uint16_t port = site.settings.listeners.back().port;
  asio::io_context context;
  HttpServer server(context);
  const std::vector<std::string> errors = server.add(std::move(site), "management.ssl");
  REQUIRE(errors.size() == 2);
  CHECK(errors.front().find("management.ssl.certfile") != std::string::npos);
  server.start();
  CHECK(plain_response(port).starts_with("HTTP/1.1 200 "));
}

}  // namespace warren::server::testing
