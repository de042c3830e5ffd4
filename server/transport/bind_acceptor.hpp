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
};

// Binds the acceptor, which does not listen yet. Returns the reason if that fails, and then closes it; empty: it is
// bound.
std::string bind_acceptor(boost::asio::ip::tcp::acceptor& acceptor, const ListenAddress& where);

}  // namespace warren::server
