// Timing, sizes and rules of a Raft group.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.hpp"
#include "cluster/raft/types.hpp"

namespace warren::raft {

// A condition that some Raft entries must meet in addition to being stored by a majority of the voters. If `required`
// is none, the group is plain Raft.
struct CommitRule {
  // Guarded commands and membership changes are rejected while no member of this kind is alive, and acknowledged only
  // after a voter of this kind has stored them. The last such voter cannot be removed, but it can always rejoin and be
  // promoted. In a group of two, such a voter may be restarted as the only member, so a third voter counts only once
  // the existing voters of this kind have stored the change that adds it.
  MemberKind required = MemberKind::none;
};

struct RaftSettings {
  LogStorage storage = LogStorage::disk;
  Instant heartbeat_ms = 100;
  Instant election_ms = 1000;     // minimum election timeout; the maximum is twice as long
  Instant election_delay_ms = 0;  // extra timeout for members that should lead only as a last resort
  // A snapshot is due after this many entries times the last snapshot's size in MiB (rounded up).
  std::size_t snapshot_every_entries = 10'000;
  // Entries kept in memory after compaction, so that a slightly lagging member needs no snapshot.
  std::size_t trailing_entries = 1'000;
  CommitRule rule = {};
  // If set, a follower applies only one committed entry per step and requests the next Tick immediately, so that the
  // driver can do other work in between.
  bool applies_in_steps = false;
};

}  // namespace warren::raft
