// Timing, sizes and rules of a Raft group.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.hpp"
#include "cluster/raft/types.hpp"

namespace warren::raft {

// A group's requirement beyond a majority of its voters. Without a required kind it is plain Raft.
struct CommitRule {
  // Guarded commands and membership changes are rejected while no member of this kind is alive, and acknowledged only
  // after a voter of this kind has stored them. The last such voter cannot be removed, but it can always rejoin and be
  // promoted. Either of two such voters may be restarted as the only member, so the group does not grow to three before
  // both know.
  MemberKind required = MemberKind::none;
};

struct RaftSettings {
  LogStorage storage = LogStorage::disk;
  Instant heartbeat_ms = 100;
  Instant election_ms = 1000;                   // minimum election timeout; the maximum is twice as long
  Instant election_delay_ms = 0;                // added for members that should lead only if no other one can
  std::size_t snapshot_every_entries = 10'000;  // entries between two snapshots, per started MiB of the last one
  std::size_t trailing_entries =
      1'000;  // kept in memory behind a snapshot, so that a slightly lagging member needs none
  CommitRule rule = {};
  // A member that does not lead applies one entry per step, and asks for the next step at once.
  bool applies_in_steps = false;
};

}  // namespace warren::raft
