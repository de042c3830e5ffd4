// Settings and recovered state with which a shard starts.
#pragma once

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
#include "broker/session/session_settings.hpp"
#include "cluster/controller/identity.hpp"
#include "cluster/controller/raft_state.hpp"
#include "registry/settings.hpp"
#include "shard/divergent/divergent_queue.hpp"
#include "shard/flow/thresholds.hpp"
#include "shard/storage/shared_bodies.hpp"
#include "shard/storage/storage_settings.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// The shard that runs the controller.
inline constexpr ShardIndex kControllerShard = 0;

struct ShardSettings {
  cluster::NodeIdentity identity;
  cluster::ControllerSettings controller;
  registry::Settings registry;
  ShardIndex shard = 0;
  ShardIndex shards = 1;            // number of shards on this node
  bool has_shard_affinity = false;  // sessions move to their queue's shard; the driver must handle MoveSession
  std::uint64_t seed = 0;           // seeds the random choices that need not be secret
  // The key for generating names and reply addresses; must differ between shards and starts.
  RandomKey secrets_key = {};
  broker::session::SessionSettings session;
  std::uint64_t memory_high_watermark_bytes = 0;  // the memory alarm threshold; if zero, publishing is always blocked
  std::uint64_t disk_free_limit_bytes = 0;
  Thresholds ceilings;    // the upper limits from which follow_memory() derives `thresholds`
  Thresholds thresholds;  // the thresholds in effect; the shard's components refer to this member
  std::int64_t bulk_window_bytes = limits::kBulkWindowBytes;  // the base size of each BulkWindow
  std::size_t peer_batch_bytes = limits::kPeerBatchBytes;     // the approximate size limit of a batch for another node
  // Work budget per step; a smaller one makes clients alternate more often.
  std::int64_t step_units = WorkBudget::kStepUnits;
  std::size_t strangers_max = 16'384;  // limit on unauthenticated connections; at least 1
  // The initial catalog, the same on every shard. If null, `initial_commands` build the catalog.
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  std::vector<broker::Command> initial_commands;
  StorageSettings storage;
  std::string data_directory = ".";            // used only to build the paths of ShardEffects::saved_file
  std::set<QueueId> suspended_queues;          // queues that an operator has suspended; see QueuePhase
  bool keeps_history = true;                   // keep past counter values, from which rates are computed
  std::vector<broker::RecoveredQueue> queues;  // recovered contents of this shard's queues
  std::vector<DivergentQueue> divergent;       // this shard's queues that may contain divergent messages
  RecoveredWal wal;
  cluster::RaftStateRecords raft_state;  // the recovered Raft state; used only by the controller shard
  RecoveredBodies bodies;

  // Adjusts the thresholds to the memory watermark and the memory in use. `other_bytes`: memory used for anything but
  // messages. `free_bytes`: unused memory below the watermark.
  void follow_memory(std::uint64_t other_bytes, std::uint64_t free_bytes) {
    thresholds = divide_memory(ceilings, {memory_high_watermark_bytes, other_bytes, free_bytes, shards});
    session.vhost_channel_bytes_max = thresholds.vhost_channel_bytes;
    session.provisional_bytes_max = thresholds.provisional_bytes;
  }
};

}  // namespace warren::shard
