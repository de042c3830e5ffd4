#include "cluster/netsplit/handling.hpp"

#include <utility>

namespace warren::cluster {
namespace {

constexpr std::pair<std::string_view, PartitionMode> kModes[] = {
    {"auto", PartitionMode::automatic},
    {"pause_minority", PartitionMode::pause_minority},
    {"pause_if_all_down", PartitionMode::pause_if_all_down},
};

}  // namespace

std::string_view partition_mode_text(PartitionMode mode) {
  for (const auto& [text, known] : kModes)
    if (known == mode) return text;
  return {};
}

bool parse_partition_mode(std::string_view text, PartitionMode& mode) {
  if (is_alias_of_auto(text)) text = partition_mode_text(PartitionMode::automatic);
  for (const auto& [known, value] : kModes) {
    if (known != text) continue;
    mode = value;
    return true;
  }
  return false;
}

bool is_alias_of_auto(std::string_view text) { return text == "autoheal" || text == "ignore"; }

}  // namespace warren::cluster
