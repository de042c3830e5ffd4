#include "persist/store/lmdb_index.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "persist/disk/disk_file.hpp"

namespace warren::persist {
namespace {

constexpr std::string_view kDraftName = "index.new";
// A larger index does not wait in memory for the first commit.
constexpr std::uint64_t kInMemoryBytesMax = 4 << 20;

std::string damaged_name(std::string_view name, const LmdbEnvironment& replacement) {
  return fmt::format("damaged-{}-{}", replacement.summary().sequence, name);
}

}  // namespace

LmdbIndex::LmdbIndex(Directory& directory, std::string path, LoadedIndex loaded)
    : directory_(directory),
      path_(std::move(path)),
      has_loss_(loaded.has_loss),
      in_memory_(std::move(loaded.environment)),
      statuses_(loaded.files),
      readable_(in_memory_.get()) {}

// ---- the start ----

IoResult LmdbIndex::discard(std::string key) {
  has_loss_ = true;
  const IndexRecord erase{std::move(key)};
  auto replaced = in_memory_->commit({&erase, 1}, in_memory_->summary().sequence);
  return replaced ? IoResult(Done{}) : std::move(replaced.error());
}

std::vector<std::string> LmdbIndex::repair(bool is_read_only) {
  const std::scoped_lock lock(write_mutex_);
  const std::array<IndexFileStatus, 2> found = statuses_;
  IoResult outcome = Done{};
  if (is_read_only) {
    outcome = IoError{IoErrorKind::failed, "the store is opened for reading only"};
  } else if (found != std::array{IndexFileStatus::missing, IndexFileStatus::missing}) {
    bool can_wait = in_memory_->used_bytes() <= kInMemoryBytesMax;
    for (std::size_t copy = 0; copy < found.size(); ++copy) {
      // The last commit may come from a process that was killed before its fsync.
      const auto file = directory_.open(kIndexNames[copy]);
      can_wait &= found[copy] == IndexFileStatus::current && file && (*file)->sync();
    }
    if (!can_wait) outcome = replace_files();
  }
  std::vector<std::string> lines;
  if (has_loss_)
    lines.emplace_back("store: index: no index file is intact: definitions and paged-out messages may be missing");
  for (std::size_t copy = 0; copy < found.size(); ++copy) {
    if (found[copy] != IndexFileStatus::damaged) continue;
    std::string line =
        fmt::format("store: {} is corrupt, or a power failure interrupted its commit: {}", kIndexNames[copy],
                    outcome ? "restored" : "not restored yet: " + outcome.error().message);
    const std::string kept = damaged_name(kIndexNames[copy], *readable_);
    if (outcome && directory_.open(kept)) line += "; the old file is kept as " + kept;
    lines.push_back(std::move(line));
  }
  return lines;
}

// ---- replacing files ----

IoResult LmdbIndex::prepare() {
  const std::scoped_lock lock(write_mutex_);
  IoResult outcome = replace_files();
  // The caller logs the error, and tries again.
  if (outcome && unreported_) return *std::exchange(unreported_, std::nullopt);
  return outcome;
}

// The only current file is replaced last.
IoResult LmdbIndex::replace_files() {
  const std::size_t first = statuses_[0] == IndexFileStatus::current ? 1 : 0;
  for (const std::size_t copy : {first, 1 - first})
    if (!files_[copy])
      if (IoResult outcome = replace_file(copy); !outcome) return outcome;
  return Done{};
}

IoResult LmdbIndex::replace_file(std::size_t copy) {
  const std::string_view name = kIndexNames[copy];
  const bool has_fallback = can_overwrite(copy);
  IoResult outcome = write_draft(has_fallback);
  if (!outcome && outcome.error().kind == IoErrorKind::no_space && has_fallback) {
    // The old file becomes the draft. Its space is never free, so no other program can take it.
    statuses_[copy] = IndexFileStatus::missing;
    outcome = directory_.rename(name, kDraftName);
    if (outcome) outcome = write_draft(false);
  }
  if (outcome && statuses_[copy] == IndexFileStatus::damaged) {
    statuses_[copy] = IndexFileStatus::missing;
    outcome = directory_.rename(name, damaged_name(name, *readable_));
  }
  if (outcome) outcome = directory_.rename(kDraftName, name);
  if (!outcome) return outcome;
  statuses_[copy] = IndexFileStatus::current;
  auto file = directory_.open(name);
  if (!file) return std::move(file.error());
  auto opened = LmdbEnvironment::open(fmt::format("{}/{}", path_, name), std::move(*file), readable_->summary());
  if (!opened) return std::move(opened.error());
  files_[copy] = std::move(*opened);
  read_from(*files_[copy]);
  in_memory_.reset();
  return Done{};
}

bool LmdbIndex::can_overwrite(std::size_t copy) {
  if (statuses_[1 - copy] != IndexFileStatus::current) return false;
  const auto file = directory_.open(kIndexNames[copy]);
  return file && (*file)->size() >= readable_->used_bytes();
}

// Reuses the space of a draft that an earlier attempt has left.
IoResult LmdbIndex::write_draft(bool needs_reserve) {
  // Directory::create() would fsync twice for a name that does not stay.
  const std::string path = fmt::format("{}/{}", path_, kDraftName);
  if (!FileDescriptor(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640)).is_open())
    return errno_error("create", path, errno);
  auto draft = directory_.open(kDraftName);
  if (!draft) return std::move(draft.error());
  if (IoResult outcome = readable_->copy_to(**draft); !outcome) return outcome;
  if (IoResult outcome = readable_->reserve_space(**draft); !outcome && needs_reserve) return outcome;
  return (*draft)->sync();
}

