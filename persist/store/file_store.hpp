// The store on a disk.
//
//   index-0.mdb, index-1.mdb  two LMDB environments with the same records (lmdb_index.hpp). A key begins with its
//                             table number. The record of a body stores its location and checksum
//   bodies                    the values of the table of bodies (body_file.hpp)
//
// A commit writes its bodies, fsyncs them, and then commits to the index. Space of replaced or erased bodies is reused
// after both files of the index contain that commit.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persist/file.hpp"
#include "persist/store.hpp"
#include "persist/store/body_file.hpp"

namespace warren::persist {

class LmdbIndex;

struct FileStoreSettings {
  bool compact = false;    // return unused space to the disk when the store is opened
  bool read_only = false;  // repair nothing, and refuse commits
};

class FileStore final : public Store {
 public:
  // Opens the store: reads the index, but no bodies, and repairs a damaged index. Damage is not an error. Returns
  // IoErrorKind::foreign for files of another version. Starts child processes and waits for them. Requires: `directory`
  // is the directory at `path`, and outlives the store.
  static Result<std::unique_ptr<FileStore>, IoError> open(Directory& directory, const std::string& path,
                                                          const FileStoreSettings& settings);
  ~FileStore() override;

  IoResult commit(const StoreBatch& batch) override;
  Result<bool, IoError> get(StoreTable table, std::string_view key, ByteBuffer& value) override;
  Result<std::uint64_t, IoError> scan(StoreTable table, std::string_view from, const Visit& visit) override;
  IoResult scan_keys(StoreTable table, std::string_view from, const VisitKey& visit) override;

  // While the bodies are pinned, no body that existed at pin_bodies() is overwritten, so the file can be copied while
  // commits continue. Requires: called on the thread that commits.
  void pin_bodies() { pinned_.emplace(); }
  void unpin_bodies();
  // The locations of all bodies, sorted by key. Returns IoErrorKind::corrupt if the index has lost records.
  using BodyLocations = std::vector<std::pair<std::string, BodyLocation>>;
  Result<BodyLocations, IoError> body_locations();
  // Reads a body even if a commit has erased it since. Callable from any thread. Requires: no commit came between
  // pin_bodies() and body_locations(), and the bodies are still pinned.
  IoResult read_pinned(const BodyLocations& locations, std::string_view key, ByteBuffer& value) const;

  // Returns the reusable space to the file system, for other files. Requires: called on the thread that commits.
  void return_free_space();
  // Space that later commits can use without taking more of the disk. Callable from any thread.
  std::uint64_t reusable_bytes() const { return reusable_bytes_.load(std::memory_order_relaxed); }
  // Log messages about the damage that open() found and how it was handled.
  const std::vector<std::string>& messages() const { return messages_; }

 private:
  FileStore(const FileStoreSettings& settings, BodyFile bodies, std::unique_ptr<LmdbIndex> index);

  IoResult restore_body_file();
  // Runs an index operation. If it fails for lack of space, returns the body file's free pages to the file system and
  // runs it again.
  template <class Step>
  auto with_space(const Step& step);
  void release(const std::vector<BodyLocation>& bodies);
  // Visits the records of one table as the index stores them.
  Result<std::uint64_t, IoError> scan_index(StoreTable table, std::string_view from, const Visit& visit);

  FileStoreSettings settings_;
  BodyFile body_file_;
  std::unique_ptr<LmdbIndex> index_;
  std::optional<std::vector<BodyLocation>> pinned_;  // bodies erased while pinned, and not released yet
  std::vector<BodyLocation> uncertain_;              // bodies of a failed commit, to which an index file may refer
  std::atomic<std::uint64_t> reusable_bytes_ = 0;
  std::vector<std::string> messages_;
};

}  // namespace warren::persist
