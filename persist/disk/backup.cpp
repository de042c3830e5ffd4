#include "persist/disk/backup.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <vector>

#include "persist/crc32c.hpp"
#include "persist/disk/disk_folder.hpp"
#include "persist/disk/rabbitmq_data.hpp"

namespace warren::persist {
namespace {

namespace fs = std::filesystem;

// The number is the format of the data directory (server/membership/identity_file), except in format 2, which wrote 1.
constexpr std::string_view kManifestHead = "warren-backup 4";
constexpr std::string_view kHeadOfAnyFormat = "warren-backup ";
constexpr std::size_t kCopyBytes = 1 << 20;
// Unsynced copies would delay the syncs of the WAL.
constexpr std::uint64_t kSyncEveryBytes = 8 * kCopyBytes;
// A copy leaves this much of its source's disk to the running node.
constexpr std::uint64_t kSparedBytes = 256 << 20;
constexpr const char* kDataParts[] = {"store", "journal", "node.spare", "node"};

struct FileSum {
  std::uint64_t bytes = 0;
  std::uint32_t crc = 0;

  bool operator==(const FileSum&) const = default;
};

IoError path_error(std::string_view action, const fs::path& path, int number = errno) {
  return {IoErrorKind::failed, fmt::format("cannot {} {}: {}", action, path.string(), std::strerror(number))};
}

IoResult sync_path(const fs::path& path) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open() || ::fsync(file.number()) != 0) return path_error("sync", path);
  return Done{};
}

IoResult write_text(const fs::path& path, std::string_view text) {
  if (!(std::ofstream(path) << text).flush() || ::chmod(path.c_str(), 0600) != 0) return path_error("write", path);
  const IoResult synced = sync_path(path);
  return synced ? sync_path(path.parent_path()) : synced;
}

bool write_at(int file, std::string_view bytes, std::uint64_t offset) {
  for (ssize_t written = 0; !bytes.empty(); bytes.remove_prefix(written), offset += written)
    if ((written = ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset))) < 0) return false;
  return true;
}

bool fills_disk_of(const struct stat& source, int target) {
  struct stat about {};
  struct statvfs disk {};
  return ::fstat(target, &about) == 0 && about.st_dev == source.st_dev && ::fstatvfs(target, &disk) == 0 &&
         disk.f_bavail * disk.f_frsize < kSparedBytes;
}

