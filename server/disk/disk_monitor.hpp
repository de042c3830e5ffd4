// Times a node's fsyncs and store commits, on whichever thread they run.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>

#include "base/ids.hpp"
#include "cluster/controller/status/disk_status.hpp"
#include "persist/io_error.hpp"

namespace warren::server {

// Measures the duration of disk operations. Thread-safe. Each `call` returns a persist::IoResult.
class DiskMonitor {
 public:
  // Runs and times a WAL fsync. Each shard runs at most one at a time.
  template <class Call>
  persist::IoResult sync(ShardIndex shard, std::uint64_t bytes, const Call& call) {
    return measure(kStoreWriter + 1 + shard, bytes, call);
  }
  // Records that a write to the shard's WAL has failed. Requires: no sync() of that shard is running.
  void on_write_failed(ShardIndex shard, const persist::IoError& error) {
    (void)sync(shard, 0, [&] { return persist::IoResult(error); });
  }
  // Runs and times a store commit. At most one runs at a time.
  template <class Call>
  persist::IoResult commit(std::uint64_t bytes, const Call& call) {
    return measure(kStoreWriter, bytes, call);
  }

  cluster::DiskStatus status() const {
    const std::lock_guard lock(mutex_);
    return meter_.status(now());
  }

  // The clock of all measurements.
  static cluster::DiskMeter::Time now() {
    return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  }

 private:
  using Meter = cluster::DiskMeter;
  static constexpr Meter::Writer kStoreWriter = 0;

  template <class Call>
  persist::IoResult measure(Meter::Writer writer, std::uint64_t bytes, const Call& call) {
    std::unique_lock lock(mutex_);
    meter_.begin(writer, bytes, now());
    lock.unlock();
    persist::IoResult outcome = call();
    lock.lock();
    meter_.end(writer, outcome.ok(), writer != kStoreWriter, now());
    return outcome;
  }

  mutable std::mutex mutex_;
  Meter meter_;
};

}  // namespace warren::server
