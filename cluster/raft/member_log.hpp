// A member's log with its snapshot and its configurations, and what of them is not persisted yet.
#pragma once

#include <optional>
#include <vector>

#include "cluster/raft/configuration.hpp"
#include "cluster/raft/effects.hpp"
#include "cluster/raft/log.hpp"
#include "cluster/raft/persistent_state.hpp"

namespace warren::raft {

class MemberLog {
 public:
  // As read from disk; entries that the snapshot covers are dropped. Requires: no gap after the snapshot.
  MemberLog(Snapshot snapshot, std::vector<Entry> entries);

  const Log& entries() const { return entries_; }
  const ConfigurationHistory& configurations() const { return configurations_; }
  // The snapshot before the first entry. It may be neither durable nor applied yet.
  const Snapshot& snapshot() const { return snapshot_; }

  // A configuration is in force from here on (thesis, 4.1). Requires: it is valid, and the entry follows the last one.
  void append(Entry entry);
  void truncate_after(Index index);
  // Replaces the snapshot, and all entries but the `trailing` ones before it, or fewer long ones. Requires: the log has
  // the entry `index`.
  void compact(Index index, SnapshotBytes bytes, Index trailing);
  // Whether the state machine should take a snapshot. True once, until the request ends.
  bool request_snapshot(Index applied, Index every_entries);
  void end_snapshot_request() { snapshot_requested_ = false; }
  // Replaces the whole log with a received snapshot.
  void install(Snapshot snapshot);

  bool has_changes() const { return unsaved_from_ || snapshot_unsaved_; }
  // Adds the changes since the last call.
  void take_changes(Persist& persist);
  // The changes are not persisted, because this member's log is in memory.
  void drop_changes();

 private:
  void mark_unsaved(Index from);

  Snapshot snapshot_;
  Log entries_;
  ConfigurationHistory configurations_;
  std::optional<Index> unsaved_from_;
  bool snapshot_unsaved_ = false;
  bool snapshot_requested_ = false;
  Index counted_up_to_ = 0;
  std::size_t applied_bytes_ = 0;  // of the commands between the snapshot and `counted_up_to_`
};

}  // namespace warren::raft
