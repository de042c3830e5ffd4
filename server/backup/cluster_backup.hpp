// Writes a backup of the cluster: a store with the definitions, the registry and the messages of each durable queue.
//
// All nodes mark, then this node takes the definitions, and then the owners cut. So one instant lies between the mark
// and the cut of every queue, and the backup contains everything that the cluster held at that instant (decision 49).
#pragma once

#include <cstdint>
#include <string>

#include "persist/disk/backup.hpp"
#include "server/backup/cluster_access.hpp"

namespace warren::server {

struct ClusterBackupSummary {
  std::string totals;  // summary sentences, including the queues that were left out
  std::string table;   // a text table for operators, with one row per queue
};

// Adds the store to the backup; blocks until done. Retries for a few seconds while queues move or elect a leader. Fails
// with the names of missing queues and the reasons, or with `skips_unavailable` continues without their messages.
Result<ClusterBackupSummary, persist::IoError> write_cluster_backup(const BackupNode& node,
                                                                    const ClusterAccess& cluster,
                                                                    persist::BackupWriter& backup,
                                                                    bool skips_unavailable);

}  // namespace warren::server
