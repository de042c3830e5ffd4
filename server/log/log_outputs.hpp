// Where log lines go: the console and a file.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "base/log_line.hpp"

namespace warren::server {

// Whether the descriptor leads to journald. `stream`: the value of JOURNAL_STREAM, "DEVICE:INODE", or
// null. A process also inherits that variable when its output is redirected.
bool is_journal_stream(int descriptor, const char* stream);
// Returns a prefix such as "<4>" for a warning, which journald strips from a line and stores as its priority.
std::string_view journal_priority(LogLevel level);
// Returns the prefix for a line on standard error: the journald priority if journald reads standard error, otherwise an
// empty string.
std::string_view console_prefix(LogLevel level);

// Writes log lines to standard error, or to any other descriptor. If the descriptor is a pipe whose reader has stopped,
// lines are lost instead of blocking the caller.
class LogConsole {
 public:
  explicit LogConsole(int descriptor) : descriptor_(descriptor) {}

  // Writes the line, and returns false if it is lost. Waits at most a second for a blocked reader; after that, calls do
  // not wait until the reader has resumed.
  bool write(std::string_view line);

 private:
  int descriptor_;
  bool is_stuck_ = false;
};

// A log file. If another program, such as logrotate, moves or deletes it, the next line goes to a new file.
class LogFile {
 public:
  // Before the file exceeds `rotate_bytes`, it is renamed to PATH.0, PATH.0 to PATH.1, and so on; 0 disables rotation.
  // `kept` is the number of rotated files to keep.
  LogFile(std::string path, std::uint64_t rotate_bytes, std::uint32_t kept)
      : path_(std::move(path)), rotate_bytes_(rotate_bytes), kept_(kept) {}
  ~LogFile() { close(); }
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  // Appends the line to the file. Returns false if the line is lost; error() then says why.
  bool write(std::string_view line);
  // Why the last line was lost.
  const std::string& error() const { return error_; }

 private:
  bool open();
  void close();
  // Whether another program has moved or deleted the file.
  bool was_replaced() const;
  void rotate();

  const std::string path_;
  const std::uint64_t rotate_bytes_;
  const std::uint32_t kept_;
  int descriptor_ = -1;
  std::uint64_t bytes_ = 0;
  ino_t inode_ = 0;
  std::string error_;
};

}  // namespace warren::server
