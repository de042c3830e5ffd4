// Applies the stored Raft log entries that the catalog on disk does not include yet.
#pragma once

#include <optional>
#include <string>

#include "broker/catalog/catalog.hpp"
#include "cluster/controller/raft_state.hpp"

namespace warren::shard {

// Describes the first record that this version does not understand, such as "Raft log entry 7".
std::optional<std::string> find_undecodable(const cluster::RaftStateRecords& records);

// Applies the stored Raft log entries after the last applied one to `catalog`. Requires: the catalog was stored
// together with `records`. The last entries may never be committed. However, the declaration of a queue that has
// messages is always committed, because a node accepts messages only after applying the declaration.
void apply_log_entries(const cluster::RaftStateRecords& records, broker::Catalog& catalog);

// Whether the Raft group has other members, which may resend entries that this node had applied and then lost.
bool has_other_members(const cluster::RaftStateRecords& records);
// Whether `self` is the only voter in the applied Raft configuration. If so, the last log entries may exist on no other
// node.
bool is_only_voter(const cluster::RaftStateRecords& records, NodeId self);

}  // namespace warren::shard
