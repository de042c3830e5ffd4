#include "persist/store/index_loader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "persist/store/index_reader.hpp"

namespace warren::persist {
namespace {

// LMDB keeps the changed pages of a transaction on the heap.
constexpr std::size_t kLoadBatchBytes = 256 << 10;

struct SourceFile {
  std::string path;
  std::unique_ptr<File> file = {};  // null: missing, or it cannot be opened
  IndexFileState state = {};
  std::optional<IoError> error = {};

  std::uint64_t sequence() const { return state.summary ? state.summary->sequence : 0; }
};

// Adds the intact records of a file to an environment, which takes the sequence of the file if that is higher.
Result<IndexFileState, IoError> copy_records(const SourceFile& source, ReadOrder order, LmdbEnvironment& target) {
  std::vector<IndexRecord> batch;
  std::size_t bytes = 0;
  const auto commit = [&](std::uint64_t sequence) -> IoResult {
    auto replaced = target.commit(batch, std::max(sequence, target.summary().sequence));
    batch.clear();
    bytes = 0;
    return replaced ? IoResult(Done{}) : std::move(replaced.error());
  };
  auto state = read_index_file(source.path, source.file->size(), order, [&](IndexRecord record) -> IoResult {
    bytes += sizeof record + record.key.size() + record.value->size();
    batch.push_back(std::move(record));
    return bytes < kLoadBatchBytes ? Done{} : commit(0);
  });
  if (!state) return state;
  if (IoResult outcome = commit(state->summary ? state->summary->sequence : 0); !outcome)
    return std::move(outcome.error());
  return state;
}

// Sets the state or the error of a file. Its records go to `target`, unless that is null.
void examine(SourceFile& source, LmdbEnvironment* target) {
  const auto ignore = [](const IndexRecord&) -> IoResult { return Done{}; };
  auto state = target != nullptr ? copy_records(source, ReadOrder::ascending, *target)
                                 : read_index_file(source.path, source.file->size(), ReadOrder::ascending, ignore);
  if (state)
    source.state = *state;
  else
    source.error = std::move(state.error());
}

// To the child, an error of the device looks like damage. But it may be temporary.
IoResult check_readable(const SourceFile& source) {
  if (source.error) return *source.error;
  std::string block(64 << 10, '\0');
  for (std::uint64_t at = 0; source.file && at < source.file->size(); at += block.size())
    if (auto got = source.file->read(at, block.data(), block.size()); !got) return std::move(got.error());
  return Done{};
}

// Reads from both ends, because LMDB stops at a damaged page. The first file gets each commit first, so its records
// come last and win. Returns whether the result is complete.
Result<bool, IoError> salvage(const std::array<SourceFile, 2>& sources, LmdbEnvironment& target) {
  std::optional<IndexSummary> newest;
  for (const SourceFile* source : {&sources[1], &sources[0]}) {
    if (IoResult outcome = check_readable(*source); !outcome) return std::move(outcome.error());
    if (!source->file) continue;
    for (const ReadOrder order : {ReadOrder::descending, ReadOrder::ascending}) {
      auto state = copy_records(*source, order, target);
      if (!state) return std::move(state.error());
      if (state->summary && state->summary->sequence == target.summary().sequence) newest = state->summary;
    }
  }
  return newest && newest->has_records_of(target.summary());
}

IndexFileStatus status_of(const SourceFile& source, std::uint64_t sequence) {
  if (!source.file && !source.error) return IndexFileStatus::missing;
  // With a damaged header LMDB shows an earlier transaction.
  if (!source.state.is_intact || source.sequence() + 1 < sequence) return IndexFileStatus::damaged;
  return source.sequence() == sequence ? IndexFileStatus::current : IndexFileStatus::outdated;
}

Result<std::array<SourceFile, 2>, IoError> open_sources(Directory& directory, const std::string& path) {
  const auto names = directory.list();
  if (!names) return names.error();
  if (std::ranges::binary_search(*names, "index-0") || std::ranges::binary_search(*names, "index-1"))
    return IoError{IoErrorKind::foreign,
                   fmt::format("the store in {} was written by an older version of Warren: use that version", path)};
  std::array<SourceFile, 2> sources;
  for (std::size_t i = 0; i < sources.size(); ++i) {
    sources[i].path = fmt::format("{}/{}", path, kIndexNames[i]);
    if (!std::ranges::binary_search(*names, kIndexNames[i])) continue;
    if (auto file = directory.open(kIndexNames[i]))
      sources[i].file = std::move(*file);
    else
      sources[i].error = std::move(file.error());
  }
  return sources;
}

}  // namespace

Result<LoadedIndex, IoError> load_index(Directory& directory, const std::string& path) {
  auto sources = open_sources(directory, path);
  if (!sources) return std::move(sources.error());
  auto environment = LmdbEnvironment::create_in_memory();
  if (!environment) return std::move(environment.error());
  SourceFile& first = (*sources)[0];
  SourceFile& second = (*sources)[1];
  // The first file is nearly always the one to use, so it is loaded while it is checked.
  if (first.file) examine(first, environment->get());
  if (second.file) examine(second, nullptr);
  for (const SourceFile& source : *sources)
    if (source.error && source.error->kind == IoErrorKind::foreign) return *source.error;

  LoadedIndex loaded;
  const bool is_new = !first.file && !first.error && !second.file && !second.error;
  // The files of a new index are copies of this environment. If a crash comes before their first commit, they must have
  // a summary already: a file without one counts as damaged.
  if (is_new)
    if (auto summarised = (*environment)->commit({}, 0); !summarised) return std::move(summarised.error());
  const bool prefers_second =
      second.state.is_intact && (!first.state.is_intact || second.sequence() > first.sequence());
  if (!is_new && (prefers_second || !first.state.is_intact)) {
    environment = LmdbEnvironment::create_in_memory();
    if (!environment) return std::move(environment.error());
    if (prefers_second) examine(second, environment->get());
    if (second.error) return *second.error;
    if (!second.state.is_intact) {
      const auto is_complete = salvage(*sources, **environment);
      if (!is_complete) return is_complete.error();
      loaded.has_loss = !*is_complete;
    }
  }
  loaded.environment = std::move(*environment);
  const std::uint64_t sequence = loaded.environment->summary().sequence;
  loaded.files = {status_of(first, sequence), status_of(second, sequence)};
  return loaded;
}

}  // namespace warren::persist