// Reads a file, and copies it unless `to` is empty.
Result<FileSum, IoError> copy_summed(const fs::path& from, const fs::path& to, std::uint64_t valid_bytes,
                                     const std::atomic<bool>& is_cancelled) {
  const FileDescriptor source(::open(from.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  struct stat about {};
  if (!source.is_open() || ::fstat(source.number(), &about) != 0) return path_error("open", from);
  if (!to.empty()) ::mkdir(to.parent_path().c_str(), 0700);
  const FileDescriptor target(to.empty() ? -1 : ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!to.empty() && !target.is_open()) return path_error("create", to);
  FileSum sum;
  for (std::string block; sum.bytes < static_cast<std::uint64_t>(about.st_size); sum.bytes += block.size()) {
    if (is_cancelled) return IoError{IoErrorKind::failed, "the node stops"};
    block.assign(std::min<std::uint64_t>(kCopyBytes, about.st_size - sum.bytes), '\0');
    const std::size_t valid = std::min<std::uint64_t>(block.size(), valid_bytes - std::min(valid_bytes, sum.bytes));
    const ssize_t read = ::pread(source.number(), block.data(), valid, static_cast<off_t>(sum.bytes));
    if (read != static_cast<ssize_t>(valid)) return path_error("read", from, read < 0 ? errno : EIO);
    sum.crc = crc32c(sum.crc, block);
    if (to.empty() || valid == 0) continue;
    if (fills_disk_of(about, target.number())) return path_error("keep 256 MiB free beside", to, ENOSPC);
    const bool must_sync = (sum.bytes + block.size()) % kSyncEveryBytes == 0;
    if (!write_at(target.number(), block, sum.bytes) || (must_sync && ::fdatasync(target.number()) != 0))
      return path_error("write", to);
  }
  if (to.empty()) return sum;
  if (::ftruncate(target.number(), about.st_size) != 0 || ::fsync(target.number()) != 0) return path_error("write", to);
  if (IoResult synced = sync_path(to.parent_path()); !synced) return synced.error();
  return sum;
}

std::string manifest_line(std::string_view name, const FileSum& sum) {
  return fmt::format("{} {} {}\n", name, sum.bytes, sum.crc);
}

// Checks each file of a backup, and copies it unless `to` is empty.
IoResult read_backup(const fs::path& folder, const fs::path& to) {
  const auto damaged = [&](std::string_view why) {
    return IoError{IoErrorKind::corrupt, fmt::format("{} is not an intact backup: {}", folder.string(), why)};
  };
  std::ifstream manifest(folder / "manifest");
  std::string name;
  if (!manifest) return damaged(path_error("open", "its manifest").message);
  if (!std::getline(manifest, name) || !name.starts_with(kHeadOfAnyFormat))
    return damaged("its manifest has an unknown format");
  if (name != kManifestHead)
    return IoError{IoErrorKind::foreign,
                   fmt::format("{} is a backup of another version of Warren: restore it with that version, run "
                               "'warrenctl export_definitions' and consume the messages that you need; then run "
                               "'warrenctl import_definitions' with this version",
                               folder.string())};
  std::uint32_t lines_crc = 0;
  for (FileSum wanted; manifest >> name && name != "end" && manifest >> wanted.bytes >> wanted.crc;) {
    if (name.starts_with('/') || name.find("..") != name.npos)
      return damaged("its manifest names a file outside of it");
    const auto sum = copy_summed(folder / name, to.empty() ? to : to / name, UINT64_MAX, false);
    if (!sum) return sum.error();
    if (*sum != wanted) return damaged(fmt::format("the file {} has changed", name));
    lines_crc = crc32c(lines_crc, manifest_line(name, wanted));
  }
  std::uint32_t wanted_crc = 0;
  const bool is_complete = name == "end" && manifest >> wanted_crc && wanted_crc == lines_crc;
  return is_complete ? IoResult(Done{}) : damaged("its manifest is incomplete");
}

// Root restores for the user of the service.
IoResult give_to_owner(const fs::path& data_dir) {
  struct stat owner {};
  if (::geteuid() != 0 || ::stat(data_dir.c_str(), &owner) != 0) return Done{};
  std::error_code error;
  for (fs::recursive_directory_iterator at(data_dir, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    const bool is_restored =
        at.depth() > 0 || name == "lock" || std::ranges::find(kDataParts, name) != std::end(kDataParts);
    if (!is_restored)
      at.disable_recursion_pending();
    else if (::lchown(at->path().c_str(), owner.st_uid, owner.st_gid) != 0)
      return path_error("change the owner of", at->path());
  }
  return error ? path_error("list", data_dir, error.value()) : IoResult(Done{});
}

IoResult restore_through(const fs::path& folder, const fs::path& draft, const fs::path& data_dir) {
  if (::mkdir(draft.c_str(), 0700) != 0) return path_error("create", draft);
  if (IoResult copied = read_backup(folder, draft); !copied) return copied;
  if (IoResult marked = write_text(data_dir / kRestoredMarker, folder.string() + '\n'); !marked) return marked;
  for (const char* part : kDataParts)
    if (::rename((draft / part).c_str(), (data_dir / part).c_str()) != 0 && errno != ENOENT)
      return path_error("create", data_dir / part);
  return sync_path(data_dir);
}

}  // namespace

Result<BackupWriter, IoError> BackupWriter::create(std::string data_dir, std::string folder,
                                                   const std::atomic<bool>& is_cancelled) {
  std::error_code error;
  const fs::path relative = fs::relative(folder, data_dir, error);
  if (!relative.empty() && *relative.begin() != "..")
    return IoError{IoErrorKind::failed, fmt::format("{} is inside of the data directory", folder)};
  if (fs::create_directories(folder, error)) fs::permissions(folder, fs::perms::owner_all, error);
  if (error) return path_error("create", folder, error.value());
  if (!fs::is_empty(folder, error)) return IoError{IoErrorKind::failed, fmt::format("{} is not empty", folder)};
  return BackupWriter(std::move(data_dir), std::move(folder), is_cancelled);
}

IoResult BackupWriter::add(const std::string& name, std::uint64_t valid_bytes) {
  const auto sum = copy_summed(fs::path(data_dir_) / name, fs::path(folder_) / name, valid_bytes, *is_cancelled_);
  if (!sum) return sum.error();
  manifest_lines_ += manifest_line(name, *sum);
  bytes_ += std::min(sum->bytes, valid_bytes);
  return Done{};
}

IoResult BackupWriter::finish() {
  return write_text(fs::path(folder_) / "manifest",
                    fmt::format("{}\n{}end {}\n", kManifestHead, manifest_lines_, crc32c(0, manifest_lines_)));
}

void BackupWriter::discard() {
  std::error_code ignored;
  fs::remove(fs::path(folder_) / "manifest", ignored);
  for (const char* part : kDataParts) fs::remove_all(fs::path(folder_) / part, ignored);
}

bool is_backup(const std::string& folder) {
  std::ifstream manifest(fs::path(folder) / "manifest");
  std::string head;
  return std::getline(manifest, head) && head.starts_with(kHeadOfAnyFormat);
}

IoResult check_backup(const std::string& folder) { return read_backup(folder, {}); }

IoResult restore_backup(const std::string& folder, const std::string& data_dir) {
  if (IoResult usable = refuse_rabbitmq_data(data_dir); !usable) return usable;
  std::error_code error;
  fs::create_directories(data_dir, error);
  if (error) return path_error("create", data_dir, error.value());
  const auto lock = FolderLock::take(data_dir);
  if (!lock) return lock.error();
  for (const char* part : kDataParts)
    if (fs::exists(fs::path(data_dir) / part, error))
      return IoError{IoErrorKind::failed, fmt::format("{} has the data of a node; move it away first", data_dir)};
  const fs::path draft = fs::path(data_dir) / "restoring";
  fs::remove_all(draft, error);
  const IoResult restored = restore_through(folder, draft, data_dir);
  fs::remove_all(draft, error);
  const IoResult given = give_to_owner(data_dir);
  return restored ? given : restored;
}

}  // namespace warren::persist
