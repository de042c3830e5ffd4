// IP networks that the operator lists, such as "10.0.0.0/8".
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>
#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"

namespace warren::server {

class Networks {
 public:
  // Parses a list of networks. Each string is a network or a single address. The error names the invalid string.
  static Result<Networks, std::string> parse(const std::vector<std::string>& texts);

  // Whether the address is in one of the networks. An empty list contains every address. IPv4 addresses must not be
  // mapped to IPv6.
  bool contains(const boost::asio::ip::address& address) const;

 private:
  std::vector<std::variant<boost::asio::ip::network_v4, boost::asio::ip::network_v6>> networks_;
};

}  // namespace warren::server
