#include "server/signals.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <thread>
#include <vector>

namespace warren::signals_test {

TEST_CASE("a signal waits for the first reader that runs and takes its kind") {
  std::vector<int> taken;
  const auto read_once = [&](std::initializer_list<int> signals) {
    boost::asio::io_context context;
    server::SignalReader reader(context, signals, [&](int signal) { taken.push_back(signal); });
    context.poll();
  };
  // A thread of its own, so that other tests can still be interrupted.
  std::thread([&] {
    server::block_signals();
    std::raise(SIGHUP);
    std::raise(SIGTERM);
    {
      boost::asio::io_context never_run;
      server::SignalReader idle(never_run, {SIGTERM}, [](int) {});
    }
    read_once({SIGTERM, SIGINT});
    read_once({SIGTERM, SIGHUP});
  }).join();
  CHECK((taken == std::vector<int>{SIGTERM, SIGHUP}));
}

}  // namespace warren::signals_test
