// A backup: files of a data directory, a text file `contents` for operators, and a manifest with their sizes and
// checksums.
//
// The manifest is written last, so a backup without it is incomplete. It is text:
//
//   warren-backup 4        followed by " cluster" in a backup of a cluster
//   NAME BYTES CRC32C      for each file; the checksum is decimal
//   end CRC32C             of the lines of the files
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.hpp"
#include "persist/io_error.hpp"

namespace warren::persist {

// A data directory that was restored from a node's backup contains this file until the node has rejoined its cluster.
inline constexpr std::string_view kRestoredMarker = "restored";

enum class BackupKind : std::uint8_t {
  node,     // the files of one node, with its identity
  cluster,  // only a store, with which any node founds a new cluster
};

struct BackupDescription {
  BackupKind kind = BackupKind::node;
  std::string contents;  // a description of the backup for operators
};

class BackupWriter {
 public:
  // Creates the backup directory, which only its owner can read. Fails unless that directory is new or empty, and
  // outside of the data directory. Copying fails once `is_cancelled` is set, which must outlive the writer.
  static Result<BackupWriter, IoError> create(std::string data_dir, std::string directory,
                                              const std::atomic<bool>& is_cancelled);

  // Sets the node's disk_free_limit. A backup on the same disk fails before it would raise the disk alarm.
  void set_free_limit(std::uint64_t bytes) { free_limit_bytes_ = bytes; }

  // Copies a file, named relative to the data directory. The copy contains zeros after `valid_bytes`.
  IoResult add(const std::string& name, std::uint64_t valid_bytes = UINT64_MAX);
  // Creates an empty directory in which the caller can write a store instead of copying one, and returns its path.
  Result<std::string, IoError> create_store_directory();
  // Returns an error if the caller must stop writing, because the backup was cancelled or is filling the node's disk.
  IoResult check_progress() const;
  // Adds the files in the directory from create_store_directory(). Requires: the store is closed.
  IoResult add_store();
  // Completes the backup and makes it durable.
  IoResult finish(BackupKind kind, std::string_view contents);
  // Removes all files of the backup, and its directory if create() made it.
  void discard();
  std::uint64_t bytes() const { return bytes_; }

 private:
  BackupWriter(std::string data_dir, std::string directory, bool is_new_directory,
               const std::atomic<bool>& is_cancelled)
      : data_dir_(std::move(data_dir)),
        directory_(std::move(directory)),
        is_new_directory_(is_new_directory),
        is_cancelled_(&is_cancelled) {}

  // Adds a file that is already in the backup directory to the manifest.
  IoResult add_written(const std::string& name);

  std::string data_dir_;
  std::string directory_;
  bool is_new_directory_;
  const std::atomic<bool>* is_cancelled_;
  std::uint64_t free_limit_bytes_ = 0;
  std::string manifest_lines_;
  std::uint64_t bytes_ = 0;
};

// Whether the directory contains the manifest of a backup. Does not read the other files.
bool is_backup(const std::string& directory);

// The first line of a backup's contents, from which list_backups() reads the time.
std::string backup_heading(WallSeconds started_s, std::string_view node);

// Fails if backups can be neither listed nor written in the directory. It need not exist if it can be created.
IoResult check_backup_directory(const std::string& directory);

// A subdirectory of the directory in which backups are kept.
struct ListedBackup {
  std::string name;
  // The kind of a complete backup; none if the backup is being written, was interrupted or lacks files.
  std::optional<BackupKind> kind;
  std::uint64_t bytes = 0;  // total size of the files; 0 without a `kind`
  // When the backup was made, according to its `contents` file, or else the directory's modification time.
  WallSeconds made_s = 0;
};

// Returns the backups in the directory, the newest first, and at most kListedBackupsMax. Checks the
// sizes of their files, but not their checksums. Returns none if the directory cannot be read.
inline constexpr std::size_t kListedBackupsMax = 1000;
std::vector<ListedBackup> list_backups(const std::string& directory);

// Fails if the directory is the parent of backups, which operators easily pass instead of a single backup. The error
// names the newest backup.
IoResult refuse_parent_of_backups(const std::string& directory);

// Removes the directory of a backup. If that is interrupted, the remains do not look like a complete backup.
IoResult remove_backup(const std::string& directory);

// Reads all files of a backup. Returns IoErrorKind::corrupt if it is incomplete or damaged.
Result<BackupDescription, IoError> check_backup(const std::string& directory);

// Copies a backup to a data directory, and gives the files to the owner of that directory. Fails without a change if
// the backup is damaged, or the data directory is in use or contains data, including RabbitMQ's.
Result<BackupDescription, IoError> restore_backup(const std::string& directory, const std::string& data_dir);

}  // namespace warren::persist
