#include "cluster/controller/proposals/local_proposals.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "broker/catalog/codec/command_codec.hpp"

namespace warren::cluster {

std::string LocalProposal::user() const {
  LogCommand logged;
  return decode(log_command, logged) ? logged.user : std::string();
}

bool LocalProposal::removes_node() const {
  LogCommand logged;
  broker::Command command;
  return admin_request != 0 && decode(log_command, logged) && broker::decode(logged.command, command) &&
         std::holds_alternative<broker::RemoveNode>(command);
}

LocalProposal& LocalProposals::add(LocalProposal proposal) {
  WARREN_CHECK(proposal.seq == last_seq_ + 1, "proposals are numbered without a gap");
  last_seq_ = proposal.seq;
  return proposals_.emplace_back(std::move(proposal));
}

LocalProposal* LocalProposals::find(ProposalSeq seq) {
  const auto found = std::ranges::lower_bound(proposals_, seq, {}, &LocalProposal::seq);
  return found == proposals_.end() || found->seq != seq ? nullptr : &*found;
}

bool LocalProposals::contains(ProposalSeq seq) const {
  return std::ranges::binary_search(proposals_, seq, {}, &LocalProposal::seq);
}

bool LocalProposals::is_unapplied(ProposalSeq seq) const {
  const auto found = std::ranges::lower_bound(proposals_, seq, {}, &LocalProposal::seq);
  return found != proposals_.end() && found->seq == seq && !found->applied;
}

LocalProposal LocalProposals::take(ProposalSeq seq) {
  const auto found = std::ranges::lower_bound(proposals_, seq, {}, &LocalProposal::seq);
  WARREN_CHECK(found != proposals_.end() && found->seq == seq, "the proposal is pending");
  LocalProposal proposal = std::move(*found);
  proposals_.erase(found);
  return proposal;
}

bool LocalProposals::has_down_proposal(NodeId node) const {
  return std::ranges::find(proposals_, node, &LocalProposal::marks_down) != proposals_.end();
}

void LocalProposals::drop_down_proposals() {
  std::erase_if(proposals_, [](const LocalProposal& proposal) { return static_cast<bool>(proposal.marks_down); });
}

void LocalProposals::mark_unsent() {
  for (LocalProposal& proposal : proposals_)
    if (!proposal.committed) proposal.sent = false;
}

}  // namespace warren::cluster
