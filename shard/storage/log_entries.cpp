#include "shard/storage/log_entries.hpp"

#include <string>
#include <vector>

#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/log_command.hpp"
#include "registry/store/store.hpp"

namespace warren::shard {
namespace {

bool is_decodable(const cluster::LogCommand& logged) {
  broker::Command command;
  if (logged.registry_batch.empty()) return broker::decode(logged.command, command);
  registry::Batch batch;
  std::vector<registry::Command> commands;
  return registry::decode(logged.registry_batch, batch, commands);
}

}  // namespace

std::optional<std::string> find_undecodable(const cluster::RaftStateRecords& records) {
  std::vector<std::string> warnings;
  (void)cluster::read_raft_state(records, warnings);
  if (!warnings.empty()) return "the Raft state";
  for (const auto& [key, value] : records) {
    if (registry::RegistryStore::has_key(key) && !registry::RegistryStore().restore(value)) return "a registry record";
    if (!cluster::is_entry_key(key)) continue;
    raft::Entry entry;
    if (!raft::decode(value, entry)) return "a Raft log entry";
    if (entry.type != cluster::kDefinitions && entry.type != cluster::kTopology) continue;
    cluster::LogCommand logged;
    if (!decode(entry.command, logged) || !is_decodable(logged))
      return "Raft log entry " + std::to_string(entry.id.index);
  }
  return std::nullopt;
}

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

bool is_only_voter(const cluster::RaftStateRecords& records, NodeId self) {
  std::vector<std::string> warnings;
  const cluster::StoredRaftState stored = cluster::read_raft_state(records, warnings);
  if (!stored.applied) return false;
  const raft::Member* member = stored.applied->configuration.find(self);
  return stored.applied->configuration.voter_count() == 1 && member != nullptr && member->voter;
}

bool has_other_members(const cluster::RaftStateRecords& records) {
  std::vector<std::string> warnings;
  const cluster::StoredRaftState stored = cluster::read_raft_state(records, warnings);
  // A ram node stores no configuration, and a disc node has none between two generations. Both depend on other members.
  if (!stored.applied) return !records.empty();
  return stored.applied->configuration.members().size() > 1;
}

}  // namespace warren::shard