// Requires: the other file is open.
void LmdbIndex::close_file(std::size_t copy, const IoError& why) {
  read_from(*files_[1 - copy]);
  files_[copy].reset();
  statuses_[copy] = why.kind == IoErrorKind::corrupt ? IndexFileStatus::damaged : IndexFileStatus::outdated;
}

void LmdbIndex::read_from(LmdbEnvironment& environment) {
  const std::scoped_lock lock(read_mutex_);
  readable_ = &environment;
}

// ---- commits ----

Result<std::vector<IndexRecord>, IoError> LmdbIndex::commit(std::span<const IndexRecord> changes) {
  const std::scoped_lock lock(write_mutex_);
  if (IoResult outcome = replace_files(); !outcome) return std::move(outcome.error());
  const std::uint64_t sequence = readable_->summary().sequence + 1;
  auto replaced = commit_to(0, changes, sequence);
  if (!replaced) return replaced;
  // The first file has the commit, so it counts. No further one does before the second file has it too.
  if (auto second = commit_to(1, changes, sequence); !second) {
    close_file(1, second.error());
    unreported_ = std::move(second.error());
    (void)replace_files();
  }
  return replaced;
}

Result<std::vector<IndexRecord>, IoError> LmdbIndex::commit_to(std::size_t copy, std::span<const IndexRecord> changes,
                                                               std::uint64_t sequence) {
  read_from(*files_[1 - copy]);
  auto replaced = files_[copy]->commit(changes, sequence);
  if (!replaced && replaced.error().kind == IoErrorKind::no_space) return replaced;
  // After a failed fsync the kernel may drop the written pages, so the file is not used again.
  if (replaced)
    if (IoResult outcome = files_[copy]->sync(); !outcome) replaced = std::move(outcome.error());
  if (!replaced) close_file(copy, replaced.error());
  return replaced;
}

// ---- reading ----

Result<std::optional<std::string>, IoError> LmdbIndex::get(std::string_view key) {
  {
    const std::scoped_lock lock(read_mutex_);
    if (auto found = readable_->get(key); found && *found) return found;
  }
  // A file that was damaged since the start may hide the record. Keys are rarely missing, so this may wait for a
  // commit.
  const std::scoped_lock writing(write_mutex_);
  std::unique_lock reading(read_mutex_);
  auto found = readable_->get(key);
  if ((found && *found) || !files_[0] || !files_[1]) return found;
  const std::size_t suspect = readable_ == files_[0].get() ? 0 : 1;
  auto other = files_[1 - suspect]->get(key);
  if (!other || (found && !*other)) return found;
  reading.unlock();
  unreported_ = IoError{IoErrorKind::corrupt,
                        fmt::format("{}/{} was corrupt and is being restored", path_, kIndexNames[suspect])};
  close_file(suspect, *unreported_);
  return other;
}

Result<std::uint64_t, IoError> LmdbIndex::scan(std::string_view from, const LmdbEnvironment::Visit& visit) {
  const std::scoped_lock lock(read_mutex_);
  return readable_->scan(from, visit);
}

}  // namespace warren::persist
