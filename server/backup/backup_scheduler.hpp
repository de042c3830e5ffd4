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
  // Backs up the cluster into a new directory. Returns an error message, or an empty string on success.
  using Write = std::function<std::string(const std::string& directory)>;

  // Starts the thread. `cluster`: the cluster's random id. Requires: backup.directory is set.
  BackupScheduler(BackupSettings settings, std::uint64_t cluster, Write write);
  // Waits for a backup in progress, which the caller should cancel first.
  ~BackupScheduler();

  // Callable from any thread.
  manage::BackupStatus status() const;

 private:
  void run();
  // Lists backup.directory, and updates the status.
  BackupSchedule read_schedule();
  // Writes the backup with this name. Returns whether it succeeded.
  bool back_up(const std::string& name);
  void remove(const std::string& name) const;
  // Sleeps for `time_ms`. Returns false if the scheduler has been stopped.
  bool pause_ms(std::int64_t time_ms);

  const BackupSettings settings_;
  const std::uint64_t cluster_;
  const Write write_;
  const WallSeconds started_s_;
  mutable std::mutex mutex_;  // guards the next two members
  manage::BackupStatus status_;
  bool is_stopped_ = false;
  std::condition_variable stopped_;
  std::thread thread_;  // declared last, because the thread uses the other members
};

}  // namespace warren::server
