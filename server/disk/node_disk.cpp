#include "server/disk/node_disk.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <stdexcept>
#include <system_error>

#include "cluster/raft/persistent_state.hpp"
#include "manage/local/boot_request.hpp"
#include "manage/secret/random.hpp"
#include "persist/disk/backup.hpp"
#include "persist/disk/rabbitmq_data.hpp"
#include "server/clocks.hpp"
#include "server/disk/directory_checks.hpp"
#include "server/log.hpp"
#include "server/membership/identity_file.hpp"
#include "shard/storage/log_entries.hpp"

namespace warren::server {
namespace {

constexpr std::uint64_t kSegmentBytesMax = 32 << 20;
constexpr std::uint64_t kSegmentBytesMin = 1 << 20;
// The segments of all shards take a small part of the disk.
constexpr std::uint64_t kSegmentsPerDisk = 24;
constexpr std::uint64_t kPageBytes = 4096;

template <class Value>
Value or_throw(Result<Value, persist::IoError> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}

void make_directory(const std::string& path) {
  std::error_code made;
  std::filesystem::create_directories(path, made);
  if (made) throw std::runtime_error(fmt::format("cannot create the data directory {}: {}", path, made.message()));
  if (::access(path.c_str(), W_OK | X_OK) != 0)
    throw std::runtime_error(fmt::format("the data directory {} is not writable: {}", path, std::strerror(errno)));
}

// In a container, the volume and its `mnesia` subdirectory can be mistaken for the data directory, which is one level
// further down.
void refuse_misplaced_restore(const Settings& settings) {
  std::error_code ignored;
  const auto has_store = [&](const std::filesystem::path& directory) {
    return is_directory(directory / "store", ignored);
  };
  if (has_store(settings.data_dir)) return;
  const std::filesystem::path base = (std::filesystem::path(settings.data_base_dir) / "").parent_path();
  for (const std::filesystem::path& directory : {base, base.parent_path()})
    if (has_store(directory))
      throw std::runtime_error(
          fmt::format("{} contains restored data, but this node's data directory is {}. Remove that data and restore "
                      "the backup into the data directory",
                      directory.string(), settings.data_dir));
}

void refuse_foreign_data(const Settings& settings) {
  // The node would change the backup, and vote with its old Raft state: only a restore marks that as outdated.
  if (persist::is_backup(settings.data_dir))
    throw std::runtime_error(
        fmt::format("{} is a backup, not a data directory. Move it elsewhere and run 'warrenctl restore "
                    "BACKUP DATA_DIR'",
                    settings.data_dir));
  std::error_code ignored;
  if (std::filesystem::exists(settings.data_dir + "/node", ignored)) return;
  const bool is_in_base = settings.data_dir == fmt::format("{}/{}", settings.data_base_dir, settings.name);
  if (is_in_base) refuse_misplaced_restore(settings);
  or_throw(persist::refuse_rabbitmq_data(is_in_base ? settings.data_base_dir : settings.data_dir));
}

std::uint64_t segment_bytes(const std::string& directory) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory, error);
  const std::uint64_t share = error ? kSegmentBytesMax : space.capacity / kSegmentsPerDisk;
  return std::clamp(share, kSegmentBytesMin, kSegmentBytesMax) / kPageBytes * kPageBytes;
}

// The cluster has continued since the backup.
void distrust_backup(const std::string& directory, shard::RecoveredNode& recovered) {
  std::optional<IdentityOnDisk> stored = read_identity(directory);
  if (!stored)
    throw std::runtime_error(
        fmt::format("the restore to {} was interrupted: empty that directory and restore again", directory));
  broker::Catalog catalog;
  recovered.catalog_image->restore(catalog);
  if (catalog.node_count() == 1 && !shard::has_other_members(recovered.raft_state)) {
    // Nodes that have joined since must not take this one for their peer.
    stored->identity.generation = random_identity();
    recovered.log.emplace_back("recovery: the data was restored from a single-node backup; starting a new cluster");
  } else {
    // The node may have voted and acknowledged entries since. Without a hard state it takes a new member id.
    recovered.raft_state.erase(raft::record_key(RaftStateTag::hard_state));
    stored->identity.serves = false;  // until NodeAdmin::continue_restore()
    recovered.log.emplace_back(
        "recovery: the data was restored from a backup; this node is waiting for its peers or for force_boot");
  }
  if (const auto written = write_identity(directory, *stored); !written) throw std::runtime_error(written.error());
}

// Only a disc node stores an applied state. A ram node has one if it ended in the middle of its force_boot.
void finish_conversion(const std::string& directory, const shard::RecoveredNode& recovered) {
  if (!recovered.raft_state.contains(raft::record_key(RaftStateTag::applied))) return;
  const std::optional<IdentityOnDisk> stored = read_identity(directory);
  if (!stored || stored->identity.kind != broker::NodeKind::ram) return;
  if (const auto written = write_disc_identity(directory); !written) throw std::runtime_error(written.error());
}

}  // namespace

