// A line of the node's log. State machines produce these lines, and server/log writes them.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace warren {

enum class LogLevel : std::uint8_t { debug, info, notice, warning, error, critical, none };

// The category of a log line. Operators can set the level of each category (log.CATEGORY.level).
enum class LogCategory : std::uint8_t { general, connection, channel, queue, mirroring, federation, raft };
inline constexpr std::size_t kLogCategories = 7;

// Return the name of a log level or category, as written in rabbitmq.conf and in the log.
constexpr std::string_view name_of(LogLevel level) {
  constexpr std::array<std::string_view, 7> kNames{"debug", "info", "notice", "warning", "error", "critical", "none"};
  return kNames[static_cast<std::size_t>(level)];
}
constexpr std::string_view name_of(LogCategory category) {
  constexpr std::array<std::string_view, kLogCategories> kNames{"default",   "connection", "channel", "queue",
                                                                "mirroring", "federation", "ra"};
  return kNames[static_cast<std::size_t>(category)];
}

// A problem that is logged only once, but that an operator must not miss. `doctor` repeats these lines.
enum class LastingFault : std::uint8_t {
  none,
  data_damaged,
  replicas_lost,
  data_directory_temporary,
  index_repaired,
  listener_failed,
  import_failed,
  log_unwritable,
  split_brain,
  alarm_raised,
  closed_for_limit,
};

struct LogLine {
  // Converts implicitly from a string, because most lines have the level `info` and the category `general`.
  template <class Text>
  requires std::is_convertible_v<Text, std::string> LogLine(Text&& what, LogLevel how = LogLevel::info,
                                                            LogCategory about = LogCategory::general)
      : text(std::forward<Text>(what)), level(how), category(about) {}

  std::string text;
  LogLevel level;
  LogCategory category;
  std::string pid = {};         // the connection's pid, as in list_connections without the node: "<0.17.0>"
  std::string connection = {};  // the connection's name: "127.0.0.1:41234 -> 127.0.0.1:5672"
  LastingFault fault = LastingFault::none;
  bool ignores_levels = false;  // write the line regardless of the configured log levels
};

inline LogLine fault_line(LastingFault fault, std::string text, LogLevel level = LogLevel::error) {
  LogLine line(std::move(text), level);
  line.fault = fault;
  return line;
}

using LogLines = std::vector<LogLine>;

}  // namespace warren
