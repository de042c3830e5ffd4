#include "cluster/raft/log.hpp"

#include <utility>

#include "base/check.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::raft {
namespace {

constexpr std::size_t kFreedAtOnce = 10'000;
constexpr std::size_t kFreedPerAppend = 4;

std::size_t size_of(const Entry& entry) { return entry.command.size() + limits::kEntryOverheadBytes; }

}  // namespace

Log::Log(LogId base, std::vector<Entry> entries) : base_(base) {
  for (Entry& entry : entries) append(std::move(entry));
}

std::optional<Term> Log::term_at(Index index) const {
  if (index == base_.index) return base_.term;
  if (index < base_.index || index > last_index()) return std::nullopt;
  return at(index).id.term;
}

const Entry& Log::at(Index index) const {
  WARREN_CHECK(index > base_.index && index <= last_index(), "the index is in the log");
  return entries_[compacted_ + (index - base_.index - 1)];
}

LogId Log::find_conflict_by_term(Index index, Term term) const {
  if (index > last_index()) index = last_index();
  while (index > base_.index && at(index).id.term > term) --index;
  if (index <= base_.index) return base_;
  return at(index).id;
}

std::vector<Entry> Log::slice(Index first, std::size_t bytes_max, std::size_t count_max) const {
  std::vector<Entry> entries;
  std::size_t bytes = 0;
  for (Index index = first; index <= last_index() && entries.size() < count_max; ++index) {
    const Entry& entry = at(index);
    bytes += entry.command.size();
    if (bytes > bytes_max && !entries.empty()) break;
    entries.push_back(entry);
  }
  return entries;
}

LogTail Log::unguarded_tail() const {
  Index before = last_index();
  for (std::size_t bytes = 0; before > base_.index && last_index() - before < limits::kAppendEntriesMax; --before) {
    bytes += at(before).command.size();
    if (at(before).type == EntryType::guarded_command || bytes > limits::kAppendBytesMax) break;
  }
  return {{*term_at(before), before}, slice(before + 1, limits::kAppendBytesMax, limits::kAppendEntriesMax)};
}

void Log::append(Entry entry) {
  WARREN_CHECK(entry.id.index == last_index() + 1, "a log has no gaps");
  WARREN_CHECK(entry.id.term >= last().term, "terms never decrease in a log");
  bytes_ += size_of(entry);
  entries_.push_back(std::move(entry));
  free_compacted(kFreedPerAppend);
}

void Log::truncate_after(Index index) {
  WARREN_CHECK(index >= base_.index, "entries in a snapshot are never truncated");
  while (last_index() > index) {
    bytes_ -= size_of(entries_.back());
    entries_.pop_back();
  }
}

void Log::compact_to(Index index) {
  WARREN_CHECK(index >= base_.index && index <= last_index(), "the new base is in the log");
  while (base_.index < index) {
    const Entry& entry = entries_[compacted_++];
    bytes_ -= size_of(entry);
    base_ = entry.id;
  }
  free_compacted(kFreedAtOnce);
}

void Log::free_compacted(std::size_t most) {
  for (; compacted_ > 0 && most > 0; --compacted_, --most) entries_.pop_front();
}

void Log::reset(LogId base) {
  base_ = base;
  entries_.clear();
  compacted_ = 0;
  bytes_ = 0;
}

}  // namespace warren::raft
