#include "server/backup/backup_runner.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>
#include <utility>

#include "server/backup/cluster_backup.hpp"
#include "server/backup/node_backup.hpp"
#include "server/disk/directory_checks.hpp"
#include "server/disk/node_disk.hpp"
#include "server/resources/resource_monitor.hpp"

namespace warren::server {
namespace {

constexpr const char* kBusyText = "another backup is in progress";

struct BackupTexts {
  std::string summary;  // for the answer, and for the backup
  std::string details;  // only for the backup
};

Result<BackupTexts, persist::IoError> add_files(BackupNode& node, const ClusterAccess& cluster,
                                                const manage::WriteBackup& request, persist::BackupWriter& backup) {
  if (request.is_node_only) {
    const auto summary = write_node_backup(node, backup);
    if (!summary) return summary.error();
    return BackupTexts{*summary, {}};
  }
  const auto summary = write_cluster_backup(node, cluster, backup, request.skips_unavailable);
  if (!summary) return summary.error();
  return BackupTexts{summary->totals, summary->table};
}

}  // namespace

BackupRunner::BackupRunner(std::string data_dir, const cluster::NodeIdentity& identity, NodeDisk& disk,
                           const std::vector<std::unique_ptr<ShardThread>>& shards, NodeAdmin& admin,
                           PeerNetwork& peers, const ResourceMonitor& resources)
    : node_{.data_dir = std::move(data_dir),
            .self = identity.self,
            .name = identity.name,
            .wal_directory = disk.wal_directory(),
            .store = disk.store(),
            .store_thread = disk.writer(),
            .shards = shards},
      cluster_(node_, own_part_, admin, peers),
      resources_(resources) {}

BackupRunner::~BackupRunner() {
  stop();
  if (thread_.joinable()) thread_.join();
}

void BackupRunner::stop() {
  node_.is_cancelled = true;
  own_part_.stop();
}

void BackupRunner::start(manage::WriteBackup request, std::function<void(manage::NodeReply)> answer) {
  if (is_running_.exchange(true)) return answer(manage::AdminError{kBusyText, manage::kTemporary, "busy", {}});
  if (thread_.joinable()) thread_.join();
  thread_ = std::thread([this, request = std::move(request), answer = std::move(answer)] {
    auto written = write(request);
    is_running_ = false;
    if (!written)
      return answer(manage::AdminError{
          "no backup was written: " + written.error().message, manage::kUnavailable, "backup_failed", {}});
    answer(manage::JsonReply{std::move(*written)});
  });
}

std::string BackupRunner::back_up(const std::string& directory) {
  if (is_running_.exchange(true)) return kBusyText;
  const auto written = write({directory});
  is_running_ = false;
  return written ? std::string() : written.error().message;
}

Result<JsonMap, persist::IoError> BackupRunner::write(const manage::WriteBackup& request) {
  const std::string& directory = request.directory;
  if (is_in_private_tmp(directory))
    return persist::IoError{persist::IoErrorKind::failed,
                            fmt::format("{} is in the service's private temporary directory, which systemd deletes "
                                        "when the service stops; use a directory such as /var/backups/warren",
                                        directory)};
  auto backup = persist::BackupWriter::create(node_.data_dir, directory, node_.is_cancelled);
  if (!backup) return backup.error();
  backup->set_free_limit(resources_.limits().disk_free_limit_bytes);
  const std::string began = persist::backup_heading(std::time(nullptr), node_.name);
  const persist::BackupKind kind = request.is_node_only ? persist::BackupKind::node : persist::BackupKind::cluster;
  const auto texts = add_files(node_, cluster_, request, *backup);
  const persist::IoResult outcome =
      texts ? backup->finish(kind, fmt::format("{}\n{}\n{}", began, texts->summary, texts->details)) : texts.error();
  if (!outcome) {
    backup->discard();
    return outcome.error();
  }
  const std::string message =
      fmt::format("The {} in {} is {}: {} bytes.\n{}", request.is_node_only ? "single-node backup" : "backup",
                  directory, request.skips_unavailable ? "written" : "complete", backup->bytes(), texts->summary);
  return JsonMap{{"bytes", backup->bytes()}, {"message", message}};
}

}  // namespace warren::server
