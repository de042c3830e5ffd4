#include "server/signals.hpp"

#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <system_error>
#include <utility>

namespace warren::server {
namespace {

sigset_t signal_set_of(std::initializer_list<int> signals) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : signals) ::sigaddset(&set, signal);
  return set;
}

int open_signal_descriptor(std::initializer_list<int> signals) {
  const sigset_t set = signal_set_of(signals);
  const int descriptor = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  if (descriptor < 0) throw std::system_error(errno, std::generic_category(), "cannot receive signals");
  return descriptor;
}

}  // namespace

void block_signals() {
  const sigset_t set = signal_set_of({SIGTERM, SIGINT, SIGHUP});
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

SignalReader::SignalReader(boost::asio::io_context& context, std::initializer_list<int> signals,
                           std::function<void(int)> on_signal)
    : descriptor_(context, open_signal_descriptor(signals)), on_signal_(std::move(on_signal)) {
  await_signals();
}

// The handler itself reads. An asynchronous read could take a signal whose handler then never runs.
void SignalReader::await_signals() {
  descriptor_.async_wait(boost::asio::posix::stream_descriptor::wait_read, [this](boost::system::error_code error) {
    if (error) return;
    signalfd_siginfo taken{};
    while (::read(descriptor_.native_handle(), &taken, sizeof taken) > 0) on_signal_(static_cast<int>(taken.ssi_signo));
    await_signals();
  });
}

}  // namespace warren::server
