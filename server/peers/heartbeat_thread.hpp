// Monitors the disk from a thread that never blocks on it. While the thread that owns the peer connections is blocked
// on the disk, this thread sends the heartbeats. If that thread is stuck for any other reason, heartbeats stop and
// peers notice.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "cluster/controller/status/disk_status.hpp"
#include "server/disk/disk_calls.hpp"
#include "server/disk/disk_monitor.hpp"

namespace warren::server {

class HeartbeatThread {
 public:
  // If the first shard waits for the disk for longer than this, heartbeats stop, and the node is marked as down. Its
  // replicated queues have moved long before.
  static constexpr std::chrono::milliseconds kDiskWaitMax{10'000};

  // Callbacks that run on the heartbeat thread, at most one per period.
  struct Calls {
    // Sends a heartbeat on behalf of the first shard, which has been blocked on the disk for a period.
    std::function<void(cluster::DiskStatus)> send;
    // Reports a changed disk status to the first shard, while that shard is not blocked.
    std::function<void(cluster::DiskStatus)> report;
  };

  // `shards`: the DiskCalls of all shards, in order. Requires: they and `monitor` outlive this object.
  HeartbeatThread(std::vector<DiskCalls*> shards, const DiskMonitor& monitor, std::chrono::milliseconds period,
                  Calls calls);
  HeartbeatThread(const HeartbeatThread&) = delete;
  HeartbeatThread& operator=(const HeartbeatThread&) = delete;
  ~HeartbeatThread();

 private:
  void run();
  cluster::DiskStatus measure() const;

  const std::vector<DiskCalls*> shards_;
  const DiskMonitor& monitor_;
  const std::chrono::milliseconds period_;
  const Calls calls_;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stopping_ = false;
  std::thread thread_;  // declared last, because it uses the other members
};

}  // namespace warren::server
