// The controller's state on disk: Raft's state, unapplied log entries, and the last entry that the stored catalog
// contains. They are records in the catalog's table, distinguished by their tags (base/record_tags).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/definitions.hpp"
#include "cluster/controller/log_command.hpp"
#include "cluster/controller/node_info.hpp"
#include "cluster/raft/limits.hpp"
#include "cluster/raft/persistent_state.hpp"

namespace warren::cluster {

struct RejectedProposal {
  ProposalSeq seq = 0;
  std::uint16_t code = 0;
  std::string text = {};
  // The cause of the rejection; always `other` if recorded by version 0.5.0.
  broker::ClientError::Cause cause = broker::ClientError::Cause::other;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.seq);
    visit.number(2, self.code);
    visit.text(3, self.text);
    visit.choice(4, self.cause, broker::ClientError::Cause::owner_awaited);
  }
};

// Records which of a node's proposals are applied, so that a repeated proposal has no effect. Proposals may be applied
// out of order, because a lost proposal is sent again after later ones.
struct AppliedProposals {
  NodeId node;
  std::uint64_t incarnation = 0;
  ProposalSeq applied_up_to = 0;               // all proposals up to this number are applied or obsolete
  std::uint64_t previous_incarnation = 0;      // incarnation of the previous process: its proposals are obsolete
  std::vector<ProposalSeq> out_of_order = {};  // applied numbers above `applied_up_to`, sorted
  // Applied proposals that the catalog rejected, and whose proposer may still wait for the result.
  std::vector<RejectedProposal> rejected = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.node.value);
    visit.number(2, self.incarnation);
    visit.number(3, self.applied_up_to);
    visit.number(4, self.previous_incarnation);
    visit.numbers(5, self.out_of_order, limits::kProposalsMax);
    visit.records(6, self.rejected, limits::kProposalsMax);
  }
};

class ProposalDedup {
 public:
  // How many proposals of one node are remembered as applied after a gap. Beyond this limit, the missing proposal
  // counts as obsolete and is never applied.
  static constexpr std::size_t kOutOfOrderMax = 4096;
  static constexpr std::size_t kRejectedMax = 256;

  // Returns whether this proposal is new, and records it.
  bool record(const LogCommand& command);
  bool is_applied(NodeId node, std::uint64_t incarnation, ProposalSeq seq) const;
  // Records that the catalog rejected this proposal. Requires: record() returned true for it.
  void record_rejection(const LogCommand& command, const broker::ClientError& error);
  std::optional<broker::ClientError> rejection_of(NodeId node, ProposalSeq seq) const;
  const std::vector<AppliedProposals>& all() const { return applied_; }
  void restore(std::vector<AppliedProposals> applied) { applied_ = std::move(applied); }

 private:
  std::vector<AppliedProposals> applied_;  // the applied proposals, in one entry per node
};

// Nodes that were removed from the catalog, but maybe not yet from the Raft group. Their votes may be needed to
// remove them, so every member keeps their addresses.
class RemovedNodes {
 public:
  static constexpr std::size_t kMax = limits::kMembersMax * 2;

  void add(const broker::NodeDefinition& node);
  // Drops the nodes that are no longer members of the group.
  void keep_members(const raft::Configuration& group);
  const std::vector<NodeInfo>& all() const { return nodes_; }
  void restore(std::vector<NodeInfo> nodes) { nodes_ = std::move(nodes); }

 private:
  std::vector<NodeInfo> nodes_;  // in order of removal
};

// The Raft position of the stored catalog, and the replicated state that is stored with it.
struct AppliedState {
  raft::LogId log_id;
  raft::Configuration configuration;  // the Raft configuration in force at `log_id`
  std::vector<AppliedProposals> applied_proposals;
  std::vector<NodeInfo> removed_nodes = {};
};

inline constexpr std::size_t kAncestorsMax = 64;

// The generation of the Raft log. A forced recovery starts a new generation. A node with an older generation follows
// any node that lists that generation as an ancestor.
struct LogGeneration {
  std::uint64_t id = 0;
  std::vector<std::uint64_t> ancestors;   // the ids of the preceding generations, oldest first; at most kAncestorsMax
  std::string recovered_by = {};          // name of the node that forced the recovery
  std::uint64_t operator_recoveries = 0;  // how many of this generation and its ancestors began with force_boot
  // The ram node of a two-node cluster began this generation, and may hold the only copy of the definitions.
  bool is_from_ram_node = false;
  // A user has published, acknowledged or changed a definition in this generation. Never cleared, and not inherited.
  bool is_used = false;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.numbers(2, self.ancestors, kAncestorsMax);
    visit.text(3, self.recovered_by);
    visit.number(4, self.operator_recoveries);
    visit.flag(5, self.is_from_ram_node);
    visit.flag(6, self.is_used);
  }
};

struct StoredRaftState {
  std::optional<LogGeneration> generation;
  std::optional<raft::HardState> hard_state;
  // The last applied entry and its state; nullopt if this node has applied nothing.
  std::optional<AppliedState> applied;
  std::vector<raft::Entry> entries;  // the log entries that follow `applied`, without a gap
};

// The controller's stored records, keyed by their store key, as recovery reads them.
using RaftStateRecords = std::map<std::string, std::string, std::less<>>;

// Whether a key of the catalog's table belongs to the controller's state.
bool is_raft_state_key(std::string_view key);
bool is_entry_key(std::string_view key);
// Decodes the controller's stored records. Skips corrupt records and adds a warning for each.
StoredRaftState read_raft_state(const RaftStateRecords& records, std::vector<std::string>& warnings);

broker::DefinitionWrite hard_state_write(const raft::HardState& state);
broker::DefinitionWrite entry_write(const raft::Entry& entry);
broker::DefinitionWrite entry_erase(raft::Index index);
broker::DefinitionWrite applied_write(const AppliedState& applied);
broker::DefinitionWrite generation_write(const LogGeneration& generation);
// Returns the writes that erase a discarded log: its hard state, its applied state and the given range of entries.
std::vector<broker::DefinitionWrite> raft_state_erases(raft::Index entries_from, raft::Index entries_to);

// The replicated state that members send each other as a Raft snapshot.
struct ControllerSnapshot {
  static constexpr std::uint8_t kRegistryField = 4;
  std::vector<AppliedProposals> applied_proposals;
  std::string catalog;  // the catalog, encoded by broker::catalog_snapshot
  std::vector<NodeInfo> removed_nodes = {};
  std::vector<std::string> registry = {};  // the service registry's records; must remain the last field

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.applied_proposals, limits::kMembersMax * 2);
    visit.text(2, self.catalog);
    visit.records(3, self.removed_nodes, RemovedNodes::kMax);
    visit.texts(kRegistryField, self.registry);
  }
};
std::string encode(const ControllerSnapshot& snapshot);
// Appends one service registry record to an already encoded ControllerSnapshot.
void append_registry_record(std::string& snapshot, std::string_view record);
bool decode(std::string_view bytes, ControllerSnapshot& snapshot);

}  // namespace warren::cluster
