// Where a node writes its log, and how much.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/log_line.hpp"

namespace warren::server {

using warren::LogLevel;
enum class LogFormat : std::uint8_t { text, json };

// The keys log.* of rabbitmq.conf.
struct LogSettings {
  LogLevel level = LogLevel::info;  // log.default.level
  // The log level of each category (log.CATEGORY.level), such as "connection", "channel" or "queue".
  std::map<std::string, LogLevel, std::less<>> categories;
  bool console = true;                         // log.console
  LogLevel console_level = LogLevel::debug;    // log.console.level; applies on top of the other levels
  LogFormat console_format = LogFormat::text;  // log.console.formatter
  std::string file;                            // log.file; empty for no file
  LogLevel file_level = LogLevel::debug;       // log.file.level
  LogFormat file_format = LogFormat::text;     // log.file.formatter
  std::uint64_t rotate_bytes = 0;              // log.file.rotation.size; 0 disables rotation
  std::uint32_t rotated_files = 0;             // log.file.rotation.count: the old log files to keep
};

}  // namespace warren::server
