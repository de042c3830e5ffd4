#include "node/settings/cluster_settings.hpp"

#include <fmt/core.h>

#include <charconv>
#include <utility>

namespace warren::node {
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

SeedAddress parse_seed(std::string_view text) {
  SeedAddress seed;
  if (const std::size_t colon = text.rfind(':'); colon != std::string_view::npos) {
    const std::string_view port = text.substr(colon + 1);
    const auto parsed = std::from_chars(port.data(), port.data() + port.size(), seed.port);
    if (parsed.ec != std::errc() || parsed.ptr != port.data() + port.size() || seed.port == 0) return {};
    text = text.substr(0, colon);
  }
  if (const std::size_t at = text.find('@'); at != std::string_view::npos) text.remove_prefix(at + 1);
  if (text.empty()) return {};
  seed.host = std::string(text);
  return seed;
}

std::uint16_t default_cluster_port(std::uint16_t amqp_port) {
  return static_cast<std::uint16_t>(amqp_port <= kPortMax - kClusterPortOffset ? amqp_port + kClusterPortOffset
                                                                               : amqp_port - kClusterPortOffset);
}

}  // namespace warren::node
