// Writes the node's log with a thread of its own.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/log_line.hpp"
#include "server/log/log_format.hpp"
#include "server/log/log_history.hpp"
#include "server/log/log_limiter.hpp"
#include "server/log/log_outputs.hpp"
#include "server/log/recent_log.hpp"
#include "server/settings/log_settings.hpp"

namespace warren::server {

// Writes log lines on a background thread. At most one LogWriter exists at a time, and log() passes all lines to it.
// Lines that exceed a limit are dropped, and their number is logged.
class LogWriter {
 public:
  // `node`: the node's name, for JSON lines.
  LogWriter(const LogSettings& settings, std::string node);
  // Writes the remaining lines.
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Queues a line for writing, without waiting for the disk or the console. Callable from any thread.
  void add(LogLine line);
  // Waits until all lines are written.
  void flush();
  // Replaces the settings, and opens the file again. Callable from any thread.
  void configure(const LogSettings& settings);
  // Returns the logged problems for doctor, including lines that were filtered or dropped. Callable from any thread.
  std::vector<manage::LoggedProblem> problems();
  // Returns the last console lines, which are kept while there is no log file. Callable from any thread.
  RecentLog recent();
  // The current settings. Requires: configure() is not running.
  const LogSettings& settings() const { return settings_; }

 private:
  struct TimedLine {
    LogLine line;
    LogTime time;
  };
  struct Outputs {
    explicit Outputs(const LogSettings& from);

    LogSettings settings;
    LogConsole console;
    std::string for_console;  // whole lines, buffered so that they reach the console in one write
    std::optional<LogFile> file;
    bool file_failed = false;  // a write to the file has failed, and the failure was logged
  };

  void run();
  void write(const TimedLine& timed, Outputs& outputs);
  static void flush_console(Outputs& outputs);
  void write_to_file(const TimedLine& timed, Outputs& outputs);
  void pause_in_burst(std::size_t lines);
  void report_left_out(std::vector<TimedLine>& lines);
  std::string text_of(const TimedLine& timed, LogFormat format) const;

  const std::string node_;
  LogSettings settings_;
  std::array<std::atomic<LogLevel>, kLogCategories> levels_;  // the minimum level of each category
  std::mutex mutex_;                                          // guards the members down to is_stopping_
  std::condition_variable changed_;
  std::vector<TimedLine> lines_;
  std::size_t bytes_ = 0;  // the total size of lines_
  LogLimiter limiter_;
  LogHistory history_;
  RecentLog recent_;
  bool has_left_out_ = false;
  std::unique_ptr<Outputs> new_outputs_;
  bool is_writing_ = false;
  bool is_stopping_ = false;
  std::chrono::steady_clock::time_point burst_end_;
  std::size_t burst_lines_ = 0;
  std::thread thread_;
};

}  // namespace warren::server
