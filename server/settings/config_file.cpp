#include "server/settings/config_file.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "server/settings/assignments.hpp"
#include "server/settings/erlang/term_settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

std::string_view without_comment(std::string_view text) { return trimmed(text.substr(0, text.find('#'))); }

// Encloses a value of several lines, as in RabbitMQ 4.
constexpr std::string_view kLongQuote = "'''";

// Returns the end of such a value if the first line of the text begins one, and otherwise zero.
std::size_t end_of_long_value(std::string_view text, std::size_t line_end) {
  const std::string_view line = without_comment(text.substr(0, line_end));
  const std::size_t equals = line.find('=');
  if (equals == std::string_view::npos || trimmed(line.substr(equals + 1)) != kLongQuote) return 0;
  const std::size_t closing = text.find(kLongQuote, line_end);
  return closing == std::string_view::npos ? 0 : closing + kLongQuote.size();
}

// A value in single quotes may contain '#'.
std::string_view value_of(std::string_view text) {
  text = trimmed(text);
  if (text.starts_with(kLongQuote) && text.find('\n') != std::string_view::npos)
    return text.substr(kLongQuote.size(), text.size() - 2 * kLongQuote.size());
  const std::size_t end = text.starts_with('\'') ? text.find('\'', 1) : std::string_view::npos;
  const bool quoted = end != std::string_view::npos && without_comment(text.substr(end + 1)).empty();
  return quoted ? text.substr(1, end - 1) : without_comment(text);
}

// Returns the pattern of a line "include PATTERN"; empty for other lines.
std::string_view included_pattern(std::string_view line) {
  constexpr std::string_view kInclude = "include";
  if (!line.starts_with(kInclude) || line.find_first_of(" \t") != kInclude.size()) return {};
  const std::string_view pattern = trimmed(line.substr(kInclude.size()));
  return pattern.starts_with('=') ? std::string_view() : pattern;
}

// Reads files, and those that they include. Requires: the constructor's references outlive it.
class ConfigReader {
 public:
  ConfigReader(const SettingsSource& source, Assignments& out) : source_(source), out_(out) {}

  void read(const std::string& file, std::string_view text) {
    const std::size_t first = text.find_first_not_of(" \t\r\n");
    if (first == std::string_view::npos) return;
    if (text[first] == '[' || text[first] == '%') return assign_terms(file, text, out_);
    open_files_.push_back(file);
    for (int number = 1; !text.empty(); ++number) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      const std::size_t length = std::max(end, end_of_long_value(text, end));
      read_line(text.substr(0, length), fmt::format("{}:{}", file, number));
      number += static_cast<int>(std::ranges::count(text.substr(0, length), '\n'));
      text.remove_prefix(std::min(length + 1, text.size()));
    }
    open_files_.pop_back();
  }

 private:
  static constexpr std::size_t kOpenFilesMax = 16;

  void read_line(std::string_view line, const std::string& place) {
    const std::string_view content = without_comment(line);
    if (content.empty()) return;
    if (const std::string_view pattern = included_pattern(content); !pattern.empty())
      return include(path_beside(open_files_.back(), pattern), place);
    const std::string_view name = trimmed(content.substr(0, content.find('=')));
    if (name.empty() || name.size() == content.size()) return out_.add_error(place, "expected 'name = value'");
    out_.set({std::string(name), std::string(value_of(line.substr(line.find('=') + 1))), place, true});
  }

  void include(const std::string& pattern, const std::string& place) {
    for (const std::string& path : has_wildcard(pattern) ? source_.matching_files(pattern) : std::vector{pattern}) {
      if (is_open(path) || open_files_.size() == kOpenFilesMax)
        out_.add_error(place, fmt::format("{} includes itself, or includes are nested more than {} levels deep", path,
                                          kOpenFilesMax));
      else if (const FileContent text = source_.read_text(path))
        read(path, *text);
      else
        out_.add_error(place, text.error().text);
    }
  }

  bool is_open(const std::string& path) const {
    const auto normal = [](const std::string& one) { return std::filesystem::path(one).lexically_normal(); };
    return std::ranges::any_of(open_files_, [&](const std::string& open) { return normal(open) == normal(path); });
  }

  const SettingsSource& source_;
  Assignments& out_;
  std::vector<std::string> open_files_;  // each includes the next
};

}  // namespace

Result<Done, std::string> apply_config(const std::vector<ConfigFile>& files, Settings& settings,
                                       const SettingsSource& source) {
  Assignments assignments;
  for (const ConfigFile& file : files)
    if (file.format == ConfigFile::Format::erlang_arguments)
      assign_erlang_arguments(file.name, file.text, assignments);
    else
      ConfigReader(source, assignments).read(file.name, file.text);
  return assignments.apply(source, settings);
}

Result<Done, std::string> apply_setting(Settings& settings, std::string_view name, std::string_view value) {
  const SettingRow* last = nullptr;
  if (std::string error = apply_value(settings, name, value, last); !error.empty()) return error;
  return Done{};
}

}  // namespace warren::server
