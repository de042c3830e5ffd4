// Address and credentials of a broker.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace warren::perf {

struct Address {
  std::string host = "127.0.0.1";
  std::uint16_t port = 5672;
  std::string user = "guest";
  std::string password = "guest";
  std::string vhost = "/";
  bool tls = false;
};

// Parses amqp://user:password@host:port/vhost. Missing parts are taken from `base`. Parts may be percent-encoded, and
// an IPv6 address must be in brackets. The error is a message for the user.
Result<Address, std::string> read_uri(std::string_view uri, const Address& base = {});

}  // namespace warren::perf
