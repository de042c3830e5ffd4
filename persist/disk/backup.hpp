// A backup: copies of the files of a data directory, and a manifest with their sizes and checksums.
//
// The manifest is written last, so a backup without it is incomplete. It is text:
//
//   warren-backup 4
//   NAME BYTES CRC32C      for each file; the checksum is decimal
//   end
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "persist/io_error.hpp"

namespace warren::persist {

// A restored data directory has this file until its node has rejoined its cluster.
inline constexpr std::string_view kRestoredMarker = "restored";

class BackupWriter {
 public:
  // Creates the folder, which only its owner can read. Fails unless it is new or empty, and outside of the data
  // directory. Copying fails once `is_cancelled` is set, which must outlive the writer.
  static Result<BackupWriter, IoError> create(std::string data_dir, std::string folder,
                                              const std::atomic<bool>& is_cancelled);

  // Copies a file, named relative to the data directory. The copy has zeros behind `valid_bytes`.
  IoResult add(const std::string& name, std::uint64_t valid_bytes = UINT64_MAX);
  // Completes the backup and makes it durable.
  IoResult finish();
  // Removes the copies.
  void discard();
  std::uint64_t bytes() const { return bytes_; }

 private:
  BackupWriter(std::string data_dir, std::string folder, const std::atomic<bool>& is_cancelled)
      : data_dir_(std::move(data_dir)), folder_(std::move(folder)), is_cancelled_(&is_cancelled) {}

  std::string data_dir_;
  std::string folder_;
  const std::atomic<bool>* is_cancelled_;
  std::string manifest_lines_;
  std::uint64_t bytes_ = 0;
};

// Whether the folder has the manifest of a backup. Does not read the other files.
bool is_backup(const std::string& folder);

// Reads all files of a backup. Returns IoErrorKind::corrupt if it is incomplete or damaged.
IoResult check_backup(const std::string& folder);

// Copies a backup to a data directory, and gives the files to the owner of that directory. Fails without a change if
// the backup is damaged, or the directory is in use or has data, also RabbitMQ's.
IoResult restore_backup(const std::string& folder, const std::string& data_dir);

}  // namespace warren::persist
