#include "server/settings/assignments.hpp"

#include <fmt/core.h>

#include <cstring>
#include <functional>
#include <optional>
#include <utility>

#include "server/settings/setting_row.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {
namespace {

// The search for a similar setting takes about a millisecond, so only the first errors get one.
constexpr std::size_t kSuggestionsMax = 100;

std::string unknown_setting(std::string_view name) { return fmt::format("unknown setting '{}'", name); }

}  // namespace

bool Assignments::NumbersInOrder::operator()(const std::string& a, const std::string& b) const {
  return ::strverscmp(a.c_str(), b.c_str()) < 0;
}

void Assignments::set(Assignment assignment) {
  const std::string name = assignment.name;
  by_name_.insert_or_assign(name, Entry{std::move(assignment), next_order_++});
}

void Assignments::erase(std::string_view name) {
  std::erase_if(by_name_, [name, below = std::string(name).append(".")](const auto& entry) {
    return entry.first == name || entry.first.starts_with(below);
  });
}

void Assignments::add_error(std::string_view place, std::string_view why) {
  errors_.emplace(next_order_++, fmt::format("{}: {}", place, why));
}

Result<Done, std::string> Assignments::apply(const SettingsSource& source, Settings& settings) {
  substitute_variables(source);
  drop_overridden();
  settings.notices.insert(settings.notices.end(), notices_.begin(), notices_.end());
  const SettingRow* last = nullptr;
  for (const auto& [name, entry] : by_name_) {
    const bool skips_suggestion = errors_.size() >= kSuggestionsMax && !find_setting(name);
    const std::string error =
        skips_suggestion ? unknown_setting(name) : apply_value(settings, name, entry.assignment.value, last);
    if (!error.empty()) errors_.emplace(entry.order, fmt::format("{}: {}", entry.assignment.place, error));
  }
  if (errors_.empty()) return Done{};
  std::string text;
  for (const auto& [order, error] : errors_) text.append(text.empty() ? "" : "\n").append(error);
  return text;
}

void Assignments::substitute_variables(const SettingsSource& source) {
  decltype(by_name_) substituted;
  for (const auto& [name, entry] : by_name_) {
    const Assignment& written = entry.assignment;
    // The patterns for LDAP have variables of their own.
    if (written.has_variables && !name.starts_with("auth_ldap.") && written.value.find("${") != std::string::npos)
      add_notice(fmt::format("{}: {}: ${{...}} is treated as literal text; to use a variable, write $(NAME)",
                             written.place, name));
    std::string value;
    if (const std::string error = append_value(written, source, 0, value); !error.empty())
      errors_.emplace(entry.order, fmt::format("{}: {}: {}", written.place, name, error));
    else
      substituted.emplace(name, Entry{{name, std::move(value), written.place}, entry.order});
  }
  by_name_ = std::move(substituted);
}

std::string Assignments::append_value(const Assignment& assignment, const SettingsSource& source, int depth,
                                      std::string& out) const {
  constexpr int kDepthMax = 4;
  if (depth > kDepthMax)
    return fmt::format("$(NAME) references are circular or nested more than {} levels deep", kDepthMax);
  std::string_view rest = assignment.value;
  while (assignment.has_variables) {
    const std::size_t begin = rest.find("$(");
    const std::size_t end = rest.find(')', begin);
    if (end == std::string_view::npos) break;
    const std::string name(rest.substr(begin + 2, end - begin - 2));
    out += rest.substr(0, begin);
    rest.remove_prefix(end + 1);
    if (const auto setting = by_name_.find(name); setting != by_name_.end()) {
      if (std::string error = append_value(setting->second.assignment, source, depth + 1, out); !error.empty())
        return error;
    } else if (const char* const value = source.environment(name.c_str())) {
      out += value;
    } else {
      return fmt::format("the variable {} is not set", name);
    }
  }
  out += rest;
  return {};
}

// 'list = none' disables all items of the list. An absolute limit takes precedence over a relative one.
void Assignments::drop_overridden() {
  constexpr std::string_view kRelative = ".relative";
  std::string disabled;
  for (auto at = by_name_.begin(); at != by_name_.end();) {
    const std::string& name = at->first;
    const std::string absolute =
        name.ends_with(kRelative) ? name.substr(0, name.size() - kRelative.size()) + ".absolute" : "";
    const bool has_absolute = by_name_.contains(absolute);
    if (has_absolute) add_notice(fmt::format("{} has no effect: {} takes precedence", name, absolute));
    const bool is_disabled = !disabled.empty() && name.starts_with(disabled + ".");
    if (is_disabled) add_notice(fmt::format("{} has no effect: {} = none takes precedence", name, disabled));
    if (!is_disabled && at->second.assignment.value == "none") disabled = name;
    at = has_absolute || is_disabled ? by_name_.erase(at) : std::next(at);
  }
}

bool parse_setting(const SettingRow& row, std::string_view name, const SettingValue& value, Settings& settings) {
  settings.value_hashes[std::string(name)] = std::hash<std::string_view>()(value.text);
  if (row.parse(value, settings)) return true;
  if (value.expected != nullptr && value.expected->empty()) *value.expected = row.kind;
  return false;
}

std::string apply_value(Settings& settings, std::string_view name, std::string_view value, const SettingRow*& last) {
  const std::optional<FoundSetting> found = find_setting(name);
  if (!found) {
    const std::string similar = similar_setting(name);
    return similar.empty() ? unknown_setting(name) : fmt::format("{}; similar: {}", unknown_setting(name), similar);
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
    return fmt::format("{}: Warren cannot decrypt values; specify the value in plain text", name);
  std::string expected;
  std::string fault;
  const SettingValue given{{value, &expected}, found->item, first, &fault};
  if (parse_setting(row, name, given, settings)) return {};
  if (!fault.empty()) return fmt::format("{}: {}", name, fault);
  return given.error(name);
}

}  // namespace warren::server
