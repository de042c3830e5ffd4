#include "server/settings/cluster_settings.hpp"

#include <fmt/core.h>

#include <utility>

namespace warren::server {
namespace {

// As in RabbitMQ. If the sum exceeds the highest port, the distance is subtracted.
constexpr std::uint16_t kClusterPortOffset = 20000;
constexpr std::uint16_t kPortMax = 65535;

}  // namespace

std::string TlsFiles::check() const {
  if (!is_configured()) return {};
  for (const auto& [file, setting] :
       {std::pair(&authorities, "cacertfile"), std::pair(&certificate, "certfile"), std::pair(&key, "keyfile")})
    if (file->empty()) return fmt::format("TLS between nodes also needs cluster.ssl_options.{}", setting);
  return {};
}

std::uint16_t default_cluster_port(std::uint16_t amqp_port) {
  return static_cast<std::uint16_t>(amqp_port <= kPortMax - kClusterPortOffset ? amqp_port + kClusterPortOffset
                                                                               : amqp_port - kClusterPortOffset);
}

}  // namespace warren::server
