// Reserves a port among the nodes of this machine, from the time this node chooses it until it listens. Before that,
// the system lets several processes bind the port.
#pragma once

#include <fmt/core.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>
#include <string>

namespace warren::server {

class PortClaim {
 public:
  PortClaim() = default;
  PortClaim(const PortClaim&) = delete;
  PortClaim& operator=(const PortClaim&) = delete;
  ~PortClaim() { release(); }

  // Claims the port, and releases the previous claim. Returns false if another node has claimed it.
  bool claim(std::uint16_t port) {
    if (port == port_) return true;
    release();
    // An abstract socket has no file and disappears with the process.
    const std::string name = fmt::format("warren-port-{}", port);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path + 1, name.data(), name.size());
    const auto bytes = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (::bind(socket_, reinterpret_cast<const sockaddr*>(&address), bytes) != 0) {
      release();
      return false;
    }
    port_ = port;
    return true;
  }

 private:
  void release() {
    if (socket_ >= 0) ::close(socket_);
    socket_ = -1;
    port_ = 0;
  }

  int socket_ = -1;
  std::uint16_t port_ = 0;
};

}  // namespace warren::server
