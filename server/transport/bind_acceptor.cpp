#include "server/transport/bind_acceptor.hpp"

#include <sys/socket.h>

#include <boost/asio/ip/v6_only.hpp>

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

std::string bind_acceptor(tcp::acceptor& acceptor, const ListenAddress& where) {
  error_code error;
  const asio::ip::address address = asio::ip::make_address(where.address, error);
  if (error) return "it is not an IP address";
  tcp::endpoint endpoint(address, where.port);
  acceptor.open(endpoint.protocol(), error);
  if (error && address == asio::ip::address_v6::any()) {
    endpoint.address(asio::ip::address_v4::any());
    acceptor.open(endpoint.protocol(), error);
  }
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(where.only_ipv6), error);
  if (!error && where.is_shared) share_port(acceptor);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) return {};
  error_code ignored;
  acceptor.close(ignored);
  return error == asio::error::address_in_use ? "another process is using it" : error.message();
}

// If this fails, binding the later acceptor reports it.
void share_port(tcp::acceptor& acceptor) {
  const int on = 1;
  ::setsockopt(acceptor.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
}

}  // namespace warren::server
