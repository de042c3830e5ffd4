// The part of the log in memory: entries after its base. A snapshot covers everything up to the base.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "cluster/raft/types.hpp"

namespace warren::raft {

class Log {
 public:
  Log() = default;
  // Requires: the entries follow the base without a gap.
  Log(LogId base, std::vector<Entry> entries);

  LogId base() const { return base_; }
  Index last_index() const { return base_.index + entries_.size() - compacted_; }
  LogId last() const { return entries_.size() == compacted_ ? base_ : entries_.back().id; }
  std::size_t bytes() const { return bytes_; }

  // The term of the entry at `index`, which may be the base; nullopt if the index is outside the log.
  std::optional<Term> term_at(Index index) const;
  bool contains(LogId id) const { return term_at(id.index) == id.term; }
  // Requires: base().index < index <= last_index().
  const Entry& at(Index index) const;

  // Returns the last entry at or before `index` whose term is at most `term`. No later entry can match a log whose
  // entry at `index` has that term.
  LogId find_conflict_by_term(Index index, Term term) const;

  // Returns the entries from `first` on that fit the limits, but at least one if any exists. Requires: first >
  // base().index.
  std::vector<Entry> slice(Index first, std::size_t bytes_max, std::size_t count_max) const;

  // Returns the entries after the last guarded command (one that is subject to the CommitRule). If they do not fit in
  // one message, returns only the latest that do.
  LogTail unguarded_tail() const;

  // Requires: the entry follows the last one.
  void append(Entry entry);
  // Deletes the entries after `index`. Requires: index >= base().index.
  void truncate_after(Index index);
  // Deletes the entries up to `index`, which becomes the base. Requires: base().index <= index <= last_index().
  void compact_to(Index index);
  // Deletes all entries. The log continues after `base`, the last entry that a snapshot covers.
  void reset(LogId base);

 private:
  void free_compacted(std::size_t most);

  LogId base_;
  std::deque<Entry> entries_;
  // The number of compacted entries that are still at the front of `entries_`. Freeing a long log at once would stall
  // the node, so later calls of append() free them gradually.
  std::size_t compacted_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace warren::raft
