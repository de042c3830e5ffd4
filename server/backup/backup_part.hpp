// This node's part in one attempt to back up the cluster: the steps of shard/backup/messages.hpp.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "server/backup/backup_node.hpp"
#include "shard/backup/queue_export.hpp"
#include "shard/backup/survey.hpp"

namespace warren::server {

// This node's part in one cluster backup. All functions block. Destroying the object lets the store commit and reuse
// space again. Requires: the node outlives it.
class BackupPart {
 public:
  explicit BackupPart(BackupNode& node) : node_(node) {}

  // Runs one step. A step that is out of order returns an error. Requires: the step is not BackupStep::end.
  shard::BackupResponse run(const shard::BackupRequest& request);
  // How long to wait for the next step before the backup counts as abandoned. Short while the store is paused.
  std::chrono::seconds patience() const;

 private:
  // The states of all shards, each captured at a different instant.
  struct ShardStates {
    shard::Survey survey;
    persist::FileEnds wal_files;
    std::vector<std::uint64_t> wal_ends;  // the LSN at which each shard's WAL ends
  };

  // Collects the state of every shard. The error is a clause for the operator.
  Result<ShardStates, std::string> ask_shards() const;
  shard::BackupResponse mark();
  shard::BackupResponse cut(std::span<const shard::WantedQueue> wanted);
  shard::BackupResponse read();

  BackupNode& node_;
  std::unique_ptr<StoreHold> hold_;
  std::optional<ShardStates> at_mark_;        // the shards' states at BackupStep::mark; kept until BackupStep::cut
  std::optional<shard::QueueExport> export_;  // the queues' records to send; set from BackupStep::cut onward
};

}  // namespace warren::server
