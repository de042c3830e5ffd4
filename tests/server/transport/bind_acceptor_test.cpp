#include "server/transport/bind_acceptor.hpp"

#include <doctest/doctest.h>

#include <boost/asio/io_context.hpp>

namespace warren::bind_acceptor_test {

using boost::asio::ip::tcp;
using server::bind_acceptor;

TEST_CASE("an acceptor is bound to a free port of its address") {
  boost::asio::io_context context;
  tcp::acceptor acceptor(context);
  REQUIRE(bind_acceptor(acceptor, {"127.0.0.1"}) == "");
  CHECK(acceptor.local_endpoint().address().to_string() == "127.0.0.1");
  CHECK(acceptor.local_endpoint().port() != 0);
}

TEST_CASE("the address of all interfaces accepts IPv4, too, unless it must not") {
  for (const bool only_ipv6 : {false, true}) {
    boost::asio::io_context context;
    tcp::acceptor acceptor(context);
    REQUIRE(bind_acceptor(acceptor, {.address = "::", .only_ipv6 = only_ipv6}) == "");
    acceptor.listen();
    boost::system::error_code refused;
    tcp::socket client(context);
    client.connect({boost::asio::ip::address_v4::loopback(), acceptor.local_endpoint().port()}, refused);
    CHECK(refused.failed() == only_ipv6);
  }
}

TEST_CASE("the reason why a port cannot be opened is returned") {
  boost::asio::io_context context;
  tcp::acceptor first(context);
  tcp::acceptor second(context);
  CHECK(bind_acceptor(second, {"nowhere", 1}) == "it is not an IP address");
  REQUIRE(bind_acceptor(first, {"127.0.0.1"}) == "");
  first.listen();
  CHECK(bind_acceptor(second, {"127.0.0.1", first.local_endpoint().port()}) == "another process is using it");
  CHECK_FALSE(second.is_open());
}

}  // namespace warren::bind_acceptor_test
