// The part of this node in one attempt to back up the cluster: the steps of shard/backup/messages.hpp.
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

// Its functions block. Its destruction lets the store continue and reuse space. Requires: the node outlives it.
class BackupPart {
 public:
  explicit BackupPart(BackupNode& node) : node_(node) {}

  // A step that is out of order returns an error. Requires: not BackupStep::end.
  shard::BackupResponse run(const shard::BackupRequest& request);
  // The time after a step at which the backup counts as abandoned. It is short while the store is paused.
  std::chrono::seconds patience() const;

 private:
  // All shards, each at an instant of its own.
  struct ShardStates {
    shard::Survey survey;
    persist::FileEnds wal_files;
    std::vector<std::uint64_t> wal_ends;  // LSNs, by shard
  };

  // The error is a clause.
  Result<ShardStates, std::string> ask_shards() const;
  shard::BackupResponse mark();
  shard::BackupResponse cut(std::span<const shard::WantedQueue> wanted);
  shard::BackupResponse read();

  BackupNode& node_;
  std::unique_ptr<StoreHold> hold_;
  std::optional<ShardStates> at_mark_;        // until the cut
  std::optional<shard::QueueExport> export_;  // from the cut on
};

}  // namespace warren::server
