#include "cluster/raft/member_log.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::raft {

MemberLog::MemberLog(Snapshot snapshot, std::vector<Entry> entries)
    : snapshot_(std::move(snapshot)),
      entries_(snapshot_.last, {}),
      configurations_(snapshot_.configuration, snapshot_.last.index) {
  for (Entry& entry : entries)
    if (entry.id.index > snapshot_.last.index) append(std::move(entry));
  unsaved_from_.reset();
}

void MemberLog::append(Entry entry) {
  if (entry.type == EntryType::configuration) {
    Configuration configuration;
    WARREN_CHECK(decode(entry.command, configuration), "a configuration in the log is valid");
    configurations_.add(entry.id.index, std::move(configuration));
  }
  mark_unsaved(entry.id.index);
  entries_.append(std::move(entry));
}

void MemberLog::truncate_after(Index index) {
  entries_.truncate_after(index);
  configurations_.truncate_after(index);
  mark_unsaved(index + 1);
}

void MemberLog::compact(Index index, SnapshotBytes bytes, Index trailing) {
  snapshot_ = {{*entries_.term_at(index), index}, configurations_.at(index), std::move(bytes)};
  snapshot_unsaved_ = true;
  applied_bytes_ = 0;
  counted_up_to_ = 0;
  constexpr std::size_t kTrailingBytesMax = 4 << 20;
  Index base = index;
  for (std::size_t bytes = 0; base > entries_.base().index && index - base < trailing; --base)
    if ((bytes += entries_.at(base).command.size()) > kTrailingBytesMax) break;
  if (base <= entries_.base().index) return;
  entries_.compact_to(base);
  configurations_.compact_to(base);
}

bool MemberLog::request_snapshot(Index applied, Index every_entries) {
  // Otherwise the cost per entry would grow with the state (Raft thesis, 5.1.2).
  constexpr std::size_t kBytesPerInterval = 1 << 20;
  const Index interval =
      every_entries * (entries_.bytes() > limits::kLogBytesMax / 4 ? 1 : 1 + snapshot_.size() / kBytesPerInterval);
  constexpr std::size_t kLongLogBytes = 16 << 20;
  counted_up_to_ = std::max(counted_up_to_, snapshot_.last.index);
  while (counted_up_to_ < std::min(applied, entries_.last_index()))
    applied_bytes_ += entries_.at(++counted_up_to_).command.size();
  const bool is_long = applied_bytes_ > std::min(kLongLogBytes + snapshot_.size(), limits::kLogBytesMax / 4);
  if (snapshot_requested_ || (!is_long && applied < snapshot_.last.index + interval)) return false;
  return snapshot_requested_ = true;
}

void MemberLog::install(Snapshot snapshot) {
  snapshot_requested_ = false;
  applied_bytes_ = 0;
  counted_up_to_ = 0;
  snapshot_ = std::move(snapshot);
  snapshot_unsaved_ = true;
  unsaved_from_ = 0;  // the stored entries may conflict with the snapshot
  entries_.reset(snapshot_.last);
  configurations_ = ConfigurationHistory(snapshot_.configuration, snapshot_.last.index);
}

void MemberLog::take_changes(Persist& persist) {
  if (snapshot_unsaved_) persist.snapshot = snapshot_;
  persist.replace_from = unsaved_from_;
  if (unsaved_from_)
    for (Index index = std::max(*unsaved_from_, entries_.base().index + 1); index <= entries_.last_index(); ++index)
      persist.entries.push_back(entries_.at(index));
  drop_changes();
}

void MemberLog::drop_changes() {
  unsaved_from_.reset();
  snapshot_unsaved_ = false;
}

void MemberLog::mark_unsaved(Index from) { unsaved_from_ = std::min(unsaved_from_.value_or(from), from); }

}  // namespace warren::raft
