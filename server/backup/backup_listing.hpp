// The rows of list_backups for this node.
#pragma once

#include "base/time.hpp"
#include "manage/core/shard_query.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {

// Returns a row for each backup in backup.directory, and may block on the disk. Returns no rows if that setting is
// empty. The sort keys order the rows by node, and then from the newest to the oldest. A last row in the state
// "unusable" reports a directory that cannot be read or written.
manage::Rows backup_rows(const Settings& settings, WallSeconds now_s);

}  // namespace warren::server
