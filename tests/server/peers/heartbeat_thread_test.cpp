#include "server/peers/heartbeat_thread.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <thread>

namespace warren::heartbeat_thread_test {

using namespace warren::server;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

// A node with two shards.
struct WatchedDisk {
  // The shard waits for the disk until the count has reached three.
  static void wait_for_three(DiskCalls& shard, const std::atomic<int>& count) {
    constexpr std::chrono::seconds kTimeout{10};
    shard.run([&] {
      for (const auto end = steady_clock::now() + kTimeout; count < 3 && steady_clock::now() < end;)
        std::this_thread::yield();
    });
  }

  DiskCalls first, second;
  DiskMonitor monitor;
  std::atomic<int> sent = 0, reported = 0;  // of statuses with a wait
  const HeartbeatThread thread{{&first, &second},
                               monitor,
                               milliseconds(5),
                               {[this](cluster::DiskStatus status) { sent += status.wait_ms != 0; },
                                [this](cluster::DiskStatus status) { reported += status.wait_ms != 0; }}};
};

}  // namespace

TEST_CASE_FIXTURE(WatchedDisk, "heartbeats are sent repeatedly while the first shard waits for the disk") {
  wait_for_three(first, sent);
  CHECK(sent >= 3);
}

TEST_CASE_FIXTURE(WatchedDisk, "the wait of another shard is reported to the first one, which sends the heartbeats") {
  wait_for_three(second, reported);
  CHECK(reported >= 3);
  CHECK(sent == 0);
}

}  // namespace warren::heartbeat_thread_test
