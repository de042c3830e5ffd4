#include "server/backup/backup_listing.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <limits>

#include "manage/core/problem.hpp"
#include "persist/disk/backup.hpp"
#include "server/backup/backup_schedule.hpp"

namespace warren::server {
namespace {

void add_restore_commands(const Settings& settings, const std::string& name, const std::string& path, JsonMap& cells) {
  const manage::Platform& platform = settings.admin_rules.platform;
  cells["restore_command"] = platform.kind == manage::Platform::Kind::pod
                                 ? "helm install RELEASE CHART --set " + manage::shell_word("restore.from=" + name)
                                 : manage::ctl_command({"restore"}, {path, absolute_data_dir(settings)});
  cells["restore_queue_command"] =
      manage::command_for_node(platform, settings.name, manage::ctl_command({"restore_queue"}, {path, "QUEUE"}));
}

}  // namespace

manage::Rows backup_rows(const Settings& settings, WallSeconds now_s) {
  manage::Rows rows;
  if (settings.backups.directory.empty()) return rows;
  for (const persist::ListedBackup& backup : persist::list_backups(settings.backups.directory)) {
    const std::string path =
        std::filesystem::absolute(std::filesystem::path(settings.backups.directory) / backup.name).string();
    const WallSeconds created_s = std::max<WallSeconds>(time_in_name(backup.name).value_or(backup.made_s), 0);
    JsonMap cells{{"node", settings.name},
                  {"path", path},
                  {"created_at", fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(static_cast<std::time_t>(created_s)))},
                  {"age_s", std::max<std::int64_t>(now_s - created_s, 0)},
                  {"bytes", backup.bytes},
                  {"kind", nullptr},
                  {"state", backup.kind ? "complete" : "incomplete"},
                  {"error", nullptr},
                  {"restore_command", nullptr},
                  {"restore_queue_command", nullptr}};
    if (backup.kind) {
      cells["kind"] = backup.kind == persist::BackupKind::cluster ? "cluster" : "node";
      add_restore_commands(settings, backup.name, path, cells);
    }
    const WallSeconds newest_first = std::numeric_limits<WallSeconds>::max() - created_s;
    rows.push_back({fmt::format("{} {:020} {}", settings.name, newest_first, backup.name), std::move(cells)});
  }
  if (const persist::IoResult usable = persist::check_backup_directory(settings.backups.directory); !usable)
    rows.push_back({settings.name + " unusable",
                    {{"node", settings.name},
                     {"path", settings.backups.directory},
                     {"bytes", 0},
                     {"state", "unusable"},
                     {"error", usable.error().message}}});
  return rows;
}

}  // namespace warren::server
