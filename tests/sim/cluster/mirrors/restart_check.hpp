// Checks that a killed process does not recover messages that its queues and mirrors had removed.
#pragma once

#include <map>
#include <utility>

#include "broker/queue/storage/position_set.hpp"
#include "shard/storage/recovery.hpp"
#include "tests/sim/cluster/member.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// Returns the messages of a mirror, including those in stale chunks.
broker::PositionSet positions_of(const mirror::Mirror& replica);
broker::PositionSet positions_of(const broker::RecoveredQueue& recovered);

// The page cache survives a kill, so the disk has every step. After a power loss or a disk error acked messages may
// come back: then this check compares nothing.
class RestartCheck {
 public:
  explicit RestartCheck(SimContext& sim) : sim_(sim) {}

  // Notes the messages of the member. Requires: its shard and its disk still exist.
  void crashes(const Member& member, CrashKind kind);
  // The member's disk has been replaced.
  void forget(const Member& member);
  // Compares them with what the next process of the member recovered.
  void starts(const Member& member, const shard::RecoveredNode& recovered);

 private:
  SimContext& sim_;
  std::map<std::pair<MemberIndex, QueueId>, broker::PositionSet> positions_;
};

}  // namespace warren::sim::multi_node
