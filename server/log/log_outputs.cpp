#include "server/log/log_outputs.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace warren::server {
namespace {

constexpr int kReaderTimeout_ms = 1000;
constexpr mode_t kLogFileMode = 0640;

}  // namespace

bool is_journal_stream(int descriptor, const char* stream) {
  struct stat status {};
  return stream != nullptr && ::fstat(descriptor, &status) == 0 &&
         fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

std::string_view journal_priority(LogLevel level) {
  constexpr std::array<std::string_view, 7> kPriorities{"<7>", "<6>", "<5>", "<4>", "<3>", "<2>", "<2>"};
  return kPriorities[static_cast<std::size_t>(level)];
}

std::string_view console_prefix(LogLevel level) {
  static const bool kIsJournal = is_journal_stream(STDERR_FILENO, std::getenv("JOURNAL_STREAM"));
  return kIsJournal ? journal_priority(level) : std::string_view();
}

bool LogConsole::write(std::string_view line) {
  while (!line.empty()) {
    pollfd ready{descriptor_, POLLOUT, 0};
    is_stuck_ = ::poll(&ready, 1, is_stuck_ ? 0 : kReaderTimeout_ms) <= 0;
    if (is_stuck_) return false;
    // A pipe that can be written takes this many bytes without blocking.
    const ssize_t written = ::write(descriptor_, line.data(), std::min<std::size_t>(line.size(), PIPE_BUF));
    if (written <= 0) return false;
    line.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

bool LogFile::write(std::string_view line) {
  if (descriptor_ >= 0 && was_replaced()) close();
  if (descriptor_ < 0 && !open()) return false;
  if (rotate_bytes_ != 0 && bytes_ != 0 && bytes_ + line.size() > rotate_bytes_) {
    rotate();
    if (!open()) return false;
  }
  const ssize_t written = ::write(descriptor_, line.data(), line.size());
  if (written > 0) bytes_ += static_cast<std::uint64_t>(written);
  if (written == static_cast<ssize_t>(line.size())) return true;
  error_ = fmt::format("cannot write to {}: {}", path_, written < 0 ? std::strerror(errno) : "the disk is full");
  return false;
}

bool LogFile::open() {
  std::error_code ignored;
  if (const std::filesystem::path directory = std::filesystem::path(path_).parent_path(); !directory.empty())
    std::filesystem::create_directories(directory, ignored);
  descriptor_ = ::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, kLogFileMode);
  struct stat status {};
  if (descriptor_ < 0 || ::fstat(descriptor_, &status) != 0) {
    error_ = fmt::format("cannot open {}: {}", path_, std::strerror(errno));
    close();
    return false;
  }
  bytes_ = static_cast<std::uint64_t>(status.st_size);
  inode_ = status.st_ino;
  return true;
}

void LogFile::close() {
  if (descriptor_ >= 0) ::close(descriptor_);
  descriptor_ = -1;
}

bool LogFile::was_replaced() const {
  struct stat status {};
  return ::stat(path_.c_str(), &status) != 0 || status.st_ino != inode_;
}

void LogFile::rotate() {
  close();
  const auto name = [this](std::uint32_t number) { return fmt::format("{}.{}", path_, number); };
  if (kept_ == 0) {
    ::unlink(path_.c_str());
    return;
  }
  for (std::uint32_t number = kept_ - 1; number > 0; --number)
    std::rename(name(number - 1).c_str(), name(number).c_str());
  std::rename(path_.c_str(), name(0).c_str());
}

}  // namespace warren::server
