#include "server/registry/registry_server.hpp"

#include <doctest/doctest.h>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "server/registry/probe.hpp"

namespace warren::server::registry_server_test {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

// Refuses every request.
struct RefusingRegistry {
  RefusingRegistry() {
    const auto submit = [this](std::vector<registry::Input> inputs) {
      for (const registry::Input& input : inputs)
        if (const auto* request = std::get_if<registry::Request>(&input))
          server->deliver(
              {registry::Response{request->client, request->id, registry::Error{registry::Status::forbidden, "no"}}});
    };
    // Both ports must be free.
    while (server == nullptr) {
      port = tcp::acceptor(context, {asio::ip::address_v4::loopback(), 0}).local_endpoint().port();
      RegistryListenerSettings settings;
      settings.http.listeners = {{"127.0.0.1", port}};
      server = std::make_unique<RegistryServer>(settings, "h", submit, nullptr, nullptr);
      if (!server->open().empty()) server.reset();
    }
    server->start();
  }

  // Returns the status line.
  std::string ask(const std::string& request) {
    tcp::socket socket(context);
    socket.connect({asio::ip::address_v4::loopback(), port});
    asio::write(socket, asio::buffer(request));
    std::string status(sizeof "HTTP/1.1 200" - 1, '\0');
    asio::read(socket, asio::buffer(status));
    return status;
  }

  // Returns everything received until the connection closes.
  std::string exchange(const std::string& requests) {
    tcp::socket socket(context);
    socket.connect({asio::ip::address_v4::loopback(), port});
    asio::write(socket, asio::buffer(requests));
    std::string responses;
    boost::system::error_code end;
    asio::read(socket, asio::dynamic_buffer(responses), end);
    return responses;
  }

  asio::io_context context;
  std::uint16_t port = 0;
  std::unique_ptr<RegistryServer> server;
};

}  // namespace

TEST_CASE("the registry is live at once, and ready when its node serves clients") {
  RefusingRegistry node;
  const auto health = [&](const std::string& kind) {
    return node.ask("GET /nacos/v1/console/health/" + kind + " HTTP/1.0\r\n\r\n");
  };
  CHECK(health("liveness") == "HTTP/1.1 200");
  CHECK(health("readiness") == "HTTP/1.1 503");
  node.server->set_serving(true);
  CHECK(health("readiness") == "HTTP/1.1 200");
}

TEST_CASE("a long request to the registry is refused before its body") {
  RefusingRegistry node;
  node.server->set_serving(true);
  const std::string start = "POST /nacos/v1/cs/configs?accessToken=forged HTTP/1.1\r\nHost: h\r\n";
  CHECK(node.ask(start + "Content-Length: 1000000\r\n\r\n") == "HTTP/1.1 403");
  CHECK(node.ask(start + "Content-Length: 100000000\r\n\r\n") == "HTTP/1.1 413");
  CHECK(node.ask(start + "Origin: http://other.example\r\nContent-Length: 10\r\n\r\n") == "HTTP/1.1 403");
}

TEST_CASE("the registry keeps a connection of HTTP/1.0 open on request, and sends no body for HEAD") {
  RefusingRegistry node;
  const std::string responses = node.exchange(
      "GET /nacos/v1/console/health/liveness HTTP/1.0\r\nConnection: keep-alive\r\n\r\nHEAD /none HTTP/1.0\r\n\r\n");
  const std::size_t second = responses.find("HTTP/1.1 4");
  REQUIRE(second != std::string::npos);
  CHECK(responses.find("Connection: keep-alive\r\n") < second);
  CHECK(responses.find("Connection: close\r\n", second) != std::string::npos);
  CHECK(responses.ends_with("\r\n\r\n"));
}

TEST_CASE("a client of the registry may wait for permission to send a body, and send it in chunks") {
  RefusingRegistry node;
  node.server->set_serving(true);
  const std::string responses = node.exchange(
      "POST /nacos/v1/cs/configs HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n"
      "Connection: close\r\n\r\n9\r\ndataId=a&\r\n14\r\ngroup=g&content={|%}\r\n0\r\n\r\n");
  // An incomplete form would get status 400 without reaching the registry.
  CHECK(responses.starts_with("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 403 "));
}

TEST_CASE("a probe succeeds only if the port accepts connections") {
  asio::io_context context;
  tcp::acceptor acceptor(context, {asio::ip::address_v4::loopback(), 0});
  const std::uint16_t port = acceptor.local_endpoint().port();
  std::vector<bool> results;
  const auto probe = [&](const char* host) {
    start_probe(context, {0, {host, port, {}}, "/"}, [&](bool is_reachable) { results.push_back(is_reachable); });
    context.restart();
    context.run();
  };
  probe("127.0.0.1");
  probe("localhost");
  acceptor.close();
  probe("127.0.0.1");
  CHECK(results == std::vector{true, true, false});
}

}  // namespace warren::server::registry_server_test
