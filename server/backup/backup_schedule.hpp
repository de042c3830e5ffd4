// Decides when the next scheduled backup is due, and which old ones may go (docs/guides/backups.md). No I/O.
//
// The directory is the only state: each backup is named by its time and its cluster. So the schedule survives restarts,
// and nodes that share a directory do not repeat each other's work.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "server/settings/backup_settings.hpp"

namespace warren::server {

// An entry of the directory.
struct FoundBackup {
  std::string name;
  bool is_complete = false;
};

// The time at which the scheduled backup of this name began; none: the name is not that of a scheduled backup.
std::optional<WallSeconds> time_in_name(const std::string& name);

class BackupSchedule {
 public:
  // `cluster`: its random number. `started_s`: of this process. Ignores names that it would not give itself.
  BackupSchedule(const BackupSettings& settings, std::uint64_t cluster, WallSeconds started_s,
                 const std::vector<FoundBackup>& found);

  // For example "20270131-235959_1a2b3c4d", in UTC. The names sort by time.
  std::string name_at(WallSeconds now_s) const;

  // These three ignore the backups from a time when the clock was ahead.

  // The time of the newest complete backup of this cluster.
  std::optional<WallSeconds> newest_s(WallSeconds now_s) const;
  WallSeconds due_s(WallSeconds now_s) const;
  // The backups of this cluster beyond those to keep, and the remains of interrupted ones. Those of another cluster are
  // never among them: this one may have been founded by mistake, with empty disks.
  std::vector<std::string> outdated(WallSeconds now_s) const;
  // The newest complete backup of another cluster; empty: there is none.
  const std::string& of_other_cluster() const { return of_other_cluster_; }

 private:
  struct Own {
    WallSeconds time_s = 0;
    FoundBackup backup;
  };

  std::int64_t interval_s_;
  std::size_t keep_;
  std::string suffix_;  // of the names of this cluster
  WallSeconds started_s_;
  std::vector<Own> own_;  // the newest first
  std::string of_other_cluster_;
};

}  // namespace warren::server
