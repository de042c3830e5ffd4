// Opens the port of a listener.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <string>

namespace warren::server {

struct ListenAddress {
  std::string address;     // the IP address; "::" means all addresses, even on a machine without IPv6
  std::uint16_t port = 0;  // 0 chooses a free port
  bool only_ipv6 = false;  // if set, "::" does not accept IPv4 clients
  bool is_shared = false;  // the port may be shared with acceptors for which share_port() was called
};

// Binds the acceptor without listening. Returns an empty string on success; otherwise closes the acceptor and returns
// the reason.
std::string bind_acceptor(boost::asio::ip::tcp::acceptor& acceptor, const ListenAddress& where);

// Lets a later acceptor with `is_shared` bind the same port. Each client reaches the acceptor with the more specific
// address.
void share_port(boost::asio::ip::tcp::acceptor& acceptor);

}  // namespace warren::server
