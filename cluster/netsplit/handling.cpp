#include "cluster/netsplit/handling.hpp"

#include <utility>

namespace warren::cluster {
namespace {

constexpr std::pair<std::string_view, NetsplitMode> kModes[] = {
    {"auto", NetsplitMode::automatic},
    {"pause_minority", NetsplitMode::pause_minority},
    {"pause_if_all_down", NetsplitMode::pause_if_all_down},
};

}  // namespace

std::string_view netsplit_mode_text(NetsplitMode mode) {
  for (const auto& [text, known] : kModes)
    if (known == mode) return text;
  return {};
}

bool parse_netsplit_mode(std::string_view text, NetsplitMode& mode) {
  if (is_alias_of_auto(text)) text = netsplit_mode_text(NetsplitMode::automatic);
  for (const auto& [known, value] : kModes) {
    if (known != text) continue;
    mode = value;
    return true;
  }
  return false;
}

bool is_alias_of_auto(std::string_view text) { return text == "autoheal" || text == "ignore"; }

}  // namespace warren::cluster
