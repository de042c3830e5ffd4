// A member's log with its snapshot and configurations. Tracks which changes have not been persisted yet.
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
  // Takes the state read from disk, and drops the entries that the snapshot covers. Requires: no gap after the
  // snapshot.
  MemberLog(Snapshot snapshot, std::vector<Entry> entries);

  const Log& entries() const { return entries_; }
  const ConfigurationHistory& configurations() const { return configurations_; }
  // The snapshot that precedes the log's first entry. It may not be durable or applied yet.
  const Snapshot& snapshot() const { return snapshot_; }

  // Appends an entry. A configuration entry takes effect immediately (Raft thesis, 4.1). Requires: the entry directly
  // follows the last one, and its configuration, if any, is valid.
  void append(Entry entry);
  void truncate_after(Index index);
  // Stores a new snapshot taken at `index`, and drops the entries that it covers except the last `trailing` (fewer if
  // they are large). Requires: the log contains the entry at `index`.
  void compact(Index index, SnapshotBytes bytes, Index trailing);
  // Whether the state machine should take a snapshot now. After returning true, it returns false until
  // end_snapshot_request() or install() is called.
  bool request_snapshot(Index applied, Index every_entries);
  void end_snapshot_request() { snapshot_requested_ = false; }
  // Replaces the whole log with a received snapshot.
  void install(Snapshot snapshot);

  bool has_changes() const { return unsaved_from_ || snapshot_unsaved_; }
  // Moves the unpersisted changes since the last call into `persist`.
  void take_changes(Persist& persist);
  // Discards the unpersisted changes; for a member that keeps its log only in memory.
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
  std::size_t applied_bytes_ = 0;  // total size of the commands between the snapshot and `counted_up_to_`
};

}  // namespace warren::raft
