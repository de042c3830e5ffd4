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
  ShardIndex shards = 1;            // of this node
  bool has_shard_affinity = false;  // sessions move to their queues; the driver must carry out MoveSession
  std::uint64_t seed = 0;           // for choices that need no secrecy
  RandomKey secrets_key = {};       // for generated names and reply addresses; must differ between shards and starts
  broker::session::SessionSettings session;
  std::uint64_t memory_high_watermark_bytes = 0;  // zero: publishing is always blocked
  std::uint64_t disk_free_limit_bytes = 0;
  std::uint64_t hot_bytes = 32 << 20;                // of ready messages in memory, while the node has enough of it
  std::uint64_t incomplete_bytes = kUnlimitedBytes;  // of messages that clients have begun; see IncompleteMessages
  std::uint64_t history_bytes = kUnlimitedBytes;     // of the whole node; see ExchangeHistory
  std::int64_t bulk_window_bytes = limits::kBulkWindowBytes;  // see BulkWindow
  std::size_t peer_batch_bytes = limits::kPeerBatchBytes;     // see ShardSender
  std::int64_t step_units = WorkBudget::kStepUnits;           // work per step; less makes clients take turns more often
  // The initial catalog, the same on every shard: the stored image or, if there is none, the result of these commands.
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  std::vector<broker::Command> initial_commands;
  StorageSettings storage;
  std::set<QueueId> suspended_queues;          // see QueuePhase
  bool keeps_history = true;                   // of counters, for rates
  std::vector<broker::RecoveredQueue> queues;  // of this shard
  std::vector<DivergentQueue> divergent;       // of this shard
  RecoveredWal wal;
  cluster::RaftStateRecords raft_state;  // for the controller shard
  RecoveredBodies bodies;

  // Divides the memory below the watermark that the process does not use for other things than messages, so that
  // messages are paged out and publishers slowed down before the memory alarm must block them (decision 57).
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
    // Nor does a backlog take memory from the consumers that are needed to remove it.
    if (watermark != 0) session.vhost_channel_bytes_max = std::max(watermark / 4 / shards, 16 * kPartBytesMin);
  }
};

}  // namespace warren::shard
