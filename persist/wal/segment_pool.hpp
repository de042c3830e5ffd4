// A pool of WAL files whose contents are no longer needed, kept for reuse.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "persist/file.hpp"
#include "persist/wal/wal.hpp"

namespace warren::persist {

// A WAL file that is allocated at its full size. `file` is null until the file is opened.
struct PooledFile {
  std::string name;
  std::shared_ptr<File> file;
};

// A file to create in advance, on any thread: creation waits for the disk.
struct Preallocation {
  std::string name;
  std::uint64_t bytes = 0;

  // Creates the file. Thread-safe.
  Result<PooledFile, IoError> create(Directory& directory) const;
};

// The files of one WAL that can be reused, and the names of new files.
class SegmentPool {
 public:
  SegmentPool(Directory& directory, const WalSettings& settings, std::uint64_t next_slot)
      : directory_(&directory), settings_(settings), next_file_number_(next_slot) {}

  std::size_t size() const { return files_.size(); }

  // While `on`, the pool neither creates nor removes files. The caller must do both, using next_preallocation() and
  // take_obsolete().
  void delegate_files(bool on) { delegates_files_ = on; }
  bool delegates_files() const { return delegates_files_; }
  // Whether the pool is empty and waits for the caller to supply a preallocated file.
  bool awaits_file() const { return delegates_files_ && files_.empty() && !preallocation_error_; }
  // Returns the names of the files that the caller must remove.
  std::vector<std::string> take_obsolete() { return std::exchange(obsolete_, {}); }

  // Returns a file for reuse, or creates one.
  Result<PooledFile, IoError> take();
  // Creates a file whose size differs from the usual segment size.
  Result<PooledFile, IoError> create(std::uint64_t bytes);
  // Keeps a file for reuse, or deletes it if there are enough or its size differs from segment_bytes. If the deletion
  // fails, the next start finds the file again.
  void put(PooledFile pooled, std::uint64_t bytes);
  void remove(const std::string& name);

  // Returns a file that should be created in advance, if any. Returns no further one until add_preallocated() is
  // called.
  std::optional<Preallocation> next_preallocation();
  void add_preallocated(Result<PooledFile, IoError> made);

 private:
  std::string next_name();

  Directory* directory_;
  WalSettings settings_;
  std::uint64_t next_file_number_;
  bool is_preallocating_ = false;
  bool delegates_files_ = false;
  // Why the last preallocation failed; kept until the pool gets a file again.
  std::optional<IoError> preallocation_error_;
  std::vector<PooledFile> files_;
  std::vector<std::string> obsolete_;
};

}  // namespace warren::persist
