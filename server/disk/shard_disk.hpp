// Disk I/O of one shard: appends to its WAL, fsyncs it, and passes store jobs and chunk reads to the disk threads.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/ring.hpp"
#include "persist/wal/group_commit.hpp"
#include "persist/wal/writer.hpp"
#include "server/disk/bystanders.hpp"
#include "server/disk/disk_calls.hpp"
#include "server/disk/node_disk.hpp"
#include "shard/shard_io.hpp"

namespace warren::server {

// Performs one shard's disk I/O, and lives on the shard's thread. `on_input` passes inputs to the shard, also while the
// shard's effects are being applied. Requires: disk, context and calls outlive it, and the disk threads have finished
// all its work before its destruction.
class ShardDisk {
 public:
  ShardDisk(NodeDisk& disk, ShardIndex shard, persist::WalWriter wal, boost::asio::io_context& context,
            DiskCalls& calls, std::function<void(shard::ShardInput)> on_input);

  // Appends to the WAL without an fsync. Unless `needs_sync` is set, the write is fsynced with a later one, or by
  // another thread after 20 ms. `awaited_items`: how many items in the write, such as messages, clients probably wait
  // for.
  void append(SplicedBytes write, bool needs_sync, std::uint64_t awaited_items);
  // Applies the shard's disk effects other than WAL writes. Requires: the WAL writes of the same step were appended.
  void apply_effects(shard::ShardEffects& effects);
  // Returns whether writes wait for sync_now().
  bool has_unsynced() const { return is_sync_due_ && !is_pausing_ && wal_.has_unsynced() && !wal_.sync_running(); }
  // Whether the next fsync is expected to be short, so that it is worth waiting for more clients' writes.
  bool short_sync() const;
  // Sets whether the node is in a cluster. A single node runs short fsyncs on this thread unless that would delay other
  // clients, which saves waking another thread. In a cluster this thread only writes, because peers and the clients of
  // their queues must not wait for this disk (decision 12).
  void set_clustered(bool on) {
    is_clustered_ = on;
    wal_.delegate_files(on);
  }
  // Starts one fsync of all earlier writes, unless one is running or persist::GroupCommit wants to wait for more. Later
  // writes wait for the next call.
  void sync_now();
  Bystanders& bystanders() { return bystanders_; }
  const persist::WalWriter& wal() const { return wal_; }
  // Whether all writes are durable, and no job or read is running.
  bool idle() const { return !wal_.has_unsynced() && !wal_.sync_running() && running_jobs_ == 0; }

 private:
  struct PendingWrite {
    shard::WriteNumber write = 0;
    std::uint64_t end_lsn = 0;  // LSN after the write
  };

  bool syncs_inline() const;
  // Returns whether the due fsync must wait for more writes. It then starts when they arrive or the pause ends.
  bool pause_for_group();
  persist::SyncTask begin_sync();
  // Runs the fsync. Callable from any thread.
  persist::IoResult run_sync(const persist::SyncTask& task, std::uint64_t bytes);
  void sync_on_thread();
  void sync_later();
  // Handles the result of an fsync, and tells the shard which writes are now durable.
  void finish_sync(persist::SyncTask task, persist::IoResult outcome, std::uint64_t bytes,
                   std::chrono::microseconds took);
  void preallocate_segment();
  void remove_obsolete_files();
  void on_wal_error();
  void retry_later();
  void run(shard::StoreJob job);
  void read(const broker::ChunkRequest& load);

  NodeDisk& disk_;
  ShardIndex shard_;
  persist::WalWriter wal_;
  boost::asio::io_context& context_;
  DiskCalls& calls_;
  std::function<void(shard::ShardInput)> on_input_;
  boost::asio::steady_timer retry_timer_;
  boost::asio::steady_timer sync_timer_;
  boost::asio::steady_timer pause_timer_;
  persist::GroupCommit group_commit_;
  Bystanders bystanders_;
  Ring<PendingWrite> pending_writes_;
  shard::WriteNumber last_write_ = 0;
  std::uint64_t unsynced_bytes_ = 0;        // bytes written since the last fsync began
  std::size_t unsynced_writes_ = 0;         // writes since the last fsync began
  std::uint64_t bytes_per_sync_ = 0;        // a moving average of the bytes per fsync
  std::size_t single_write_syncs_ = 0;      // consecutive short fsyncs that covered one write each
  std::size_t running_jobs_ = 0;            // running jobs and reads
  std::chrono::microseconds sync_time_{0};  // the duration of the last fsync
  bool is_clustered_ = false;
  bool is_sync_due_ = false;
  bool is_sync_awaited_ = false;   // somebody waits for the fsync; it is not due merely because writes are old or many
  bool is_store_writing_ = false;  // the store is writing this shard's messages, which can delay even a small fsync
  bool is_sync_planned_ = false;   // sync_timer_ runs
  bool is_pausing_ = false;        // pause_timer_ runs, and the due fsync waits for it
  bool failing_ = false;           // the WAL has had an error since the last successful fsync
  bool is_retry_planned_ = false;  // retry_timer_ runs
};

}  // namespace warren::server
