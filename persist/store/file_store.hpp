// The store in files of its own.
//
//   index-0, index-1  a log of all changes, twice (index_log.hpp). It has the values of the small tables, and for each
//                     body its location and checksum
//   bodies            the values of the table of bodies (body_file.hpp)
//
// A commit writes its bodies, syncs them, and then appends one batch to the index. Space of replaced or erased bodies
// is reused after that batch is durable. The index is also in memory.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.hpp"
#include "persist/file.hpp"
#include "persist/store.hpp"
#include "persist/store/body_file.hpp"
#include "persist/store/index_log.hpp"
#include "persist/store/packed_map.hpp"

namespace warren::persist {

struct FileStoreSettings {
  std::uint64_t salt_seed = 0;  // see WalSettings
  bool compact = false;         // first return unused space to the disk
  bool read_only = false;       // repair nothing, and refuse commits
};

class FileStore final : public Store {
 public:
  // Reads the index, but no bodies, and repairs a damaged index. Damage is no error. Returns IoErrorKind::foreign for
  // files of a newer version. Requires: the folder outlives the store.
  static Result<std::unique_ptr<FileStore>, IoError> open(Folder& folder, const FileStoreSettings& settings);

  IoResult commit(const StoreBatch& batch) override;
  Result<bool, IoError> get(StoreTable table, std::string_view key, ByteBuffer& value) override;
  Result<std::uint64_t, IoError> scan(StoreTable table, std::string_view from, const Visit& visit) override;
  IoResult scan_keys(StoreTable table, std::string_view from, const VisitKey& visit) override;

  // Between the two calls no body that exists at the first one is overwritten, so that the file can be copied while
  // commits continue. Requires: on the thread that commits.
  void pin_bodies() { pinned_.emplace(); }
  void unpin_bodies();

  // Space that later commits can use without taking more of the disk. Callable from any thread.
  std::uint64_t reusable_bytes() const { return reusable_bytes_.load(std::memory_order_relaxed); }
  // Damage that open() found, and what it did, for the log.
  const std::vector<std::string>& messages() const { return messages_; }

 private:
  struct Entry;

  FileStore(Folder& folder, const FileStoreSettings& settings, BodyFile bodies)
      : folder_(folder), settings_(settings), salts_(settings.salt_seed), body_file_(std::move(bodies)) {}

  IoResult load();
  void restore_body_file();
  void repair();
  IoResult append(ByteBuffer& entries);
  IoResult replace_log(std::uint64_t payload_bytes);
  void apply(std::string_view payload, std::vector<BodyLocation>& replaced);
  void apply(const Entry& entry, std::vector<BodyLocation>& replaced);
  template <class VisitEntry>
  void for_each_entry(VisitEntry&& visit) const;
  PackedMap& entries(StoreTable table) { return tables_[static_cast<std::uint8_t>(table)]; }

  Folder& folder_;
  FileStoreSettings settings_;
  Rng salts_;
  BodyFile body_file_;
  std::optional<std::vector<BodyLocation>> pinned_;  // erased, and not released yet
  IndexLogState log_state_;
  std::optional<IndexLogWriter> log_;  // none: the next commit must write a new log first
  std::uint64_t log_room_ = 0;         // allocated in the current log beyond its first entries

  std::mutex mutex_;                              // for the tables, which commit() changes while others read
  std::array<PackedMap, kTableLast + 1> tables_;  // the table of bodies has their locations
  std::atomic<std::uint64_t> reusable_bytes_ = 0;
  std::vector<std::string> messages_;
};

}  // namespace warren::persist
