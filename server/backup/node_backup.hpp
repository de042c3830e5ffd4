// Copies the data directory of a running node (decision 49).
//
// The backup is what recovery would find after a crash at one instant. While the store commits nothing, all shards
// pause together for that instant and name the ends of their WALs. The WALs up to there and the store's index are
// copied. Then the store continues, and its pinned bodies are copied.
#pragma once

#include <string>

#include "persist/disk/backup.hpp"
#include "server/backup/backup_node.hpp"

namespace warren::server {

// Adds the files to the backup; blocks until done. Returns lines for the operator that name the queues it lacks.
Result<std::string, persist::IoError> write_node_backup(BackupNode& node, persist::BackupWriter& backup);

}  // namespace warren::server
