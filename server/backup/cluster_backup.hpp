// Writes a backup of the cluster: a store with the definitions, the registry and one copy of each durable queue.
//
// All nodes mark, then this node takes the definitions, and then the owners cut. So one instant lies between the mark
// and the cut of every queue, and the backup has all that the cluster had at that instant (decision 49).
#pragma once

#include <cstdint>
#include <string>

#include "persist/disk/backup.hpp"
#include "server/backup/cluster_access.hpp"

namespace warren::server {

struct ClusterBackupSummary {
  std::string totals;  // sentences, and the queues that are left out
  std::string table;   // see shard::queue_table()
};

// Adds the store to the backup, and blocks meanwhile. It tries again for some seconds while queues move or elect. The
// error names the queues that are missing, with the reasons. With `skips_unavailable`, it then continues without their
// messages.
Result<ClusterBackupSummary, persist::IoError> write_cluster_backup(const BackupNode& node,
                                                                    const ClusterAccess& cluster,
                                                                    persist::BackupWriter& backup,
                                                                    bool skips_unavailable);

}  // namespace warren::server
