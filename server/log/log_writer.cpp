#include "server/log/log_writer.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <chrono>
#include <climits>
#include <utility>

#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

// Size of the lines that wait to be written.
constexpr std::size_t kWaitingBytesMax = 4 << 20;
constexpr std::chrono::seconds kReportEach{5};
// After this many lines within the time, the thread collects lines for that time, so that not each of them wakes it.
constexpr std::size_t kBurstLines = 16;
constexpr std::chrono::milliseconds kBurstTime{5};

LogLevel level_of(const LogSettings& settings, LogCategory category) {
  const auto found = settings.categories.find(name_of(category));
  return found == settings.categories.end() ? settings.level : found->second;
}

}  // namespace

LogWriter::Outputs::Outputs(const LogSettings& from) : settings(from), console(STDERR_FILENO) {
  if (!from.file.empty()) file.emplace(from.file, from.rotate_bytes, from.rotated_files);
}

LogWriter::LogWriter(const LogSettings& settings, std::string node) : node_(std::move(node)) {
  configure(settings);
  thread_ = std::thread([this] { run(); });
  set_log_writer(this);
}

LogWriter::~LogWriter() {
  set_log_writer(nullptr);
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void LogWriter::add(LogLine line) {
  const bool is_wanted = line.ignores_levels ||
                         line.level >= levels_[static_cast<std::size_t>(line.category)].load(std::memory_order_relaxed);
  if (!is_wanted && line.level < LogLevel::warning) return;
  const LogTime time = std::chrono::system_clock::now();
  const Instant now = read_clocks().instant_ms;
  const std::lock_guard lock(mutex_);
  history_.add(line, now);
  if (!is_wanted) return;
  if (!limiter_.admits(line.category, now)) {
    has_left_out_ = true;
  } else if (bytes_ > kWaitingBytesMax) {
    limiter_.leave_out(line.category);
    has_left_out_ = true;
  } else {
    bytes_ += sizeof line + line.text.size();
    lines_.push_back({std::move(line), time});
    if (lines_.size() == 1) changed_.notify_all();
  }
}

std::vector<manage::LoggedProblem> LogWriter::problems() {
  const std::lock_guard lock(mutex_);
  return history_.problems(read_clocks().instant_ms);
}

RecentLog LogWriter::recent() {
  const std::lock_guard lock(mutex_);
  return recent_;
}

void LogWriter::flush() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return lines_.empty() && !is_writing_; });
}

void LogWriter::configure(const LogSettings& settings) {
  if (&settings != &settings_) settings_ = settings;
  for (std::size_t category = 0; category < kLogCategories; ++category)
    levels_[category] = level_of(settings, static_cast<LogCategory>(category));
  auto outputs = std::make_unique<Outputs>(settings);
  const std::lock_guard lock(mutex_);
  history_.clear(LastingFault::log_unwritable);
  new_outputs_ = std::move(outputs);
  changed_.notify_all();
}

// ---- the thread ----

void LogWriter::run() {
  std::unique_ptr<Outputs> outputs;
  std::vector<TimedLine> lines;
  auto next_report = std::chrono::steady_clock::now();
  const auto has_input = [this] { return !lines_.empty() || new_outputs_ != nullptr || is_stopping_; };
  std::unique_lock lock(mutex_);
  while (!is_stopping_ || !lines_.empty() || has_left_out_) {
    if (has_left_out_)
      changed_.wait_for(lock, kReportEach, has_input);
    else
      changed_.wait(lock, has_input);
    if (new_outputs_) outputs = std::move(new_outputs_);
    lines.swap(lines_);
    bytes_ = 0;
    if (const auto now = std::chrono::steady_clock::now(); has_left_out_ && (now >= next_report || is_stopping_)) {
      report_left_out(lines);
      next_report = now + kReportEach;
    }
    is_writing_ = true;
    lock.unlock();
    for (const TimedLine& line : lines) write(line, *outputs);
    flush_console(*outputs);
    pause_in_burst(lines.size());
    lines.clear();
    lock.lock();
    is_writing_ = false;
    changed_.notify_all();
  }
}

void LogWriter::pause_in_burst(std::size_t lines) {
  if (const auto now = std::chrono::steady_clock::now(); now >= burst_end_) {
    burst_end_ = now + kBurstTime;
    burst_lines_ = 0;
  }
  burst_lines_ += lines;
  if (burst_lines_ >= kBurstLines) std::this_thread::sleep_until(burst_end_);
}

void LogWriter::report_left_out(std::vector<TimedLine>& lines) {
  has_left_out_ = false;
  for (std::size_t number = 0; number < kLogCategories; ++number) {
    const auto category = static_cast<LogCategory>(number);
    if (const std::uint64_t count = limiter_.take_left_out(category); count != 0)
      lines.push_back(
          {{fmt::format("log: {} lines in category {} were dropped: too many log messages", count, name_of(category)),
            LogLevel::warning},
           std::chrono::system_clock::now()});
  }
}

void LogWriter::write(const TimedLine& timed, Outputs& outputs) {
  const LogSettings& settings = outputs.settings;
  const auto passes = [&timed](LogLevel least) { return timed.line.ignores_levels || timed.line.level >= least; };
  if (outputs.file && passes(settings.file_level)) write_to_file(timed, outputs);
  // Without its file, the log must be readable somewhere.
  if (!(settings.console && passes(settings.console_level)) && !outputs.file_failed) return;
  const std::string text = text_of(timed, settings.console_format);
  const std::string_view prefix = console_prefix(timed.line.level);
  // A pipe keeps a write of this size apart from those of other processes.
  if (outputs.for_console.size() + prefix.size() + text.size() > PIPE_BUF) flush_console(outputs);
  outputs.for_console.append(prefix).append(text);
  if (outputs.file) return;
  const std::lock_guard lock(mutex_);
  recent_.add(text);
}

void LogWriter::flush_console(Outputs& outputs) {
  outputs.console.write(outputs.for_console);
  outputs.for_console.clear();
}

void LogWriter::write_to_file(const TimedLine& timed, Outputs& outputs) {
  const bool failed = !outputs.file->write(text_of(timed, outputs.settings.file_format));
  if (std::exchange(outputs.file_failed, failed) == failed) return;
  const std::lock_guard lock(mutex_);
  if (!failed) return history_.clear(LastingFault::log_unwritable);
  const LogLine line = fault_line(LastingFault::log_unwritable, "log: " + outputs.file->error());
  history_.add(line, read_clocks().instant_ms);
  outputs.for_console += console_prefix(line.level);
  outputs.for_console += text_of({line, timed.time}, outputs.settings.console_format);
}

std::string LogWriter::text_of(const TimedLine& timed, LogFormat format) const {
  return format == LogFormat::json ? json_line(timed.line, timed.time, node_) : text_line(timed.line, timed.time);
}

}  // namespace warren::server
