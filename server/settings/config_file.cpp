#include "server/settings/config_file.hpp"

#include <fmt/core.h>

#include <compare>
#include <cstring>
#include <map>
#include <utility>

#include "server/settings/setting_row.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

struct LinePosition {
  std::size_t file = 0;
  int line = 0;
  auto operator<=>(const LinePosition&) const = default;
};
using ConfigErrors = std::map<LinePosition, std::string>;

struct Assignment {
  std::string value;
  LinePosition position;
};
// Items of a list are in the order of their numbers, and a list follows the setting that disables it.
struct NumbersInOrder {
  bool operator()(const std::string& a, const std::string& b) const { return ::strverscmp(a.c_str(), b.c_str()) < 0; }
};
using Assignments = std::map<std::string, Assignment, NumbersInOrder>;

std::string_view without_comment(std::string_view text) { return trimmed(text.substr(0, text.find('#'))); }

// A value in single quotes may contain '#'.
std::string_view value_of(std::string_view text) {
  text = trimmed(text);
  const std::size_t end = text.starts_with('\'') ? text.find('\'', 1) : std::string_view::npos;
  const bool quoted = end != std::string_view::npos && without_comment(text.substr(end + 1)).empty();
  return quoted ? text.substr(1, end - 1) : without_comment(text);
}

void read_lines(std::string_view text, std::size_t file, Assignments& assignments, ConfigErrors& errors) {
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const std::string_view content = without_comment(line);
    if (content.empty()) continue;
    const std::string_view name = trimmed(content.substr(0, content.find('=')));
    if (name.empty() || name.size() == content.size()) {
      errors.emplace(LinePosition{file, number}, "expected 'name = value'");
      continue;
    }
    const std::string_view value = value_of(line.substr(line.find('=') + 1));
    assignments.insert_or_assign(std::string(name), Assignment{std::string(value), {file, number}});
  }
}

// 'list = none' disables all items of the list. An absolute limit takes precedence over a relative one.
void drop_overridden(Assignments& assignments, std::vector<std::string>& notices) {
  constexpr std::string_view kRelative = ".relative";
  std::string disabled;
  for (auto at = assignments.begin(); at != assignments.end();) {
    const std::string& name = at->first;
    const std::string absolute =
        name.ends_with(kRelative) ? name.substr(0, name.size() - kRelative.size()) + ".absolute" : "";
    const bool has_absolute = assignments.contains(absolute);
    if (has_absolute) notices.push_back(fmt::format("{} has no effect: {} takes precedence", name, absolute));
    if (at->second.value == "none") disabled = name + ".";
    const bool is_disabled = !disabled.empty() && name.starts_with(disabled);
    at = has_absolute || is_disabled ? assignments.erase(at) : std::next(at);
  }
}

// Returns an error message, or an empty text.
std::string apply_value(Settings& settings, std::string_view name, std::string_view value, const SettingRow*& last) {
  const std::optional<FoundSetting> found = find_setting(name);
  if (!found) {
    const std::string similar = similar_setting(name);
    return fmt::format("unknown setting '{}'{}", name, similar.empty() ? "" : fmt::format("; similar: {}", similar));
  }
  const SettingRow& row = *found->row;
  const bool first = std::exchange(last, &row) != &row;
  if (row.use == SettingRow::Use::rejected) return fmt::format("{}: {}", name, row.description);
  if (row.use == SettingRow::Use::ignored) {
    if (value != "infinity")  // Warren has no limit where RabbitMQ may have one
      settings.notices.push_back(fmt::format("{} has no effect: {}", name, row.description));
    return {};
  }
  if (value.starts_with("encrypted:"))
    return fmt::format("{}: Warren cannot decrypt values; write the plain text", name);
  if (row.parse({value, found->item, first}, settings)) return {};
  return fmt::format("'{}' is not a valid value of {}: expected {}", value, name, row.kind);
}

}  // namespace

Result<Done, std::string> apply_config(const std::vector<ConfigFile>& files, Settings& settings) {
  Assignments assignments;
  ConfigErrors errors;
  for (std::size_t file = 0; file < files.size(); ++file) read_lines(files[file].text, file, assignments, errors);
  drop_overridden(assignments, settings.notices);
  const SettingRow* last = nullptr;
  for (const auto& [name, assignment] : assignments)
    if (std::string error = apply_value(settings, name, assignment.value, last); !error.empty())
      errors.emplace(assignment.position, std::move(error));
  if (errors.empty()) return Done{};
  std::string text;
  for (const auto& [position, error] : errors)
    text += fmt::format("{}{}:{}: {}", text.empty() ? "" : "\n", files[position.file].name, position.line, error);
  return text;
}

Result<Done, std::string> apply_setting(Settings& settings, std::string_view name, std::string_view value) {
  const SettingRow* last = nullptr;
  if (std::string error = apply_value(settings, name, value, last); !error.empty()) return error;
  return Done{};
}

}  // namespace warren::server
