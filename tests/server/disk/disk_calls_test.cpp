#include "server/disk/disk_calls.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <thread>

namespace warren::disk_calls_test {

using namespace warren::server;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

constexpr std::chrono::seconds kTimeout{10};

template <class Condition>
bool wait_until(const Condition& condition) {
  for (const auto end = steady_clock::now() + kTimeout; !condition(); std::this_thread::yield())
    if (steady_clock::now() > end) return false;
  return true;
}

}  // namespace

TEST_CASE("another thread works only during a disk call, which returns after the work is done") {
  DiskCalls calls;
  const auto began_at = steady_clock::now();
  std::atomic<bool> working = false;
  milliseconds lasted{-1};
  CHECK_FALSE(calls.run_meanwhile([](milliseconds) {}));
  std::thread other([&] {
    (void)wait_until([&] { return calls.run_meanwhile([&](milliseconds wait) { working = true, lasted = wait; }); });
  });
  CHECK(calls.run([&] { return wait_until([&] { return working.load(); }) ? 7 : 0; }) == 7);
  CHECK((lasted >= milliseconds(0) && lasted <= steady_clock::now() - began_at));
  CHECK_FALSE(calls.run_meanwhile([](milliseconds) {}));
  other.join();
}

}  // namespace warren::disk_calls_test
