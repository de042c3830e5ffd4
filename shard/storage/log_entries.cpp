#include "shard/storage/log_entries.hpp"

#include <string>
#include <vector>

#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"

namespace warren::shard {

void apply_log_entries(const cluster::RaftStateRecords& records, broker::Catalog& catalog) {
  std::vector<std::string> warnings;  // reported when the node starts
  const cluster::StoredRaftState stored = cluster::read_raft_state(records, warnings);
  cluster::ProposalDedup dedup;
  if (stored.applied) dedup.restore(stored.applied->applied_proposals);
  for (const raft::Entry& entry : stored.entries) {
    if (entry.type != cluster::kDefinitions && entry.type != cluster::kTopology) continue;
    cluster::LogCommand logged;
    broker::Command command;
    if (!decode(entry.command, logged) || !dedup.record(logged)) continue;
    if (broker::decode(logged.command, command)) (void)catalog.apply(command);
  }
}

bool has_other_members(const cluster::RaftStateRecords& records) {
  std::vector<std::string> warnings;
  const cluster::StoredRaftState stored = cluster::read_raft_state(records, warnings);
  return stored.applied && stored.applied->configuration.members().size() > 1;
}

}  // namespace warren::shard
