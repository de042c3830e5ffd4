// The store's index: ordered records in two LMDB environments, so that damage to one file loses nothing.
//
// A commit writes and fsyncs one file, then the other. At every instant one of them is complete and durable, so a
// commit needs one fsync per file where LMDB alone needs two. Readers use the file that is not being written.
//
// The files of an earlier process are never written. The index starts in memory (index_loader.hpp), and copies of it
// replace both files before the first commit. A file that fails later is replaced by a copy of the other one.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "persist/file.hpp"
#include "persist/store/index_loader.hpp"
#include "persist/store/lmdb_environment.hpp"

namespace warren::persist {

// Only one thread at a time may modify the index. get() and scan() may run concurrently with it.
class LmdbIndex {
 public:
  // Requires: `directory` is the directory at `path`, and outlives the index.
  LmdbIndex(Directory& directory, std::string path, LoadedIndex loaded);

  // Erases a record that the loader has salvaged by mistake. Requires: called before repair().
  IoResult discard(std::string key);
  // Makes the loaded records durable, and replaces damaged files, unless `is_read_only` is set. Returns lines for the
  // log.
  std::vector<std::string> repair(bool is_read_only);
  // Whether records were missing or outdated at the start.
  bool has_loss() const { return has_loss_; }

  // Prepares for a commit by replacing any index file that is not current. After it succeeds, both files contain
  // exactly the successful commits.
  IoResult prepare();
  // Applies the changes in order, and returns the records that they replaced or erased. Durable on return. After an
  // error readers see none of the changes, but a restart may find all of them until prepare() succeeds.
  Result<std::vector<IndexRecord>, IoError> commit(std::span<const IndexRecord> changes);

  // get() and scan() work as in LmdbEnvironment. The visitor must not call the index.
  Result<std::optional<std::string>, IoError> get(std::string_view key);
  Result<std::uint64_t, IoError> scan(std::string_view from, const LmdbEnvironment::Visit& visit);

 private:
  // These functions require that write_mutex_ is held.
  IoResult replace_files();
  IoResult replace_file(std::size_t copy);
  IoResult write_draft(bool needs_reserve);
  bool can_overwrite(std::size_t copy);
  Result<std::vector<IndexRecord>, IoError> commit_to(std::size_t copy, std::span<const IndexRecord> changes,
                                                      std::uint64_t sequence);
  void close_file(std::size_t copy, const IoError& why);
  void read_from(LmdbEnvironment& environment);

  Directory& directory_;
  const std::string path_;
  bool has_loss_;

  std::mutex write_mutex_;  // guards the next members; lock before read_mutex_
  // The loaded records; null after the first file is written.
  std::unique_ptr<LmdbEnvironment> in_memory_;
  // The environments of the two index files. A null entry must be replaced before the next commit.
  std::array<std::unique_ptr<LmdbEnvironment>, 2> files_;
  std::array<IndexFileStatus, 2> statuses_;  // status of each file on disk
  // An error in one file that failed no commit or read, because the other file worked. prepare() returns it once.
  std::optional<IoError> unreported_;

  std::mutex read_mutex_;  // held while `readable_` is used
  // The environment that readers use, which contains exactly the successful commits. Changed only while both mutexes
  // are held.
  LmdbEnvironment* readable_;
};

}  // namespace warren::persist
