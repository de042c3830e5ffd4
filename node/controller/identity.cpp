#include "node/controller/identity.hpp"

namespace warren::node {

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

}  // namespace warren::node
