#include "cluster/controller/raft_state.hpp"

#include <algorithm>
#include <utility>

#include "base/record_tags.hpp"
#include "base/records.hpp"

namespace warren::cluster {
namespace {

// The stored form of AppliedState.
struct AppliedRecord {
  raft::LogId log_id;
  std::string configuration;
  std::vector<AppliedProposals> applied_proposals;
  std::vector<NodeInfo> removed_nodes;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.log_id);
    visit.text(2, self.configuration);
    visit.records(3, self.applied_proposals, limits::kMembersMax * 2);
    visit.records(4, self.removed_nodes, RemovedNodes::kMax);
  }
};

bool read(std::string_view bytes, AppliedState& applied) {
  AppliedRecord record;
  if (!read_record(bytes, record) || !raft::decode(record.configuration, applied.configuration)) return false;
  applied.log_id = record.log_id;
  applied.applied_proposals = std::move(record.applied_proposals);
  applied.removed_nodes = std::move(record.removed_nodes);
  return true;
}

}  // namespace

void RemovedNodes::add(const broker::NodeDefinition& node) {
  if (nodes_.size() >= kMax) nodes_.erase(nodes_.begin());
  nodes_.push_back({node});
}

void RemovedNodes::keep_members(const raft::Configuration& group) {
  std::erase_if(nodes_, [&](const NodeInfo& removed) { return group.find(removed.node.id) == nullptr; });
}

bool ProposalDedup::record(const LogCommand& command) {
  auto found = std::ranges::find(applied_, command.proposer, &AppliedProposals::node);
  if (found == applied_.end()) {
    // The limit is higher than the number of members, so the oldest proposer has left the cluster.
    if (applied_.size() >= limits::kMembersMax * 2) applied_.erase(applied_.begin());
    found = applied_.insert(applied_.end(), {command.proposer, command.incarnation});
  }
  if (found->previous_incarnation == command.incarnation) return false;
  if (found->incarnation != command.incarnation)
    *found = {command.proposer, command.incarnation, 0, found->incarnation};
  if (is_applied(command.proposer, command.incarnation, command.seq)) return false;
  std::erase_if(found->rejected, [&](const RejectedProposal& refused) { return refused.seq < command.lowest_pending; });
  std::vector<ProposalSeq>& later = found->out_of_order;
  later.insert(std::ranges::upper_bound(later, command.seq), command.seq);
  if (command.lowest_pending > found->applied_up_to + 1) found->applied_up_to = command.lowest_pending - 1;
  if (later.size() > kOutOfOrderMax) found->applied_up_to = std::max(found->applied_up_to, later.front());
  auto next = later.begin();
  for (; next != later.end() && *next <= found->applied_up_to + 1; ++next)
    found->applied_up_to = std::max(found->applied_up_to, *next);
  later.erase(later.begin(), next);
  return true;
}

bool ProposalDedup::is_applied(NodeId node, std::uint64_t incarnation, ProposalSeq seq) const {
  const auto found = std::ranges::find(applied_, node, &AppliedProposals::node);
  if (found == applied_.end() || found->incarnation != incarnation) return false;
  return seq <= found->applied_up_to || std::ranges::binary_search(found->out_of_order, seq);
}

void ProposalDedup::record_rejection(const LogCommand& command, const broker::ClientError& error) {
  const auto found = std::ranges::find(applied_, command.proposer, &AppliedProposals::node);
  if (found == applied_.end() || found->incarnation != command.incarnation) return;
  if (found->rejected.size() >= kRejectedMax) found->rejected.erase(found->rejected.begin());
  found->rejected.push_back({command.seq, static_cast<std::uint16_t>(error.code), error.text, error.cause});
}

std::optional<broker::ClientError> ProposalDedup::rejection_of(NodeId node, ProposalSeq seq) const {
  const auto of_node = std::ranges::find(applied_, node, &AppliedProposals::node);
  if (of_node == applied_.end()) return std::nullopt;
  const auto refused = std::ranges::find(of_node->rejected, seq, &RejectedProposal::seq);
  if (refused == of_node->rejected.end()) return std::nullopt;
  return broker::ClientError{static_cast<amqp::ReplyCode>(refused->code), refused->text, refused->cause};
}

bool is_entry_key(std::string_view key) {
  return !key.empty() && static_cast<std::uint8_t>(key.front()) == static_cast<std::uint8_t>(RaftStateTag::entry);
}

bool is_raft_state_key(std::string_view key) {
  return !key.empty() && static_cast<std::uint8_t>(key.front()) >= static_cast<std::uint8_t>(RaftStateTag::hard_state);
}

StoredRaftState read_raft_state(const RaftStateRecords& records, std::vector<std::string>& warnings) {
  StoredRaftState stored;
  if (const auto found = records.find(raft::record_key(RaftStateTag::hard_state)); found != records.end()) {
    raft::HardState state;
    if (raft::decode(found->second, state))
      stored.hard_state = state;
    else
      warnings.emplace_back("raft: stored term and vote are corrupt");
  }
  if (const auto found = records.find(raft::record_key(RaftStateTag::applied)); found != records.end()) {
    AppliedState applied;
    if (read(found->second, applied))
      stored.applied = std::move(applied);
    else
      warnings.emplace_back("raft: stored applied index is corrupt");
  }
  if (const auto found = records.find(raft::record_key(RaftStateTag::generation)); found != records.end()) {
    LogGeneration generation;
    if (read_record(found->second, generation))
      stored.generation = std::move(generation);
    else
      warnings.emplace_back("raft: stored generation is corrupt");
  }
  raft::Index next = stored.applied ? stored.applied->log_id.index + 1 : 1;
  for (auto at = records.lower_bound(raft::entry_key(next)); at != records.end(); ++at, ++next) {
    raft::Entry entry;
    if (at->first != raft::entry_key(next) || !raft::decode(at->second, entry) || entry.id.index != next) break;
    stored.entries.push_back(std::move(entry));
  }
  return stored;
}

broker::DefinitionWrite hard_state_write(const raft::HardState& state) {
  return {raft::record_key(RaftStateTag::hard_state), raft::encode(state), false};
}

broker::DefinitionWrite entry_write(const raft::Entry& entry) {
  return {raft::entry_key(entry.id.index), raft::encode(entry), false};
}

broker::DefinitionWrite entry_erase(raft::Index index) { return {raft::entry_key(index), {}, true}; }

broker::DefinitionWrite applied_write(const AppliedState& applied) {
  return {raft::record_key(RaftStateTag::applied),
          write_record(AppliedRecord{applied.log_id, raft::encode(applied.configuration), applied.applied_proposals,
                                     applied.removed_nodes}),
          false};
}

broker::DefinitionWrite generation_write(const LogGeneration& generation) {
  return {raft::record_key(RaftStateTag::generation), write_record(generation), false};
}

std::vector<broker::DefinitionWrite> raft_state_erases(raft::Index entries_from, raft::Index entries_to) {
  std::vector<broker::DefinitionWrite> writes{{raft::record_key(RaftStateTag::hard_state), {}, true},
                                              {raft::record_key(RaftStateTag::applied), {}, true}};
  for (raft::Index index = entries_from; index <= entries_to; ++index) writes.push_back(entry_erase(index));
  return writes;
}

std::string encode(const ControllerSnapshot& snapshot) { return write_record(snapshot); }

void append_registry_record(std::string& snapshot, std::string_view record) {
  NumberedWriter(snapshot).text(ControllerSnapshot::kRegistryField, record);
}

bool decode(std::string_view bytes, ControllerSnapshot& snapshot) { return read_record(bytes, snapshot); }

}  // namespace warren::cluster
