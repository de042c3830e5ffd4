#include "shard/events/change_log.hpp"

#include <fmt/core.h>

#include <string>
#include <utility>
#include <variant>

#include "shard/events/mirror_events.hpp"

namespace warren::shard {

LogLines change_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId self) {
  LogLines lines;
  const auto add = [&](NodeId id, const char* event) {
    const broker::NodeDefinition* node = catalog.node(id);
    if (node != nullptr && id != self) lines.push_back(fmt::format("rabbit on node {} {}", node->name, event));
  };
  for (const broker::Change& change : applied.changes) {
    if (const auto* up = std::get_if<broker::NodeWentUp>(&change)) add(up->node, "up");
    if (const auto* down = std::get_if<broker::NodeWentDown>(&change)) add(down->node, "down");
  }
  for (std::string& line : mirror_log_lines(catalog, applied))
    lines.push_back({std::move(line), LogLevel::info, LogCategory::mirroring});
  return lines;
}

}  // namespace warren::shard
