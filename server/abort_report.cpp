#include "server/abort_report.hpp"

#include <execinfo.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <string_view>

#include "base/abort_note.hpp"
#include "base/text/utf8.hpp"

namespace warren::server {
namespace {

constexpr unsigned kReportTimeout_s = 5;
constexpr std::size_t kFramesMax = 64;

// A child that reads a damaged store may end like this by design.
pid_t reporting_process = 0;

void write_text(std::string_view text) {
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
}

// Parts of this allocate memory, which may hang or fail again here. The alarm or the second signal then ends the
// process, so the part that needs the least comes first.
void on_fatal_signal(int signal) {
  if (::getpid() == reporting_process) {
    ::alarm(kReportTimeout_s);
    write_text("warren: aborted: stack trace of version " WARREN_VERSION ":\n");
    std::array<void*, kFramesMax> frames{};
    ::backtrace_symbols_fd(frames.data(), ::backtrace(frames.data(), static_cast<int>(frames.size())), STDERR_FILENO);
    if (const AbortNote* note = AbortNote::current())
      write_text("warren: aborted while " + printable_text(note->text()) + "\n");
  }
  ::raise(signal);
}

}  // namespace

void report_aborts() {
  reporting_process = ::getpid();
  for (const int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = on_fatal_signal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    ::sigaction(signal, &action, nullptr);
  }
}

}  // namespace warren::server
