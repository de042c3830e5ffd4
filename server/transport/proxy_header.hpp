// The header that a proxy sends before a client's bytes (PROXY protocol, versions 1 and 2).
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::server {

// Parses a PROXY protocol header as it arrives. Keeps at most 107 bytes of it.
class ProxyHeader {
 public:
  enum class State : std::uint8_t { incomplete, complete, invalid };
  struct Endpoints {
    boost::asio::ip::tcp::endpoint client;
    boost::asio::ip::tcp::endpoint server;  // where the client connected to the proxy
  };

  // Consumes the connection's next bytes. Returns how many of them belong to the header.
  std::size_t feed(std::string_view bytes);

  State state() const { return state_; }
  // Returns the endpoints of the client's connection to the proxy. Returns nullopt if the connection is the proxy's
  // own, such as a health check, or its client has no address. Requires: the header is complete.
  const std::optional<Endpoints>& endpoints() const { return endpoints_; }
  // Why the header is invalid.
  const char* error() const { return error_; }

 private:
  void take(char byte);
  void take_text();
  void take_binary();
  void read_text();
  void read_binary();
  void finish(std::optional<Endpoints> endpoints);
  void refuse(const char* why);

  State state_ = State::incomplete;
  std::string header_;             // the header bytes received so far, without version 2 extensions
  std::size_t missing_bytes_ = 0;  // version 2: the bytes still expected after the fixed part
  std::optional<Endpoints> endpoints_;
  const char* error_ = "";
};

}  // namespace warren::server
