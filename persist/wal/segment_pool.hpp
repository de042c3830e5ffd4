// WAL files without needed contents, kept for reuse.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "persist/file.hpp"
#include "persist/wal/wal.hpp"

namespace warren::persist {

// A file of full size. `file` is null until it is needed.
struct PooledFile {
  std::string name;
  std::shared_ptr<File> file;
};

// A file to create in advance, on any thread: creation waits for the disk.
struct Preallocation {
  std::string name;
  std::uint64_t bytes = 0;

  // Thread-safe.
  Result<PooledFile, IoError> create(Folder& folder) const;
};

// The files of one WAL that can be reused, and the names of new files.
class SegmentPool {
 public:
  SegmentPool(Folder& folder, const WalSettings& settings, std::uint64_t next_slot)
      : folder_(&folder), settings_(settings), next_file_number_(next_slot) {}

  std::size_t size() const { return files_.size(); }

  // Returns a file for reuse, or creates one.
  Result<PooledFile, IoError> take();
  // Creates a file of another size.
  Result<PooledFile, IoError> create(std::uint64_t bytes);
  // Keeps a file for reuse, or deletes it if there are enough or its size differs from segment_bytes. If the deletion
  // fails, the next start finds the file again.
  void put(PooledFile pooled, std::uint64_t bytes);
  void remove(const std::string& name);

  // A file that should be created in advance. Returns no other one before add_preallocated().
  std::optional<Preallocation> next_preallocation();
  void add_preallocated(Result<PooledFile, IoError> made);

 private:
  std::string next_name();

  Folder* folder_;
  WalSettings settings_;
  std::uint64_t next_file_number_;
  bool is_preallocating_ = false;
  std::vector<PooledFile> files_;
};

}  // namespace warren::persist
