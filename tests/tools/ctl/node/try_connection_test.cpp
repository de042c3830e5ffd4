#include "tools/ctl/node/http_client.hpp"

#include <doctest/doctest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace warren::ctl::testing {

TEST_CASE("a connection succeeds only while something listens") {
  namespace ip = boost::asio::ip;
  boost::asio::io_context context;
  ip::tcp::acceptor acceptor(context, {ip::address_v4::loopback(), 0});
  const std::uint16_t port = acceptor.local_endpoint().port();
  CHECK(try_connection("127.0.0.1", port, 5000).empty());
  acceptor.close();
  CHECK_FALSE(try_connection("127.0.0.1", port, 5000).empty());
}

}  // namespace warren::ctl::testing
