// How nodes take part in the controller's Raft group. Only disc nodes keep the log on disk, so changing definitions
// requires a live disc node. Topology changes, which result from nodes starting and stopping, do not.
#pragma once

#include "broker/definitions/definitions.hpp"
#include "cluster/raft/settings.hpp"
#include "cluster/raft/types.hpp"

namespace warren::cluster {

inline constexpr raft::EntryType kDefinitions = raft::EntryType::guarded_command;
inline constexpr raft::EntryType kTopology = raft::EntryType::command;

constexpr raft::MemberKind member_kind(broker::NodeKind kind) { return static_cast<raft::MemberKind>(kind); }
inline constexpr raft::MemberKind kDiscMember = member_kind(broker::NodeKind::disc);

constexpr raft::LogStorage log_storage(broker::NodeKind kind) {
  return kind == broker::NodeKind::disc ? raft::LogStorage::disk : raft::LogStorage::memory;
}

}  // namespace warren::cluster
