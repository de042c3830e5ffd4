#include "cluster/controller/identity.hpp"

#include <charconv>

namespace warren::cluster {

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

std::string host_of_node(std::string_view name) {
  const std::size_t at = name.find('@');
  return at == std::string_view::npos ? "localhost" : std::string(name.substr(at + 1));
}

std::string_view node_kind_text(broker::NodeKind kind) {
  switch (kind) {
    case broker::NodeKind::ram: return "ram";
    case broker::NodeKind::witness: return "witness";
    default: return "disc";
  }
}

bool parse_node_kind(std::string_view text, broker::NodeKind& kind) {
  using enum broker::NodeKind;
  for (const broker::NodeKind candidate : {disc, ram, witness}) {
    if (node_kind_text(candidate) != (text == "disk" ? "disc" : text)) continue;
    kind = candidate;
    return true;
  }
  return false;
}

}  // namespace warren::cluster
