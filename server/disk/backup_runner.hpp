// Backs up the data directory of a running node (decision 49).
//
// The backup is what recovery would find after a crash at one instant. While the store commits nothing, all shards
// pause together for that instant and name the ends of their WALs. The WALs up to there and the store's index are
// copied. Then the store continues, and its pinned bodies are copied.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "manage/core/node_command.hpp"
#include "persist/disk/backup.hpp"
#include "persist/store/file_store.hpp"
#include "server/disk/disk_thread.hpp"

namespace warren::server {

class ShardThread;

// Requires: the store, its writer and the shards outlive this.
class BackupRunner {
 public:
  using Shards = std::vector<std::unique_ptr<ShardThread>>;

  BackupRunner(std::string data_dir, persist::FileStore& store, DiskThread& writer)
      : data_dir_(std::move(data_dir)), store_(store), writer_(writer) {}
  // Cancels a running backup.
  ~BackupRunner();

  // Calls `answer` once, on any thread. Only one backup runs at a time. Requires: always called on the same thread.
  void start(std::string folder, const Shards& shards, std::function<void(manage::NodeReply)> answer);

 private:
  Result<std::uint64_t, persist::IoError> write(const std::string& folder, const Shards& shards);
  // Runs on the store's writer.
  persist::IoResult copy_logs(persist::BackupWriter& backup, const Shards& shards);
  persist::IoResult copy_if_present(persist::BackupWriter& backup, const std::string& name) const;

  const std::string data_dir_;
  persist::FileStore& store_;
  DiskThread& writer_;
  std::atomic<bool> is_running_ = false;
  std::atomic<bool> is_cancelled_ = false;
  std::thread thread_;
};

}  // namespace warren::server
