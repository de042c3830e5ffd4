#include "server/log.hpp"

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <string>
#include <utility>

#include "server/log/log_format.hpp"
#include "server/log/log_outputs.hpp"
#include "server/log/log_writer.hpp"

namespace warren::server {
namespace {

std::atomic<LogWriter*> current_writer{nullptr};

}  // namespace

void log(LogLine line) {
  if (LogWriter* writer = current_writer.load(std::memory_order_acquire)) return writer->add(std::move(line));
  const std::string whole = std::string(console_prefix(line.level)) + text_line(line, std::chrono::system_clock::now());
  // One write per line, so that lines of several threads do not mix. Errors are ignored.
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, whole.data(), whole.size());
}

void flush_log() {
  if (LogWriter* writer = current_writer.load(std::memory_order_acquire)) writer->flush();
}

void set_log_writer(LogWriter* writer) { current_writer.store(writer, std::memory_order_release); }

}  // namespace warren::server
