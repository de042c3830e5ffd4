// Problems of scheduled backups.
#include <fmt/core.h>

#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

// A backup may take a while, and may have to wait for those of other nodes.
constexpr std::int64_t kBackupDelayMax_s = 900;

}  // namespace

void find_backup_problems(const ProcessStatus& process, const broker::Catalog& catalog, ProblemList& all) {
  const NodeProblems problems(process.node, all);
  if (!process.backups) return;
  const BackupStatus& backups = *process.backups;
  const std::int64_t age_s = backup_age_s(process);
  const std::int64_t awaited_s = backups.newest_s ? backups.interval_s : 0;
  if (age_s > awaited_s + std::min(2 * backups.interval_s, kBackupDelayMax_s))
    problems.add("backup_overdue", Severity::warning, [&] {
      const std::string cause = backups.last_error.empty() ? "" : " The last attempt failed: " + backups.last_error;
      return Problem{
          fmt::format("Node {} has not completed a backup for {}.{}", process.node, duration_text(age_s), cause),
          {{fmt::format("Make sure that {} is writable and has room for one more backup than backup.keep. The node "
                        "retries automatically.",
                        backups.directory)}},
          {},
          true};
    });
  if (backups.of_other_cluster.empty() || !process.app_running) return;
  const std::string newest = fmt::format("{}/{}", backups.directory, backups.of_other_cluster);
  if (catalog.queue_count() == 0)
    return problems.add("backup_not_restored", Severity::warning, [&] {
      return Problem{fmt::format("This cluster has no queues, but node {} has a backup of a previous cluster in {}.",
                                 process.node, newest),
                     {{.text = "If that cluster's data was lost, restore the backup (docs/guides/backups.md).",
                       .pod_text = "If that cluster's data was lost, reinstall the Helm release with the value "
                                   "restore.from (docs/guides/kubernetes-recovery.md)."},
                      {"Otherwise, move the old backups out of that directory."}},
                     {},
                     true};
    });
  problems.add("backups_of_other_cluster", Severity::notice, [&] {
    return Problem{fmt::format("Node {} has backups of a previous cluster; the newest is {}.", process.node, newest),
                   {{"Delete them when you no longer need them. The node never deletes them."}},
                   {},
                   true};
  });
}

}  // namespace warren::manage
