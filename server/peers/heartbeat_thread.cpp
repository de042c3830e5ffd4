#include "server/peers/heartbeat_thread.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace warren::server {

HeartbeatThread::HeartbeatThread(std::vector<DiskCalls*> shards, const DiskMonitor& monitor,
                                 std::chrono::milliseconds period, Calls calls)
    : shards_(std::move(shards)), monitor_(monitor), period_(period), calls_(std::move(calls)), thread_([this] {
        run();
      }) {}

HeartbeatThread::~HeartbeatThread() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void HeartbeatThread::run() {
  cluster::DiskStatus reported;
  cluster::PauseFilter pauses(std::chrono::microseconds(period_).count(), DiskMonitor::now());
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, period_, [this] { return stopping_; })) {
    const cluster::DiskStatus status = pauses.apply(measure(), DiskMonitor::now());
    bool is_blocked = false;
    shards_.front()->run_meanwhile([&](std::chrono::milliseconds wait) {
      is_blocked = wait >= period_;
      if (is_blocked && wait < kDiskWaitMax) calls_.send(status);
    });
    if (!is_blocked && std::exchange(reported, status) != status) calls_.report(status);
  }
}

// The monitor knows the syncs. A write that hangs shows only in the calls of its shard.
cluster::DiskStatus HeartbeatThread::measure() const {
  cluster::DiskStatus status = monitor_.status();
  for (DiskCalls* shard : shards_)
    shard->run_meanwhile([&](std::chrono::milliseconds wait) {
      status.wait_ms = std::max(status.wait_ms, static_cast<std::uint32_t>(wait.count()));
    });
  return status;
}

}  // namespace warren::server
