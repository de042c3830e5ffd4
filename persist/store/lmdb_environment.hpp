// One LMDB environment with the records of the store's index.
//
// LMDB trusts its file, so this class opens only files that this process has written. It uses neither LMDB's locks nor
// its fsyncs: one thread at a time uses an environment, and the owner of the file fsyncs it.
#pragma once

#include <lmdb.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persist/file.hpp"
#include "persist/store/index_record.hpp"

namespace warren::persist {

inline std::string_view as_view(const MDB_val& bytes) {
  return {static_cast<const char*>(bytes.mv_data), bytes.mv_size};
}

// Returns an error for the operator unless the process can map this many more bytes of the index.
IoResult check_address_space(std::uint64_t bytes);

class LmdbEnvironment {
 public:
  using Opened = Result<std::unique_ptr<LmdbEnvironment>, IoError>;
  // Returns an empty environment that needs no disk.
  static Opened create_in_memory();
  // Opens an environment on disk. Requires: `file` is the file at `path`, and copy_to() has filled it with records that
  // `summary` describes.
  static Opened open(std::string path, std::unique_ptr<File> file, const IndexSummary& summary);
  LmdbEnvironment(const LmdbEnvironment&) = delete;
  ~LmdbEnvironment() { mdb_env_close(environment_); }

  // Applies the changes in order, in one transaction. Returns the records that they replaced or erased. Not durable
  // before sync(). After IoErrorKind::no_space the environment is unchanged and usable.
  Result<std::vector<IndexRecord>, IoError> commit(std::span<const IndexRecord> changes, std::uint64_t sequence);
  IoResult sync() { return file_->sync(); }

  // Returns the key's value, nullopt for a missing key, and IoErrorKind::corrupt for a damaged record.
  Result<std::optional<std::string>, IoError> get(std::string_view key);
  // Visits records from `from` on in order, until visit returns false. Skips damaged ones and returns their number.
  // Requires: from > kSummaryKey.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  Result<std::uint64_t, IoError> scan(std::string_view from, const Visit& visit);

  // Overwrites the beginning of a file with this environment. May run concurrently with get() and scan().
  IoResult copy_to(File& target) const;
  // Extends this environment's file, or a copy of it, so that some more commits need no more space from the file
  // system.
  IoResult reserve_space(File& file) const;

  const IndexSummary& summary() const { return summary_; }
  std::uint64_t used_bytes() const { return used_bytes_; }

 private:
  using Transaction = std::unique_ptr<MDB_txn, void (*)(MDB_txn*)>;

  LmdbEnvironment(std::string path, std::unique_ptr<File> file) : path_(std::move(path)), file_(std::move(file)) {}
  // The next three functions return LMDB error numbers.
  int begin(unsigned flags, Transaction& transaction);
  int write(std::span<const IndexRecord> changes, IndexSummary& summary, std::vector<IndexRecord>& replaced);
  int change(MDB_txn* transaction, const IndexRecord& record, IndexSummary& summary,
             std::vector<IndexRecord>& replaced) const;

  void measure();
  void remap();
  void release_pages();
  IoError error_of(std::string_view action, int number) const;

  const std::string path_;
  const std::unique_ptr<File> file_;
  MDB_env* environment_ = nullptr;
  MDB_dbi database_ = 0;
  IndexSummary summary_;          // summary as of the last commit
  std::uint64_t used_bytes_ = 0;  // the size of the data, up to the last page that LMDB has allocated
  std::uint64_t map_bytes_ = 0;   // the size of LMDB's memory map; at least used_bytes_
  std::uint64_t gets_ = 0;
};

}  // namespace warren::persist
