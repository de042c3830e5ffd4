#include "server/amqp_listener.hpp"

#include <doctest/doctest.h>

#include <boost/asio/io_context.hpp>
#include <vector>

#include "tests/server/transport/stream_pair.hpp"

namespace warren::amqp_listener_test {

using namespace warren::server;
using boost::asio::ip::tcp;

namespace {

struct OnePort {
  explicit OnePort(const char* address, std::uint16_t port = 0, bool only_ipv6 = false)
      : listener(io, {{address, port, false}, false, only_ipv6},
                 {[this] { ++listening; }, [this](tcp::socket socket) { accepted.push_back(std::move(socket)); }}) {}

  bool admits_client(const char* address = "127.0.0.1") {
    const std::size_t before = accepted.size();
    tcp::socket client(io);
    boost::system::error_code error;
    client.connect({boost::asio::ip::make_address(address), listener.port()}, error);
    return !error && testing::run_until(io, [&] { return accepted.size() > before; });
  }

  boost::asio::io_context io;
  int listening = 0;
  std::vector<tcp::socket> accepted;
  AmqpListener listener;
};

bool has_ipv6() {
  boost::asio::io_context io;
  tcp::acceptor acceptor(io);
  boost::system::error_code error;
  acceptor.open(tcp::v6(), error);
  if (!error) acceptor.bind({boost::asio::ip::address_v6::loopback(), 0}, error);
  return !error;
}

}  // namespace

TEST_CASE("a listener accepts clients only between open and close") {
  OnePort port("127.0.0.1");
  CHECK(port.listener.port() != 0);
  CHECK_FALSE(port.admits_client());
  for (int i = 0; i < 2; ++i) {
    port.listener.open();
    CHECK(port.listening == i + 1);
    CHECK(port.admits_client());
    port.listener.close();
    CHECK_FALSE(port.listener.is_listening());
    CHECK_FALSE(port.admits_client());
  }
}

TEST_CASE("listeners for all IPv4 and all IPv6 addresses share a port") {
  if (!has_ipv6()) return;
  OnePort ipv4("0.0.0.0");
  ipv4.listener.open();
  OnePort ipv6("::", ipv4.listener.port(), true);
  ipv6.listener.open();
  CHECK(ipv4.admits_client());
  CHECK(ipv6.listening == 1);
}

TEST_CASE("a taken port is an error that names it") {
  OnePort first("127.0.0.1");
  first.listener.open();
  const std::string port = std::to_string(first.listener.port());
  CHECK_THROWS_WITH(OnePort("127.0.0.1", first.listener.port()),
                    ("cannot listen on port " + port +
                     " (127.0.0.1): another process is using it; choose another with " + "--amqp-port or listeners.tcp")
                        .c_str());
  CHECK_THROWS_WITH(OnePort("nowhere"), doctest::Contains("(nowhere): it is not an IP address"));
}

}  // namespace warren::amqp_listener_test
