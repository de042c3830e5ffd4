// Applies log entries that the catalog on disk does not have yet.
#pragma once

#include <optional>
#include <string>

#include "broker/catalog/catalog.hpp"
#include "cluster/controller/raft_state.hpp"

namespace warren::shard {

// Describes the first record that this version does not understand, such as "Raft log entry 7".
std::optional<std::string> find_undecodable(const cluster::RaftStateRecords& records);

// Applies the entries after the last applied one. Requires: the catalog was stored together with these records. The
// last entries may never be committed. But the declaration of a queue with messages is committed, because a node
// accepts messages only after it has applied the declaration.
void apply_log_entries(const cluster::RaftStateRecords& records, broker::Catalog& catalog);

// Whether there are other members, which may send entries again that this node had applied and lost.
bool has_other_members(const cluster::RaftStateRecords& records);
// Whether the applied configuration has no other voter, so that no other node may have the last entries.
bool is_only_voter(const cluster::RaftStateRecords& records, NodeId self);

}  // namespace warren::shard
