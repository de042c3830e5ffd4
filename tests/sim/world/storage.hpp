// Storage of a simulated node: WAL writers with their fsyncs, store jobs and recovery.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ring.hpp"
#include "base/rng.hpp"
#include "cluster/controller/status/disk_status.hpp"
#include "persist/wal/writer.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/shard_io.hpp"
#include "shard/storage/recovery.hpp"
#include "tests/sim/sim_context.hpp"
#include "tests/sim/world/disk/disk.hpp"
#include "tests/sim/world/event_queue.hpp"

namespace warren::sim {

struct StoragePlan {
  bool enabled = false;
  shard::StorageSettings node;
  shard::Thresholds ceilings;
  std::uint64_t segment_bytes = 8192;
  DiskSettings disk;
  // How much longer a store job takes than a WAL fsync. Confirms then overtake the messages that bypass the WAL.
  Micros job_delay = 0;
  std::uint64_t interrupt_each = 0;  // one recovery in N is interrupted; 0: none
};

// Drives storage as the server does, with a simulated delay for each operation.
class Storage {
 public:
  // Requires: `sim` and `events` outlive it.
  Storage(SimContext& sim, EventQueue& events, std::uint64_t seed, const StoragePlan& plan, ShardIndex shards);

  // Runs recovery; simulated crashes may interrupt and repeat it. Returns nothing if the disk fails: try again later.
  std::optional<shard::RecoveredNode> start(const Now& now, const shard::RecoveryIdentity& identity = {});
  // Sets the number of shards for the next start. Requires: the node is down.
  void set_shards(ShardIndex shards) {
    shards_.clear();
    shards_.resize(shards);
  }
  // The node has crashed. Operations in progress may or may not have reached the disk.
  void crash(CrashKind kind);

  // Applies the storage part of a step's effects. Appends results that the shard must process at once to `inputs`.
  using Inputs = Ring<shard::ShardInput>;
  void apply_effects(std::uint32_t shard, shard::ShardEffects& effects, Inputs& inputs);
  // Handles a storage event.
  void on_event(EventKind kind, std::uint32_t shard, Inputs& inputs);

  // Pauses store commits for a backup, as the server's StoreHold does. A crash ends the pause.
  void pause_store(bool is_paused) { is_store_paused_ = is_paused; }
  // The next three are for backups. Requires: the node is running.
  persist::Directory& wal_directory() { return *directory_; }
  persist::Store& store() { return *store_; }
  const persist::WalWriter& wal(std::uint32_t shard) const { return *shards_[shard].writer; }

  Disk& disk() { return disk_; }
  const Disk& disk() const { return disk_; }
  std::uint64_t live_segments(std::uint32_t shard) const { return shards_[shard].writer->live_files().size(); }
  std::uint64_t segments_kept() const { return plan_.node.segments_kept; }
  // Whether a store job of the shard is in progress.
  bool has_job(std::uint32_t shard) const { return shards_[shard].job.has_value(); }
  // Whether the next recovery will discard the Raft log. Requires: no process runs.
  bool may_lack_definitions(const Now& now) const;
  // Whether a disk operation has failed since the last start.
  bool failed() const { return failed_; }
  // As the server's DiskMonitor reports it.
  cluster::DiskStatus status() const { return meter_.status(sim_.now); }
  // The simulation has damaged the data, so recoveries may report that.
  void expect_damage() { has_damage_ = true; }
  bool has_damage() const { return has_damage_; }

 private:
  struct ShardStorage {
    std::optional<persist::WalWriter> writer;
    shard::WriteNumber writes = 0;
    Ring<std::pair<shard::WriteNumber, std::uint64_t>> pending_writes;  // not durable yet; with the LSN after each
    std::optional<persist::SyncTask> sync;
    std::optional<persist::IoResult> synced;  // result of `sync`, if it has run already
    std::optional<shard::StoreJob> job;
    std::optional<persist::IoResult> job_done;  // result of `job`, if it has run already
    Ring<broker::ChunkRequest> loads;
    std::optional<persist::Preallocation> preallocation;
    bool wal_healthy = true;
    bool is_retry_planned = false;
  };

  std::optional<shard::RecoveredNode> read(const Now& now);
  bool open(shard::RecoveredNode& recovered);
  std::string dry_run_recovery(const Now& now) const;
  void plan(EventKind kind, std::uint32_t shard, Micros more = 0);
  void plan_sync(EventKind kind, std::uint32_t shard);
  void append(std::uint32_t number, SplicedBytes chunk, Inputs& inputs);
  void update_writer(std::uint32_t number, Inputs& inputs);
  void end_sync(std::uint32_t number, Inputs& inputs);
  void retry(std::uint32_t number);
  void end_job(std::uint32_t number, Inputs& inputs);
  void end_load(std::uint32_t number, Inputs& inputs);

  SimContext& sim_;
  EventQueue& events_;
  Rng rng_;
  StoragePlan plan_;
  shard::RecoveryIdentity identity_;  // at the last start
  Disk disk_;
  std::unique_ptr<persist::Directory> directory_;
  std::unique_ptr<persist::Store> store_;
  std::vector<ShardStorage> shards_;
  cluster::DiskMeter meter_;
  bool failed_ = false;
  bool has_damage_ = false;
  bool is_store_paused_ = false;
};

// Returns the recovered state as text, to compare two recoveries.
std::string describe(const shard::RecoveredNode& recovered);

}  // namespace warren::sim
