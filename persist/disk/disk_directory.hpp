// Implements the Directory interface on a POSIX file system, and the lock of a data directory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persist/disk/disk_file.hpp"
#include "persist/file.hpp"

namespace warren::persist {

// A directory on a POSIX file system. Thread-safe. Returns IoErrorKind::no_space if the disk is full or a quota is used
// up.
class DiskDirectory : public Directory {
 public:
  // Creates the directory and its parents if they do not exist.
  static Result<std::unique_ptr<DiskDirectory>, IoError> open(const std::string& path);

  Result<std::unique_ptr<File>, IoError> open(std::string_view name) override;
  // Creates a file, and writes zeros instead of only allocating the space: later writes then change no metadata, which
  // makes fsyncs faster. Fails if the name exists.
  Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) override;
  IoResult rename(std::string_view from, std::string_view to) override;
  IoResult remove(std::string_view name) override;
  Result<std::vector<std::string>, IoError> list() override;

 private:
  DiskDirectory(std::string path, FileDescriptor directory)
      : path_(std::move(path)), directory_(std::move(directory)) {}

  std::string path_of(std::string_view name) const { return path_ + "/" + std::string(name); }
  IoResult sync_names();

  std::string path_;
  FileDescriptor directory_;
};

// Lets only one process use a data directory. The lock is held until destruction. The system releases it when the
// process ends in any way.
class DirectoryLock {
 public:
  // Takes the lock. Fails if it is already held, by this process or another. Requires: the directory exists.
  static Result<DirectoryLock, IoError> take(const std::string& directory);

 private:
  explicit DirectoryLock(FileDescriptor file) : file_(std::move(file)) {}

  FileDescriptor file_;
};

}  // namespace warren::persist
