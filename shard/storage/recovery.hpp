// Recovers a node's state from its disk when the node starts (docs/internals/recovery.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/queue/storage/types.hpp"
#include "cluster/controller/raft_state.hpp"
#include "persist/file.hpp"
#include "persist/store.hpp"
#include "persist/wal/wal.hpp"
#include "shard/divergent/divergent_queue.hpp"
#include "shard/storage/shared_bodies.hpp"
#include "shard/storage/store_jobs.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// The recovered state with which one shard starts.
struct RecoveredShard {
  std::vector<broker::RecoveredQueue> queues;  // ascending by id
  std::vector<DivergentQueue> divergent;
  RecoveredWal wal;
  RecoveredBodies bodies;
  persist::WalTail tail;  // where the WAL writer continues
};

struct RecoveredNode {
  std::shared_ptr<const broker::CatalogImage> catalog_image;
  cluster::RaftStateRecords raft_state;
  std::vector<RecoveredShard> shards;
  std::vector<std::string> log;  // log lines for the operator, mainly about damage
};

// The facts about the node that come from outside its store and WALs.
struct RecoveryIdentity {
  NodeId self = {};              // this node's id; unset if none is assigned yet
  std::uint64_t generation = 0;  // the Raft generation in which the node joined or founded its cluster
  bool is_restored = false;      // the data directory was restored from a backup
  bool has_had_peers = false;    // the node has been in a cluster, even if a damaged catalog does not show it
};

// Reads the store and the WALs, and returns what each shard starts with. Can be interrupted at any point and repeated.
// - If the number of shards has changed, or a WAL of a former shard is left, the contents of all WALs are moved to the
//   store first, and the WALs are dropped.
// - The messages of deleted queues are erased, unless the catalog has removed this node: a forced recovery may undo
//   that.
// - After damage, all local replicas of replicated queues are marked as damaged in the store, as it is unknown whose
//   records are missing.
// - If definitions or Raft state may be missing, a node of a cluster discards its Raft log, and so gets the definitions
//   from the leader.
//
// Requires: no shard runs.
// Errors: the disk cannot be read, or has an intact record that this version cannot decode. Damage is not an error.
Result<RecoveredNode, persist::IoError> recover(persist::Directory& directory, persist::Store& store, ShardIndex shards,
                                                const StorageSettings& settings, const Now& now,
                                                const RecoveryIdentity& identity = {});

// The definitions and queues found in a data directory, which may belong to any node.
struct DiskContents {
  std::unique_ptr<broker::Catalog> catalog;  // includes the stored Raft log entries that were not applied yet
  std::map<QueueId, broker::RecoveredQueue> queues;
  std::vector<std::string> damage;  // descriptions of the damage found, for the operator
};

// Reads the store and the WALs like recover(), with the same errors, but commits nothing to the store.
Result<DiskContents, persist::IoError> read_disk(persist::Directory& directory, persist::Store& store);

}  // namespace warren::shard
