// Drives the StallMeter: a thread that wakes idle shards, and takes samples of those that do not respond.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "server/disk/disk_calls.hpp"
#include "server/stalls/stall_meter.hpp"

namespace warren::server {

// Detects stalled shard threads. Thread-safe. A function that takes a shard index must run on that shard's thread.
class StallWatch {
 public:
  explicit StallWatch(ShardIndex shards);
  StallWatch(const StallWatch&) = delete;
  StallWatch& operator=(const StallWatch&) = delete;
  ~StallWatch();

  // Watches the calling thread until leave(). Requires: the thread runs `context` until then, and never afterwards.
  void enter(ShardIndex shard, boost::asio::io_context& context, DiskCalls& calls);
  void leave(ShardIndex shard);
  // Called when the shard finishes a piece of work. Logs a stall if the previous call was long ago.
  void on_progress(ShardIndex shard, Instant now) {
    const Instant before = shards_[shard].progress_at.load(std::memory_order_relaxed);
    if (now <= before) return;
    if (now - before >= StallMeter::kStall_ms) report(shard, before, now);
    shards_[shard].progress_at.store(now, std::memory_order_relaxed);
  }
  manage::StallCounts counts() const;

 private:
  struct Watched {
    std::atomic<Instant> progress_at = kNever;
    std::atomic<bool> is_woken = false;          // the shard was woken and has not responded yet
    boost::asio::io_context* context = nullptr;  // the shard's event loop; null while its thread is not running
    DiskCalls* calls = nullptr;
    pid_t thread_id = 0;
    clockid_t cpu_clock = 0;
    // The shard's progress time and CPU time at the last check().
    Instant checked_progress_at = kNever;
    Instant checked_cpu_ms = 0;
  };

  void run();
  void check(ShardIndex shard);
  void report(ShardIndex shard, Instant progress_at, Instant now);

  mutable std::mutex mutex_;  // guards all non-atomic members
  std::condition_variable wake_;
  std::vector<Watched> shards_;
  StallMeter meter_;
  bool is_stopping_ = false;
  std::thread thread_;  // declared last, because it uses the other members
};

}  // namespace warren::server
