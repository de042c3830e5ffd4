// Settings and recovered state with which a shard starts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/commands.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/session/context.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/controller/raft_state.hpp"
#include "shard/storage/shared_bodies.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// The shard that runs the controller.
inline constexpr ShardIndex kControllerShard = 0;

struct ShardSettings {
  cluster::NodeIdentity identity;
  cluster::ControllerSettings controller;
  ShardIndex shard = 0;
  ShardIndex shards = 1;            // of this node
  bool has_shard_affinity = false;  // sessions move to their queues; the driver must carry out MoveSession
  std::uint64_t seed = 0;
  broker::session::SessionSettings session;
  std::uint64_t memory_high_watermark_bytes = 0;  // zero: publishing is always blocked
  std::uint64_t disk_free_limit_bytes = 0;
  // Publishes to a node that has been unreachable for this time are rejected.
  Instant stalled_after_ms = 10'000;
  std::int64_t step_units = WorkBudget::kStepUnits;  // work per step; less makes clients take turns more often
  // The initial catalog, the same on every shard: the stored image or, if there is none, the result of these commands.
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  std::vector<broker::Command> initial_commands;
  StorageSettings storage;
  bool keeps_history = true;                   // of counters, for rates
  std::vector<broker::RecoveredQueue> queues;  // of this shard
  RecoveredWal wal;
  cluster::RaftStateRecords raft_state;  // for the controller shard
  RecoveredBodies bodies;

  // Unacked messages are paged out long before publishers must be blocked.
  void change_limits(std::uint64_t memory_high_watermark, std::uint64_t disk_free_limit) {
    memory_high_watermark_bytes = memory_high_watermark;
    disk_free_limit_bytes = disk_free_limit;
    storage.unacked_bytes = std::max<std::size_t>(memory_high_watermark / 4 / shards, 1 << 20);
  }
};

}  // namespace warren::shard
