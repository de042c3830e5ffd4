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
// The prefix of a line on standard error: its priority if journald reads that, otherwise empty.
std::string_view console_prefix(LogLevel level);

// Standard error, or any other descriptor. If it is a pipe whose reader has stopped, lines are lost
// instead of blocking the caller.
class LogConsole {
 public:
  explicit LogConsole(int descriptor) : descriptor_(descriptor) {}

  // Returns false if the line is lost. Waits at most a second for a blocked reader, and then not again until it reads.
  bool write(std::string_view line);

 private:
  int descriptor_;
  bool is_stuck_ = false;
};

// A file that other programs may move or delete, such as logrotate: the next line then goes to a new file.
class LogFile {
 public:
  // `rotate_bytes`: before the file exceeds this size, it is renamed to PATH.0, PATH.0 to PATH.1 and so on; 0: never.
  // `kept`: the number of renamed files.
  LogFile(std::string path, std::uint64_t rotate_bytes, std::uint32_t kept)
      : path_(std::move(path)), rotate_bytes_(rotate_bytes), kept_(kept) {}
  ~LogFile() { close(); }
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  // Returns false if the line is lost.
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
