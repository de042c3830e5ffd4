#include "server/settings/setting_row.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/text/words.hpp"
#include "server/settings/rows/rows.hpp"

namespace warren::server {
namespace {

// Removes and returns the text before the next dot.
std::string_view take_part(std::string_view& name) {
  const std::size_t dot = std::min(name.find('.'), name.size());
  const std::string_view part = name.substr(0, dot);
  name.remove_prefix(std::min(dot + 1, name.size()));
  return part;
}

bool is_placeholder(std::string_view part) {
  return std::all_of(part.begin(), part.end(), [](char letter) { return letter >= 'A' && letter <= 'Z'; });
}

bool matches(std::string_view pattern, std::string_view name, std::string_view& item) {
  while (!pattern.empty() && !name.empty()) {
    const std::string_view wanted = take_part(pattern);
    if (wanted == "*") {
      item = name;
      return true;
    }
    const std::string_view part = take_part(name);
    if (part.empty()) return false;
    if (is_placeholder(wanted))
      item = part;
    else if (part != wanted)
      return false;
  }
  return pattern.empty() && name.empty();
}

// Replaces placeholders by the parts that the name has there.
std::string fill_placeholders(std::string_view pattern, std::string_view name) {
  std::string filled;
  while (!pattern.empty()) {
    const std::string_view wanted = take_part(pattern);
    const std::string_view part = take_part(name);
    const bool fits = !part.empty() && (wanted != "N" || part.find_first_not_of("0123456789") == part.npos);
    filled.append(filled.empty() ? "" : ".").append(is_placeholder(wanted) && fits ? part : wanted);
  }
  return filled;
}

}  // namespace

std::optional<FoundSetting> find_setting(std::string_view name) {
  if (name.ends_with('.')) return std::nullopt;
  for (const SettingGroup& group : setting_groups()) {
    if (!name.starts_with(group.prefix)) continue;
    for (const SettingRow& row : group.rows)
      if (std::string_view item; matches(row.name, name.substr(group.prefix.size()), item))
        return FoundSetting{&row, item};
  }
  return std::nullopt;
}

std::string similar_setting(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 200;
  if (name.size() > kNameBytesMax) return {};
  std::string best;
  std::size_t least = 2 + name.size() / 6;
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows) {
      if (row.use == SettingRow::Use::rejected) continue;
      std::string known = fill_placeholders(std::string(group.prefix).append(row.name), name);
      const bool is_group = known.starts_with(std::string(name).append("."));  // as if it were a setting itself
      if (const std::size_t distance = is_group ? 1 : edit_distance(name, known); distance < least) {
        least = distance;
        best = std::move(known);
      }
    }
  return best;
}

}  // namespace warren::server
