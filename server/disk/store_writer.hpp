// Commits the jobs of all shards to the store.
#pragma once

#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "persist/store.hpp"
#include "server/disk/disk_monitor.hpp"
#include "server/disk/disk_thread.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::server {

// Groups store jobs into commits. The store has one writer, and a commit takes up to three fsyncs. So the jobs that
// arrive during a commit share the next one; otherwise more shards would make each of them slower.
class StoreWriter {
 public:
  using OnDone = std::function<void(shard::StoreJobDone)>;

  // Requires: the arguments outlive it, and the thread has finished all work before its destruction.
  StoreWriter(persist::Store& store, DiskThread& thread, DiskMonitor& monitor)
      : store_(store), thread_(thread), monitor_(monitor) {}

  // Queues a job for the next commit. Callable from any thread. `on_done` runs on the disk thread. Requires: no other
  // job of that shard is open.
  void post(shard::StoreJob job, OnDone on_done);

 private:
  struct Waiting {
    shard::StoreJob job;
    OnDone on_done;
  };

  void commit_waiting();
  // Commits the jobs in one transaction.
  persist::IoResult commit(std::span<const Waiting> jobs);

  persist::Store& store_;
  DiskThread& thread_;
  DiskMonitor& monitor_;
  std::mutex mutex_;
  // The jobs for the next commit. While there are any, a call of commit_waiting() is posted.
  std::vector<Waiting> waiting_;
};

}  // namespace warren::server
