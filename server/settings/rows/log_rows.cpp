#include <algorithm>

#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool parse_format(const ValueText& value, LogFormat& out) {
  return parse_choice(value, {{"plaintext", LogFormat::text}, {"json", LogFormat::json}}, out);
}

// The level of an output also applies to messages whose category has no level.
bool parse_output_level(const ValueText& value, LogSettings& log, LogLevel& out) {
  if (!parse_log_level(value, out)) return false;
  log.level = std::min(log.level, out);
  return true;
}

// Without another output, the log is written to a file, as in RabbitMQ.
bool parse_console(const SettingValue& value, Settings& settings) {
  if (!parse_flag(value, settings.log.console)) return false;
  if (!settings.log.console && settings.log.file.empty()) settings.log.file = "./";
  return true;
}

// Until the file is named, LogSettings::file is the directory with a slash.
bool parse_directory(const SettingValue& value, Settings& settings) {
  settings.log.file = std::string(value.text) + "/";
  return is_not_empty(value);
}

bool parse_file(const SettingValue& value, Settings& settings) {
  std::string& file = settings.log.file;
  if (value.text == "false" || value.text.starts_with('/'))
    file = value.text == "false" ? "" : value.text;
  else
    file += value.text;
  return is_not_empty(value);
}

constexpr std::string_view kLevels = "debug, info, notice, warning, error, critical or none";
constexpr std::string_view kFormat = "Warren's text and JSON log formats are not configurable";
constexpr std::string_view kOutputs = "Warren writes its log to the console and to a file only";
constexpr std::string_view kRotation = "files are rotated by log.file.rotation.size only";

constexpr SettingRow kLogRows[] = {
    {"console", "true or false", "writes the log to standard error (default: true)", parse_console},
    {"console.level", kLevels, "minimum level of messages logged to the console (default: info)",
     [](V v, S s) { return parse_output_level(v, s.log, s.log.console_level); }},
    {"console.formatter", "plaintext or json", "format of the console log (default: plaintext)",
     [](V v, S s) { return parse_format(v, s.log.console_format); }},
    {"dir", "directory", "directory of the log file (default: the data directory)", parse_directory},
    {"file", "file or false", "writes the log to this file (default: false)", parse_file},
    {"file.level", kLevels, "minimum level of messages logged to the file (default: info)",
     [](V v, S s) { return parse_output_level(v, s.log, s.log.file_level); }},
    {"file.formatter", "plaintext or json", "format of the log file (default: plaintext)",
     [](V v, S s) { return parse_format(v, s.log.file_format); }},
    {"file.rotation.size", "bytes", "size at which the log file is rotated; 0 disables rotation (default: 0)",
     [](V v, S s) { return parse_bytes(v, s.log.rotate_bytes); }},
    {"file.rotation.count", "integer", "number of rotated log files to keep (default: 0)",
     [](V v, S s) { return parse_number<std::uint32_t>(v, 0, 1'000'000, s.log.rotated_files); }},
    ignored("console.stdio", "the console log always goes to standard error"),
    ignored("console.use_colors", kFormat),
    ignored("console.color_esc_seqs.*", kFormat),
    ignored("console.formatter.*", kFormat),
    ignored("file.formatter.*", kFormat),
    ignored("file.rotation.date", kRotation),
    ignored("file.rotation.compress", "rotated log files are not compressed"),
    {"exchange", "false (Warren cannot publish its log to an exchange)", {}, is_false},
    ignored("exchange.*", kOutputs),
    ignored("syslog", kOutputs),
    ignored("syslog.*", kOutputs),
    ignored("journald", kOutputs),
    ignored("journald.*", kOutputs),
    // After the outputs, because they have the same form.
    {"CATEGORY.level", kLevels,
     "minimum log level for one category: connection, channel, queue, ..., or default (default: info)",
     [](V v, S s) { return parse_log_level(v, s.log.categories[std::string(v.item)]); }},
    ignored("CATEGORY.file", "all categories are written to one file"),
    ignored("CATEGORY.rotation.*", "all categories are written to one file"),
};

}  // namespace

std::span<const SettingRow> logs() { return kLogRows; }

}  // namespace warren::server::rows
