// Makes the scheduled backups of a node, on a thread of its own.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "manage/protocol/status.hpp"
#include "server/backup/backup_schedule.hpp"

namespace warren::server {

class BackupScheduler {
 public:
  // Backs the cluster up into a new directory. Returns an error text; empty: the backup is complete.
  using Write = std::function<std::string(const std::string& directory)>;

  // `cluster`: its random number. Starts the thread. Requires: the settings have a directory.
  BackupScheduler(BackupSettings settings, std::uint64_t cluster, Write write);
  // Waits for a backup in progress, which the caller should cancel first.
  ~BackupScheduler();

  // Callable from any thread.
  manage::BackupStatus status() const;

 private:
  void run();
  // Reads the directory, and updates the status.
  BackupSchedule read_schedule();
  // Returns whether it has succeeded.
  bool back_up(const std::string& name);
  void remove(const std::string& name) const;
  // Returns false if the scheduler must end.
  bool pause_ms(std::int64_t time_ms);

  const BackupSettings settings_;
  const std::uint64_t cluster_;
  const Write write_;
  const WallSeconds started_s_;
  mutable std::mutex mutex_;  // for the next two
  manage::BackupStatus status_;
  bool is_stopped_ = false;
  std::condition_variable stopped_;
  std::thread thread_;  // last, because it uses the other members
};

}  // namespace warren::server
