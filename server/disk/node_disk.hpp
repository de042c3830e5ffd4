// The data directory of a running node: its lock, WALs and store, and the threads that wait for them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "persist/disk/disk_directory.hpp"
#include "persist/store/file_store.hpp"
#include "persist/wal/writer.hpp"
#include "server/disk/disk_thread.hpp"
#include "server/disk/store_writer.hpp"
#include "server/settings/settings.hpp"
#include "shard/storage/recovery.hpp"

namespace warren::server {

// Each kind of disk work has its own thread, and so have the syncs of each shard, because none may wait for another.
class NodeDisk {
 public:
  // Throws std::runtime_error with a message for the operator if the directory cannot be used.
  explicit NodeDisk(const Settings& settings);
  ~NodeDisk();

  shard::StorageSettings storage_settings(ShardIndex shards) const;
  // Reads store and WALs. Throws as above.
  shard::RecoveredNode recover(ShardIndex shards);
  // Opens the WAL of a shard at the end of its recovered part. Callable from any thread. Throws as above.
  persist::WalWriter open_wal(ShardIndex shard, persist::WalTail tail);

  // Free space inside the store, which it uses before its file grows. Callable from any thread.
  std::uint64_t reusable_bytes() const { return store_->reusable_bytes(); }

  persist::Directory& wal_directory() { return *wal_directory_; }
  persist::FileStore& store() { return *store_; }
  // Starts the thread at the first call. Requires: on the thread of that shard, after recover().
  DiskThread& syncer(ShardIndex shard);
  DiskMonitor& monitor() { return monitor_; }
  StoreWriter& store_writer() { return *store_writer_; }
  DiskThread& writer() { return *writer_; }
  DiskThread& reader() { return *reader_; }
  // Creates and removes the files of all WALs.
  DiskThread& wal_file_thread() { return *wal_file_thread_; }
  // Writes the identity file. Starts the thread at the first call. Requires: on the thread of the first shard.
  DiskThread& identity_thread();
  // Whether the data directory was restored from a backup, and finish_restore() has not been called since.
  bool is_restored() const;
  // The node has rejoined its cluster, so later starts may trust the Raft state of a restored directory.
  void finish_restore();
  // Messages about the opening of the store, for the log.
  const std::vector<std::string>& open_messages() const { return store_->messages(); }

 private:
  const Settings& settings_;
  std::unique_ptr<persist::DirectoryLock> lock_;
  std::unique_ptr<persist::DiskDirectory> wal_directory_;
  std::unique_ptr<persist::DiskDirectory> store_directory_;
  std::unique_ptr<persist::FileStore> store_;
  DiskMonitor monitor_;
  std::unique_ptr<StoreWriter> store_writer_;         // outlives its thread
  std::vector<std::unique_ptr<DiskThread>> syncers_;  // by shard
  std::unique_ptr<DiskThread> writer_;
  std::unique_ptr<DiskThread> reader_;
  std::unique_ptr<DiskThread> wal_file_thread_;
  std::unique_ptr<DiskThread> identity_thread_;
};

}  // namespace warren::server
