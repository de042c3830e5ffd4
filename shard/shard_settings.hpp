// Settings and recovered state with which a shard starts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/random_key.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/definitions/commands.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/session/context.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/controller/raft_state.hpp"
#include "registry/settings.hpp"
#include "shard/divergent/divergent_queue.hpp"
#include "shard/storage/shared_bodies.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// The shard that runs the controller.
inline constexpr ShardIndex kControllerShard = 0;

struct ShardSettings {
  static constexpr std::uint64_t kUnlimitedBytes = std::uint64_t{1} << 60;

  cluster::NodeIdentity identity;
  cluster::ControllerSettings controller;
  registry::Settings registry;
  ShardIndex shard = 0;
  ShardIndex shards = 1;            // number of shards on this node
  bool has_shard_affinity = false;  // sessions move to their queue's shard; the driver must handle MoveSession
  std::uint64_t seed = 0;           // for random choices that need not be secret
  RandomKey secrets_key = {};       // for generated names and reply addresses; must differ between shards and starts
  broker::session::SessionSettings session;
  std::uint64_t memory_high_watermark_bytes = 0;  // zero: publishing is always blocked
  std::uint64_t disk_free_limit_bytes = 0;
  std::uint64_t hot_bytes = 32 << 20;  // limit for ready messages in memory; divide_memory() may apply a lower one
  std::uint64_t incomplete_bytes = kUnlimitedBytes;  // limit for partly received messages; see IncompleteMessages
  std::uint64_t history_bytes = kUnlimitedBytes;     // limit for the whole node's ExchangeHistory
  std::int64_t bulk_window_bytes = limits::kBulkWindowBytes;  // see BulkWindow
  std::size_t peer_batch_bytes = limits::kPeerBatchBytes;     // see ShardSender
  // Work budget per step; a smaller one makes clients alternate more often.
  std::int64_t step_units = WorkBudget::kStepUnits;
  // The initial catalog, the same on every shard: the stored image or, if there is none, the result of these commands.
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  std::vector<broker::Command> initial_commands;
  StorageSettings storage;
  std::set<QueueId> suspended_queues;          // queues that an operator has suspended; see QueuePhase
  bool keeps_history = true;                   // keep past counter values, from which rates are computed
  std::vector<broker::RecoveredQueue> queues;  // recovered contents of this shard's queues
  std::vector<DivergentQueue> divergent;       // this shard's queues that may contain divergent messages
  RecoveredWal wal;
  cluster::RaftStateRecords raft_state;  // for the controller shard
  RecoveredBodies bodies;

  // Derives the shard's memory limits from the high watermark, minus `other_bytes` that the process uses for things
  // other than messages. The limits make the shard page out messages and slow down publishers before the memory alarm
  // has to block them (decision 57).
  void divide_memory(std::uint64_t other_bytes) {
    constexpr std::uint64_t kPartBytesMin = 1 << 20;
    const std::uint64_t watermark = memory_high_watermark_bytes;
    const std::uint64_t share = (watermark - std::min(watermark, other_bytes)) / shards;
    storage.ready_bytes = std::min(hot_bytes, std::max(share / 8, kPartBytesMin));
    storage.unacked_bytes = std::max(share / 4, kPartBytesMin);
    storage.unsynced_bytes_max = std::min(StorageSettings().unsynced_bytes_max, std::max(share / 8, kPartBytesMin));
    storage.catch_up_bytes = std::min(StorageSettings().catch_up_bytes, std::max(share / 8, kPartBytesMin));
    storage.deferred_bytes = std::min(StorageSettings().deferred_bytes, std::max(share / 16, kPartBytesMin));
    // With a watermark of zero, an operator blocks publishers on a node that does not lack memory.
    incomplete_bytes = watermark == 0 ? kUnlimitedBytes : std::max(share / 4, 4 * kPartBytesMin);
    // Dropped history does not come back, so its limit does not follow the other uses of memory.
    if (watermark != 0) history_bytes = watermark / 16;
    // The limit for channels is also independent of other memory use, so that a backlog cannot lock out the consumers
    // that would drain it.
    if (watermark != 0) session.vhost_channel_bytes_max = std::max(watermark / 4 / shards, 16 * kPartBytesMin);
  }
};

}  // namespace warren::shard
