#include "persist/disk/backup.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <tuple>
#include <utility>
#include <vector>

#include "persist/crc32c.hpp"
#include "persist/disk/disk_directory.hpp"
#include "persist/disk/guarded_open.hpp"
#include "persist/disk/rabbitmq_data.hpp"

namespace warren::persist {
namespace {

namespace fs = std::filesystem;

// The number is the format of the data directory (server/membership/identity_file), except in format 2, which wrote 1.
constexpr std::string_view kManifestHead = "warren-backup 4";
constexpr std::string_view kClusterManifestHead = "warren-backup 4 cluster";
constexpr std::string_view kHeadOfAnyFormat = "warren-backup ";
constexpr const char* kContentsName = "contents";
// These two files are read into memory. The contents have a line for each queue.
constexpr std::uint64_t kManifestBytesMax = 4 << 20;
constexpr std::uint64_t kContentsBytesMax = 1 << 30;
constexpr std::size_t kCopyBytes = 1 << 20;
// Copied bytes that are not fsynced yet would delay the fsyncs of the WAL.
constexpr std::uint64_t kSyncEveryBytes = 8 * kCopyBytes;
// A backup leaves this much of its source's disk to the running node, beyond its disk_free_limit.
constexpr std::uint64_t kSparedBytes = 256 << 20;
constexpr const char* kDataParts[] = {"store", "journal", "node.spare", "node"};
constexpr std::size_t kHeadingBytesMax = 64;  // up to the end of its time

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
  if (!file.is_open() || ::fsync(file.number()) != 0) return path_error("fsync", path);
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

IoResult check_room(const struct stat& source, int target, const fs::path& path, std::uint64_t free_limit_bytes) {
  struct stat about {};
  struct statvfs disk {};
  const bool is_same_disk = ::fstat(target, &about) == 0 && about.st_dev == source.st_dev;
  const std::uint64_t spared_bytes = free_limit_bytes + kSparedBytes;
  if (!is_same_disk || ::fstatvfs(target, &disk) != 0 || disk.f_bavail * disk.f_frsize >= spared_bytes) return Done{};
  return path_error(fmt::format("keep {} MiB of disk space free while writing", spared_bytes >> 20), path, ENOSPC);
}

// Reads a file, and copies it unless `to` is empty.
Result<FileSum, IoError> copy_summed(const fs::path& from, const fs::path& to, std::uint64_t valid_bytes,
                                     const std::atomic<bool>& is_cancelled, std::uint64_t free_limit_bytes = 0) {
  const FileDescriptor source = open_guarded(from, O_RDONLY | O_NOFOLLOW);
  struct stat about {};
  if (!source.is_open() || ::fstat(source.number(), &about) != 0) return path_error("open", from);
  if (!to.empty()) ::mkdir(to.parent_path().c_str(), 0700);
  const FileDescriptor target(to.empty() ? -1 : ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!to.empty() && !target.is_open()) return path_error("create", to);
  FileSum sum;
  for (std::string block; sum.bytes < static_cast<std::uint64_t>(about.st_size); sum.bytes += block.size()) {
    if (is_cancelled) return IoError{IoErrorKind::failed, "the node is shutting down"};
    block.assign(std::min<std::uint64_t>(kCopyBytes, about.st_size - sum.bytes), '\0');
    const std::size_t valid = std::min<std::uint64_t>(block.size(), valid_bytes - std::min(valid_bytes, sum.bytes));
    const ssize_t read = ::pread(source.number(), block.data(), valid, static_cast<off_t>(sum.bytes));
    if (read != static_cast<ssize_t>(valid)) return path_error("read", from, read < 0 ? errno : EIO);
    sum.crc = crc32c(sum.crc, block);
    if (to.empty() || valid == 0) continue;
    if (IoResult room = check_room(about, target.number(), to, free_limit_bytes); !room) return room.error();
    const bool must_sync = (sum.bytes + block.size()) % kSyncEveryBytes == 0;
    if (!write_at(target.number(), block, sum.bytes) || (must_sync && ::fdatasync(target.number()) != 0))
      return path_error("write", to);
  }
  if (to.empty()) return sum;
  if (::ftruncate(target.number(), about.st_size) != 0 || ::fsync(target.number()) != 0) return path_error("write", to);
  if (IoResult synced = sync_path(to.parent_path()); !synced) return synced.error();
  return sum;
}

std::optional<WallSeconds> time_in_heading(const fs::path& directory) {
  const std::string heading = read_guarded(directory / kContentsName, kHeadingBytesMax).value_or("");
  std::tm time{};
  if (::strptime(heading.c_str(), "The backup started at %Y-%m-%d %H:%M:%S UTC", &time) == nullptr) return std::nullopt;
  return ::timegm(&time);
}

std::string manifest_line(std::string_view name, const FileSum& sum) {
  return fmt::format("{} {} {}\n", name, sum.bytes, sum.crc);
}

struct Manifest {
  BackupKind kind = BackupKind::node;
  std::vector<std::pair<std::string, FileSum>> files;
};

IoError not_intact(const fs::path& directory, std::string_view why) {
  return {IoErrorKind::corrupt, fmt::format("{} is not an intact backup: {}", directory.string(), why)};
}

IoResult check_sizes(const fs::path& directory, const Manifest& manifest) {
  for (const auto& [name, wanted] : manifest.files) {
    std::error_code error;
    const std::uint64_t bytes = fs::file_size(directory / name, error);
    if (error == std::errc::no_such_file_or_directory)
      return not_intact(directory, fmt::format("the file {} is missing", name));
    if (error) return path_error("open", directory / name, error.value());
    if (bytes != wanted.bytes)
      return not_intact(directory,
                        fmt::format("the file {} is {} bytes long instead of {}", name, bytes, wanted.bytes));
    if (name == kContentsName && bytes > kContentsBytesMax)
      return not_intact(directory,
                        fmt::format("its queue list is larger than the limit of {} bytes", kContentsBytesMax));
  }
  return Done{};
}

// Also checks that each file exists and has its size.
Result<Manifest, IoError> read_manifest(const fs::path& directory) {
  const std::optional<std::string> text = read_guarded(directory / "manifest", kManifestBytesMax + 1);
  if (!text && errno != EPERM) return not_intact(directory, path_error("open", "its manifest").message);
  if (!text || text->size() > kManifestBytesMax)
    return not_intact(
        directory,
        fmt::format("its manifest is not a regular file, or is larger than the limit of {} bytes", kManifestBytesMax));
  std::istringstream lines(*text);
  std::string name;
  if (!std::getline(lines, name) || !name.starts_with(kHeadOfAnyFormat))
    return not_intact(directory, "its manifest has an unknown format");
  if (name != kManifestHead && name != kClusterManifestHead)
    return IoError{IoErrorKind::foreign,
                   fmt::format("{} is a backup from a different version of Warren: restore it with that version, run "
                               "'warrenctl export_definitions' and consume the messages that you need; then run "
                               "'warrenctl import_definitions' with this version",
                               directory.string())};
  Manifest manifest{name == kManifestHead ? BackupKind::node : BackupKind::cluster, {}};
  std::uint32_t lines_crc = 0;
  for (FileSum wanted; lines >> name && name != "end" && lines >> wanted.bytes >> wanted.crc;) {
    if (name.starts_with('/') || name.find("..") != name.npos)
      return not_intact(directory, "its manifest lists a file outside the backup directory");
    manifest.files.emplace_back(name, wanted);
    lines_crc = crc32c(lines_crc, manifest_line(name, wanted));
  }
  std::uint32_t wanted_crc = 0;
  if (name != "end" || !(lines >> wanted_crc)) return not_intact(directory, "its manifest is incomplete");
  if (wanted_crc != lines_crc) return not_intact(directory, "its manifest does not match its checksum");
  if (IoResult sized = check_sizes(directory, manifest); !sized) return std::move(sized.error());
  return manifest;
}

// Checks each file of a backup, and copies it unless `to` is empty.
Result<BackupDescription, IoError> read_files(const fs::path& directory, const Manifest& manifest, const fs::path& to) {
  BackupDescription description{manifest.kind, {}};
  for (const auto& [name, wanted] : manifest.files) {
    const auto sum = copy_summed(directory / name, to.empty() ? to : to / name, UINT64_MAX, false);
    if (!sum) return sum.error();
    if (*sum != wanted) return not_intact(directory, fmt::format("the file {} does not match its checksum", name));
    if (name != kContentsName) continue;
    std::optional<std::string> contents = read_guarded(directory / name, wanted.bytes);
    if (!contents) return path_error("read", directory / name);
    description.contents = *std::move(contents);
  }
  return description;
}

// Root restores for the user of the service. Follows no link in the last part of `path`.
IoResult give_to_owner_of(const fs::path& data_dir, const fs::path& path) {
  struct stat owner {};
  if (::geteuid() != 0 || ::stat(data_dir.c_str(), &owner) != 0) return Done{};
  if (::lchown(path.c_str(), owner.st_uid, owner.st_gid) != 0) return path_error("change the owner of", path);
  return Done{};
}

// Fills the draft, and moves its parts into the data directory. rename() replaces a link instead of following it.
Result<BackupDescription, IoError> fill_and_move(const fs::path& directory, const Manifest& manifest,
                                                 const fs::path& draft, const fs::path& data_dir) {
  auto description = read_files(directory, manifest, draft);
  if (!description) return description;
  // The only node of a new cluster has no peers whose state could be newer, so it needs no marker.
  const fs::path marker = data_dir / kRestoredMarker;
  if (manifest.kind == BackupKind::node) {
    if (IoResult marked = write_text(draft / kRestoredMarker, directory.string() + '\n'); !marked)
      return marked.error();
  } else if (::unlink(marker.c_str()) != 0 && errno != ENOENT) {
    return path_error("remove", marker);
  }
  std::error_code error;
  for (fs::recursive_directory_iterator at(draft, error), end; !error && at != end; at.increment(error))
    if (IoResult given = give_to_owner_of(data_dir, at->path()); !given) return given.error();
  if (error) return path_error("list", draft, error.value());
  // The marker must be durable before the data is.
  if (manifest.kind == BackupKind::node && ::rename((draft / kRestoredMarker).c_str(), marker.c_str()) != 0)
    return path_error("create", marker);
  if (IoResult synced = sync_path(data_dir); !synced) return std::move(synced.error());
  for (const char* part : kDataParts)
    if (::rename((draft / part).c_str(), (data_dir / part).c_str()) != 0 && errno != ENOENT)
      return path_error("create", data_dir / part);
  if (IoResult synced = sync_path(data_dir); !synced) return std::move(synced.error());
  return description;
}

// The owner of the data directory can replace the draft by a link at any time. So it is opened once, must then still
// be a private directory of this process's user, and is reached only through that descriptor.
Result<BackupDescription, IoError> restore_through(const fs::path& directory, const Manifest& manifest,
                                                   const fs::path& draft, const fs::path& data_dir) {
  if (::mkdir(draft.c_str(), 0700) != 0) return path_error("create", draft);
  const FileDescriptor opened(::open(draft.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat about {};
  if (!opened.is_open() || ::fstat(opened.number(), &about) != 0) return path_error("open", draft);
  if (::geteuid() == 0 && about.st_uid != 0)
    return IoError{IoErrorKind::failed,
                   fmt::format("the new directory {} is not owned by root; run the restore as the owner of {}",
                               draft.string(), data_dir.string())};
  const std::string pinned = fmt::format("/proc/self/fd/{}", opened.number());
  auto restored = fill_and_move(directory, manifest, pinned, data_dir);
  if (restored) return restored;
  IoError error = std::move(restored.error());
  if (const std::size_t at = error.message.find(pinned); at != std::string::npos)
    error.message.replace(at, pinned.size(), draft.string());
  return error;
}

}  // namespace

Result<BackupWriter, IoError> BackupWriter::create(std::string data_dir, std::string directory,
                                                   const std::atomic<bool>& is_cancelled) {
  std::error_code error;
  const fs::path relative = fs::relative(directory, data_dir, error);
  if (!relative.empty() && *relative.begin() != "..")
    return IoError{IoErrorKind::failed, fmt::format("{} is inside the data directory", directory)};
  const bool is_new_directory = fs::create_directories(directory, error);
  if (is_new_directory) fs::permissions(directory, fs::perms::owner_all, error);
  if (error) return path_error("create", directory, error.value());
  if (!fs::is_empty(directory, error)) return IoError{IoErrorKind::failed, fmt::format("{} is not empty", directory)};
  return BackupWriter(std::move(data_dir), std::move(directory), is_new_directory, is_cancelled);
}

IoResult BackupWriter::add(const std::string& name, std::uint64_t valid_bytes) {
  const auto sum = copy_summed(fs::path(data_dir_) / name, fs::path(directory_) / name, valid_bytes, *is_cancelled_,
                               free_limit_bytes_);
  if (!sum) return sum.error();
  manifest_lines_ += manifest_line(name, *sum);
  bytes_ += std::min(sum->bytes, valid_bytes);
  return Done{};
}

Result<std::string, IoError> BackupWriter::create_store_directory() {
  const std::string path = directory_ + "/store";
  if (::mkdir(path.c_str(), 0700) != 0) return path_error("create", path);
  return path;
}

IoResult BackupWriter::check_progress() const {
  if (*is_cancelled_) return IoError{IoErrorKind::failed, "the node is shutting down"};
  const FileDescriptor target(::open(directory_.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat source {};
  if (::stat(data_dir_.c_str(), &source) != 0) return Done{};
  return check_room(source, target.number(), directory_, free_limit_bytes_);
}

IoResult BackupWriter::add_store() {
  std::error_code error;
  for (fs::directory_iterator at(directory_ + "/store", error), end; !error && at != end; at.increment(error))
    if (IoResult added = add_written("store/" + at->path().filename().string()); !added) return added;
  return error ? path_error("list", directory_ + "/store", error.value()) : sync_path(directory_ + "/store");
}

IoResult BackupWriter::add_written(const std::string& name) {
  const auto sum = copy_summed(fs::path(directory_) / name, {}, UINT64_MAX, *is_cancelled_);
  if (!sum) return sum.error();
  manifest_lines_ += manifest_line(name, *sum);
  bytes_ += sum->bytes;
  return sync_path(fs::path(directory_) / name);
}

IoResult BackupWriter::finish(BackupKind kind, std::string_view contents) {
  if (IoResult written = write_text(fs::path(directory_) / kContentsName, contents); !written) return written;
  if (IoResult added = add_written(kContentsName); !added) return added;
  const std::string_view head = kind == BackupKind::node ? kManifestHead : kClusterManifestHead;
  return write_text(fs::path(directory_) / "manifest",
                    fmt::format("{}\n{}end {}\n", head, manifest_lines_, crc32c(0, manifest_lines_)));
}

void BackupWriter::discard() {
  std::error_code ignored;
  fs::remove(fs::path(directory_) / "manifest", ignored);
  for (const char* part : kDataParts) fs::remove_all(fs::path(directory_) / part, ignored);
  fs::remove(fs::path(directory_) / kContentsName, ignored);
  if (is_new_directory_) fs::remove(directory_, ignored);
}

IoResult remove_backup(const std::string& directory) {
  std::error_code error;
  fs::remove(directory + "/manifest", error);
  if (!error) fs::remove_all(directory, error);
  if (error) return path_error("remove", directory, error.value());
  return Done{};
}

bool is_backup(const std::string& directory) {
  return read_guarded(fs::path(directory) / "manifest", kHeadOfAnyFormat.size()) == kHeadOfAnyFormat;
}

std::string backup_heading(WallSeconds started_s, std::string_view node) {
  return fmt::format("The backup started at {:%Y-%m-%d %H:%M:%S} UTC on node {}.",
                     fmt::gmtime(static_cast<std::time_t>(started_s)), node);
}

IoResult check_backup_directory(const std::string& directory) {
  fs::path existing = fs::absolute(directory);
  // The dot makes the call fail for a file that is not a directory.
  while (::access((existing / ".").c_str(), R_OK | W_OK | X_OK) != 0) {
    if (errno != ENOENT || !existing.has_relative_path()) return path_error("write backups to", directory);
    existing = existing.parent_path();
  }
  return Done{};
}

std::vector<ListedBackup> list_backups(const std::string& directory) {
  std::vector<ListedBackup> found;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    struct stat about {};
    if (::stat((at->path() / "store").c_str(), &about) == 0 && S_ISDIR(about.st_mode))
      found.push_back({at->path().filename().string(), std::nullopt, 0, about.st_mtime});
  }
  const auto age_of = [](const ListedBackup& one) { return std::tie(one.made_s, one.name); };
  std::ranges::sort(found, std::greater(), age_of);
  found.resize(std::min(found.size(), kListedBackupsMax));
  for (ListedBackup& one : found) {
    const auto manifest = read_manifest(fs::path(directory) / one.name);
    if (!manifest) continue;
    one.kind = manifest->kind;
    for (const auto& file : manifest->files) one.bytes += file.second.bytes;
    // Copying a directory changes its modification time.
    one.made_s = time_in_heading(fs::path(directory) / one.name).value_or(one.made_s);
  }
  std::ranges::stable_sort(found, std::greater(), &ListedBackup::made_s);
  return found;
}

IoResult refuse_parent_of_backups(const std::string& directory) {
  if (is_backup(directory)) return Done{};
  std::vector<ListedBackup> backups = list_backups(directory);
  std::erase_if(backups, [](const ListedBackup& one) { return !one.kind; });
  if (backups.empty()) return Done{};
  return IoError{IoErrorKind::failed,
                 fmt::format("{} is not a backup, but contains {}. Pass one of its subdirectories; the newest is {}",
                             directory, backups.size() == 1 ? "one" : fmt::format("{} backups", backups.size()),
                             (fs::path(directory) / backups.front().name).string())};
}

Result<BackupDescription, IoError> check_backup(const std::string& directory) {
  if (IoResult single = refuse_parent_of_backups(directory); !single) return std::move(single.error());
  const auto manifest = read_manifest(directory);
  if (!manifest) return manifest.error();
  return read_files(directory, *manifest, {});
}

Result<BackupDescription, IoError> restore_backup(const std::string& directory, const std::string& data_dir) {
  if (IoResult usable = refuse_rabbitmq_data(data_dir); !usable) return std::move(usable.error());
  if (IoResult single = refuse_parent_of_backups(directory); !single) return std::move(single.error());
  const auto manifest = read_manifest(directory);
  if (!manifest) return manifest.error();
  std::error_code error;
  fs::create_directories(data_dir, error);
  if (error) return path_error("create", data_dir, error.value());
  const auto lock = DirectoryLock::take(data_dir);
  if (!lock) return lock.error();
  if (IoResult given = give_to_owner_of(data_dir, fs::path(data_dir) / "lock"); !given) return given.error();
  for (const char* part : kDataParts)
    if (fs::exists(fs::path(data_dir) / part, error))
      return IoError{IoErrorKind::failed,
                     fmt::format("{} already contains a node's data; move it away first", data_dir)};
  const fs::path draft = fs::path(data_dir) / "restoring";
  fs::remove_all(draft, error);
  auto restored = restore_through(directory, *manifest, draft, data_dir);
  fs::remove_all(draft, error);
  return restored;
}

}  // namespace warren::persist