NodeDisk::NodeDisk(const Settings& settings) : settings_(settings) {
  const std::string& directory = settings.data_dir;
  refuse_foreign_data(settings);
  make_directory(directory);
  if (is_in_private_tmp(directory))
    log(fault_line(LastingFault::data_directory_temporary,
                   fmt::format("storage: systemd will delete the data directory {} when the service stops (PrivateTmp)",
                               directory),
                   LogLevel::warning));
  lock_ = std::make_unique<persist::DirectoryLock>(or_throw(persist::DirectoryLock::take(directory)));
  if (const std::optional<IdentityOnDisk> stored = read_identity(directory)) {
    if (!stored->error.empty()) log({stored->error, LogLevel::error});
    if (stored->erase_data) {
      erase_data_files(directory);
      manage::remove_boot_request(directory);
      finish_restore();
    }
    if (stored->is_join_abandoned()) {
      erase_identity(directory);
    } else if (stored->erase_data || !stored->error.empty()) {
      if (const Result<Done, std::string> written = write_identity(directory, {stored->identity}); !written)
        throw std::runtime_error(written.error());
    }
  }
  wal_directory_ = or_throw(persist::DiskDirectory::open(directory + "/journal"));
  store_directory_ = or_throw(persist::DiskDirectory::open(directory + "/store"));
  store_ = or_throw(persist::FileStore::open(*store_directory_, directory + "/store", {.compact = settings.compact}));
  writer_ = std::make_unique<DiskThread>();
  store_writer_ = std::make_unique<StoreWriter>(*store_, *writer_, monitor_);
  reader_ = std::make_unique<DiskThread>();
  wal_file_thread_ = std::make_unique<DiskThread>();
}

NodeDisk::~NodeDisk() = default;

shard::StorageSettings NodeDisk::storage_settings(ShardIndex shards) const {
  shard::StorageSettings storage;
  storage.enabled = true;
  storage.segment_bytes = segment_bytes(settings_.data_dir);
  storage.catch_up_max_bytes_per_s = settings_.catch_up_max_bytes_per_s;
  storage.member_wait_ms = settings_.cluster.member_wait_ms;
  storage.scrub_interval_ms = settings_.scrub_interval_ms;
  storage.scrub_bytes_per_s = std::max<std::uint64_t>(settings_.scrub_bytes_per_s / shards, 1);
  return storage;
}

DiskThread& NodeDisk::syncer(ShardIndex shard) {
  if (syncers_[shard] == nullptr) syncers_[shard] = std::make_unique<DiskThread>();
  return *syncers_[shard];
}

DiskThread& NodeDisk::identity_thread() {
  if (identity_thread_ == nullptr) identity_thread_ = std::make_unique<DiskThread>();
  return *identity_thread_;
}

shard::RecoveredNode NodeDisk::recover(ShardIndex shards) {
  syncers_.resize(shards);
  const std::optional<IdentityOnDisk> stored = read_identity(settings_.data_dir);
  shard::RecoveryIdentity identity;
  if (stored)
    identity = {stored->identity.self, stored->identity.generation, is_restored(),
                !stored->identity.known_nodes.empty()};
  shard::RecoveredNode recovered =
      or_throw(shard::recover(*wal_directory_, *store_, shards, storage_settings(shards), read_clocks(), identity));
  finish_conversion(settings_.data_dir, recovered);
  for (std::string& line : std::exchange(recovered.log, {}))
    log(fault_line(LastingFault::data_damaged, std::move(line), LogLevel::warning));
  if (is_restored()) distrust_backup(settings_.data_dir, recovered);
  return recovered;
}

bool NodeDisk::is_restored() const {
  return std::filesystem::exists(std::filesystem::path(settings_.data_dir) / persist::kRestoredMarker);
}

void NodeDisk::finish_restore() {
  std::error_code ignored;
  std::filesystem::remove(std::filesystem::path(settings_.data_dir) / persist::kRestoredMarker, ignored);
}

persist::WalWriter NodeDisk::open_wal(ShardIndex shard, persist::WalTail tail) {
  persist::WalSettings settings;
  settings.shard = shard;
  settings.segment_bytes = segment_bytes(settings_.data_dir);
  settings.first_segment_bytes = std::min<std::uint64_t>(settings.segment_bytes, 2 << 20);
  settings.salt_seed = manage::random_value<std::uint64_t>();
  return or_throw(persist::WalWriter::open(*wal_directory_, settings, std::move(tail)));
}

}  // namespace warren::server
