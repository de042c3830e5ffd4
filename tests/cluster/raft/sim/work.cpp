#include <fmt/core.h>

#include <algorithm>

#include "tests/cluster/raft/sim/world.hpp"

namespace warren::raft::sim {

void Simulation::propose(std::size_t index) {
  Propose propose;
  for (std::uint64_t i = 1 + rng_.below(4); i > 0; --i) {
    const EntryType of = chance(50) ? EntryType::guarded_command : EntryType::command;
    ++last_proposal_id_;
    if (of == EntryType::guarded_command) checker_.on_definition_proposed(last_proposal_id_, nodes_[index]);
    propose.proposals.push_back({last_proposal_id_, of, fmt::format("command {}", last_proposal_id_)});
  }
  step(index, std::move(propose));
}

void Simulation::change_membership(std::size_t index) {
  // Usually asks a leader, sometimes another member, which rejects the request.
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    if (nodes_[i].is_leader() && chance(90)) index = i;
  const Configuration configuration = nodes_[index].raft->status().configuration;
  if (chance(10)) return step(index, TransferLeadership{++last_proposal_id_, nodes_[random_node()].id});
  const MembershipChange change = random_change(configuration);
  ++last_proposal_id_;
  membership_changes_.insert(last_proposal_id_);
  log(fmt::format("{} is asked for change {} of member {}", nodes_[index].id.value, static_cast<int>(change.op),
                  change.member.value));
  // A disc member may return while no other one is alive.
  const Member* member = configuration.find(change.member);
  const bool returns = change.op == MembershipChange::Op::rejoin || change.op == MembershipChange::Op::promote;
  // So may a new one, if no disc member has a vote: that is how the disc node of a pair rejoins its ram node.
  const bool is_first =
      change.op == MembershipChange::Op::add && change.kind == kDisc && configuration.voter_count(kDisc) == 0;
  if (!is_first && (!returns || member == nullptr || member->kind != kDisc))
    checker_.on_definition_proposed(last_proposal_id_, nodes_[index]);
  step(index, ChangeMembership{last_proposal_id_, change});
}

// Useful changes are more likely than harmful ones.
MembershipChange Simulation::random_change(const Configuration& configuration) {
  using What = MembershipChange::Op;
  for (const Member& member : configuration.members()) {
    const Node& node = nodes_[index_of(member.id)];
    if (!node.running || chance(20)) continue;
    const MemberId admission = node.raft->status().member_id;
    if (admission != member.member_id) return {What::rejoin, member.id, member.kind, admission};
    if (!member.voter) return {What::promote, member.id, member.kind, 0};
  }
  const std::size_t other = random_node();
  Node& node = nodes_[other];
  if (configuration.find(node.id) != nullptr)
    return {chance(30) ? What::remove : chance(30) ? What::resign : What::promote, node.id, node.kind, 0};
  if (!node.running) start(other);
  return {What::add, node.id, node.kind, node.raft->status().member_id};
}

}  // namespace warren::raft::sim
