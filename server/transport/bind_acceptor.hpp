// Opens the port of a listener.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <string>

namespace warren::server {

struct ListenAddress {
  std::string address;     // "::" stands for all addresses, also on a machine without IPv6
  std::uint16_t port = 0;  // 0: a free one
  bool only_ipv6 = false;  // "::" does not accept IPv4
  bool is_shared = false;  // acceptors for which share_port() was called may have the port too
};

// Binds the acceptor, which does not listen yet. Returns the reason if that fails, and then closes it; empty: it is
// bound.
std::string bind_acceptor(boost::asio::ip::tcp::acceptor& acceptor, const ListenAddress& where);

// Lets a later acceptor with `is_shared` have the port too. Each client reaches the one with the more specific address.
void share_port(boost::asio::ip::tcp::acceptor& acceptor);

}  // namespace warren::server
