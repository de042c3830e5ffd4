#include "server/backup/node_backup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <condition_variable>
#include <filesystem>
#include <mutex>

#include "server/shard_thread.hpp"
#include "shard/backup/cut.hpp"
#include "shard/backup/obstacles.hpp"

namespace warren::server {
namespace {

// A shard waits at most this long for other shards: far less than its peers wait for its heartbeats.
constexpr std::chrono::milliseconds kCutTimeout{100};
constexpr int kCutAttempts = 30;

// The WALs of all shards at one instant. With different instants, a dead letter could be in neither of its two queues.
class WalCut {
 public:
  explicit WalCut(std::size_t shards) : missing_(shards) {}

  // Called by each shard. Returns when all have arrived, or the cut has failed.
  void arrive(const persist::WalWriter& wal) {
    std::unique_lock lock(mutex_);
    has_failed_ |= wal.error().has_value();
    files_.merge(shard::written_files(wal));
    --missing_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return missing_ == 0 || has_failed_; });
  }

  std::optional<persist::FileEnds> await() {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_for(lock, kCutTimeout, [this] { return missing_ == 0; })) has_failed_ = true;
    changed_.notify_all();
    return has_failed_ ? std::nullopt : std::optional(files_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t missing_;
  bool has_failed_ = false;
  persist::FileEnds files_;
};

std::optional<persist::FileEnds> cut_wals(const BackupNode& node) {
  const auto cut = std::make_shared<WalCut>(node.shards.size());
  for (const std::unique_ptr<ShardThread>& shard : node.shards)
    boost::asio::post(shard->context(), [cut, &shard] { cut->arrive(shard->wal()); });
  return cut->await();
}

// The store creates its files with the first commit.
persist::IoResult copy_if_present(const BackupNode& node, persist::BackupWriter& backup, const std::string& name) {
  std::error_code error;
  return std::filesystem::exists(node.data_dir + "/" + name, error) || error ? backup.add(name) : Done{};
}

// Requires: the store is paused.
persist::IoResult copy_logs(const BackupNode& node, persist::BackupWriter& backup) {
  std::optional<persist::FileEnds> wals;
  for (int attempt = 0; attempt < kCutAttempts && !wals && !node.is_cancelled; ++attempt) wals = cut_wals(node);
  if (!wals)
    return persist::IoError{persist::IoErrorKind::failed, "a worker thread is not responding or cannot write its WAL"};
  for (const auto& [name, valid_bytes] : *wals)
    if (persist::IoResult copied = backup.add("journal/" + name, valid_bytes); !copied) return copied;
  for (const char* name : {"store/index-0.mdb", "store/index-1.mdb", "node.spare"})
    if (persist::IoResult copied = copy_if_present(node, backup, name); !copied) return copied;
  return backup.add("node");
}

std::string describe_node_backup(const BackupNode& node, const shard::BackupDefinitions& definitions) {
  shard::Obstacles lacking;
  for (const auto& [id, queue] : definitions.queues)
    if (queue.owner != node.self && std::ranges::count(queue.in_sync, node.self) == 0)
      lacking.add("Messages are missing from these queues, because the node has no complete replica of them", queue);
  return fmt::format("This is not a backup of the cluster: it restores only node {}, under the same name.{}", node.name,
                     lacking.text());
}

}  // namespace

Result<std::string, persist::IoError> write_node_backup(BackupNode& node, persist::BackupWriter& backup) {
  std::optional<CapturedDefinitions> records = capture_definitions(node);
  if (!records) return persist::IoError{persist::IoErrorKind::failed, "a worker thread is not responding"};
  const auto hold = StoreHold::take(node);
  if (!hold) return persist::IoError{persist::IoErrorKind::failed, hold.error()};
  persist::IoResult outcome = copy_logs(node, backup);
  (*hold)->resume();
  if (outcome) outcome = copy_if_present(node, backup, "store/bodies");
  if (!outcome) return std::move(outcome.error());
  return describe_node_backup(node, shard::backup_definitions(std::move(records->catalog)));
}

}  // namespace warren::server
