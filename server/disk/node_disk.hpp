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

// The node's open data directory. Each kind of disk work, and each shard's fsyncs, get their own thread, so that none
// waits for another.
class NodeDisk {
 public:
  // Throws std::runtime_error with a message for the operator if the directory cannot be used.
  explicit NodeDisk(const Settings& settings);
  ~NodeDisk();

  shard::StorageSettings storage_settings(ShardIndex shards) const;
  // Recovers the node's state from the store and the WALs. Throws std::runtime_error with a message for the operator on
  // failure.
  shard::RecoveredNode recover(ShardIndex shards);
  // Opens the WAL of a shard at the end of its recovered part. Callable from any thread. Throws std::runtime_error with
  // a message for the operator on failure.
  persist::WalWriter open_wal(ShardIndex shard, persist::WalTail tail);

  // Free space inside the store, which it uses before its file grows. Callable from any thread.
  std::uint64_t reusable_bytes() const { return store_->reusable_bytes(); }

  persist::Directory& wal_directory() { return *wal_directory_; }
  persist::FileStore& store() { return *store_; }
  // Returns the shard's fsync thread, starting it on first use. Requires: called on that shard's thread, after
  // recover().
  DiskThread& syncer(ShardIndex shard);
  DiskMonitor& monitor() { return monitor_; }
  StoreWriter& store_writer() { return *store_writer_; }
  DiskThread& writer() { return *writer_; }
  DiskThread& reader() { return *reader_; }
  // The thread that creates and removes the files of all WALs.
  DiskThread& wal_file_thread() { return *wal_file_thread_; }
  // Returns the thread that writes the identity file, starting it on first use. Must run on the first shard's thread.
  DiskThread& identity_thread();
  // Whether the data directory was restored from a backup, and finish_restore() has not been called since.
  bool is_restored() const;
  // Records that the node has rejoined its cluster, so that later starts may trust a restored directory's Raft state.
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
  std::unique_ptr<StoreWriter> store_writer_;         // declared before writer_, so that it outlives that thread
  std::vector<std::unique_ptr<DiskThread>> syncers_;  // the fsync thread of each shard
  std::unique_ptr<DiskThread> writer_;
  std::unique_ptr<DiskThread> reader_;
  std::unique_ptr<DiskThread> wal_file_thread_;
  std::unique_ptr<DiskThread> identity_thread_;
};

}  // namespace warren::server
