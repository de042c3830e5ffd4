#include "server/disk/backup_runner.hpp"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <condition_variable>
#include <filesystem>
#include <future>
#include <mutex>

#include "persist/wal/format.hpp"
#include "server/disk/folder_checks.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

// A shard waits at most this long for other shards: far less than its peers wait for its heartbeats.
constexpr std::chrono::milliseconds kCutTimeout{100};
constexpr int kCutAttempts = 30;

struct WalPart {
  std::string name;
  std::uint64_t valid_bytes = 0;
};

// The WALs of all shards at one instant. With different instants, a dead letter could be in neither of its two queues.
class WalCut {
 public:
  explicit WalCut(std::size_t shards) : missing_(shards) {}

  // Called by each shard. Returns when all have arrived, or the cut has failed.
  void arrive(const persist::WalWriter& wal) {
    std::unique_lock lock(mutex_);
    has_failed_ |= wal.error().has_value();
    const std::vector<persist::SegmentFile>& files = wal.live_files();
    for (std::size_t i = 0; i < files.size(); ++i) {
      const std::uint64_t end = i + 1 < files.size() ? files[i + 1].first_lsn : wal.next_lsn();
      parts_.push_back({"journal/" + files[i].name,
                        persist::offset_in_segment(files[i].first_lsn, std::max(end, files[i].first_lsn))});
    }
    --missing_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return missing_ == 0 || has_failed_; });
  }

  std::optional<std::vector<WalPart>> await() {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_for(lock, kCutTimeout, [this] { return missing_ == 0; })) has_failed_ = true;
    changed_.notify_all();
    return has_failed_ ? std::nullopt : std::optional(parts_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t missing_;
  bool has_failed_ = false;
  std::vector<WalPart> parts_;
};

std::optional<std::vector<WalPart>> cut_wals(const BackupRunner::Shards& shards) {
  const auto cut = std::make_shared<WalCut>(shards.size());
  for (const std::unique_ptr<ShardThread>& shard : shards)
    boost::asio::post(shard->context(), [cut, &shard] { cut->arrive(shard->wal()); });
  return cut->await();
}

}  // namespace

BackupRunner::~BackupRunner() {
  is_cancelled_ = true;
  if (thread_.joinable()) thread_.join();
}

void BackupRunner::start(std::string folder, const Shards& shards, std::function<void(manage::NodeReply)> answer) {
  if (is_running_.exchange(true))
    return answer(manage::AdminError{"another backup is in progress", manage::kTemporary, "busy", {}});
  if (thread_.joinable()) thread_.join();
  thread_ = std::thread([this, folder = std::move(folder), &shards, answer = std::move(answer)] {
    const auto bytes = write(folder, shards);
    is_running_ = false;
    if (!bytes)
      return answer(manage::AdminError{
          "the node has written no backup: " + bytes.error().message, manage::kUnavailable, "backup_failed", {}});
    answer(manage::JsonReply{JsonMap{
        {"bytes", *bytes}, {"message", fmt::format("The backup in {} is complete: {} bytes.", folder, *bytes)}}});
  });
}

Result<std::uint64_t, persist::IoError> BackupRunner::write(const std::string& folder, const Shards& shards) {
  if (is_in_private_tmp(folder))
    return persist::IoError{persist::IoErrorKind::failed,
                            fmt::format("{} is in the private temporary folder of the service, which systemd deletes "
                                        "when the service stops; use a folder such as /var/backups/warren",
                                        folder)};
  auto backup = persist::BackupWriter::create(data_dir_, folder, is_cancelled_);
  if (!backup) return backup.error();
  const auto logs = std::make_shared<std::promise<persist::IoResult>>();
  std::future<persist::IoResult> copied = logs->get_future();
  writer_.post([&, logs] { logs->set_value(copy_logs(*backup, shards)); });
  persist::IoResult outcome = copied.get();
  if (outcome) outcome = copy_if_present(*backup, "store/bodies");
  writer_.post([&store = store_] { store.unpin_bodies(); });
  if (outcome) outcome = backup->finish();
  if (outcome) return backup->bytes();
  backup->discard();
  return outcome.error();
}

// The shards have processed all finished commits before the cut. Without another commit they recycle no segment.
persist::IoResult BackupRunner::copy_logs(persist::BackupWriter& backup, const Shards& shards) {
  std::optional<std::vector<WalPart>> wals;
  for (int attempt = 0; attempt < kCutAttempts && !wals && !is_cancelled_; ++attempt) wals = cut_wals(shards);
  if (!wals) return persist::IoError{persist::IoErrorKind::failed, "a shard does not respond, or cannot write its WAL"};
  store_.pin_bodies();
  for (const WalPart& part : *wals)
    if (persist::IoResult copied = backup.add(part.name, part.valid_bytes); !copied) return copied;
  for (const char* name : {"store/index-0.mdb", "store/index-1.mdb", "node.spare"})
    if (persist::IoResult copied = copy_if_present(backup, name); !copied) return copied;
  return backup.add("node");
}

// The store creates its files with the first commit.
persist::IoResult BackupRunner::copy_if_present(persist::BackupWriter& backup, const std::string& name) const {
  std::error_code error;
  return std::filesystem::exists(data_dir_ + "/" + name, error) || error ? backup.add(name) : Done{};
}

}  // namespace warren::server
