// Decides when the next scheduled backup is due, and which old ones may be deleted (docs/guides/backups.md). No I/O.
//
// The backup directory is the only state: each backup is named by its time and its cluster. So the schedule survives
// restarts, and nodes that share a directory do not repeat each other's work.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "server/settings/backup_settings.hpp"

namespace warren::server {

// An entry in the backup directory.
struct FoundBackup {
  std::string name;
  bool is_complete = false;
};

// Returns the start time encoded in a scheduled backup's name, or nullopt for any other name.
std::optional<WallSeconds> time_in_name(const std::string& name);

class BackupSchedule {
 public:
  // `cluster`: the cluster's random id. `started_s`: when this process started. Ignores entries that are not named like
  // scheduled backups.
  BackupSchedule(const BackupSettings& settings, std::uint64_t cluster, WallSeconds started_s,
                 const std::vector<FoundBackup>& found);

  // Returns the name for a new backup, such as "20270131-235959_1a2b3c4d", in UTC. The names sort by time.
  std::string name_at(WallSeconds now_s) const;

  // newest_s(), due_s() and outdated() ignore backups that are dated in the future because the clock was ahead.

  // The time of the newest complete backup of this cluster.
  std::optional<WallSeconds> newest_s(WallSeconds now_s) const;
  WallSeconds due_s(WallSeconds now_s) const;
  // Returns this cluster's backups beyond the number to keep, and the remains of interrupted ones. Never returns
  // another cluster's backups, because this cluster may have been founded by mistake, with empty disks.
  std::vector<std::string> outdated(WallSeconds now_s) const;
  // The name of the newest complete backup of another cluster; empty if there is none.
  const std::string& of_other_cluster() const { return of_other_cluster_; }

 private:
  struct Own {
    WallSeconds time_s = 0;
    FoundBackup backup;
  };

  std::int64_t interval_s_;
  std::size_t keep_;
  std::string suffix_;  // the suffix of this cluster's backup names
  WallSeconds started_s_;
  std::vector<Own> own_;  // this cluster's backups, newest first
  std::string of_other_cluster_;
};

}  // namespace warren::server
