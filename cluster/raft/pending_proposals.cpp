#include "cluster/raft/pending_proposals.hpp"

#include <algorithm>

namespace warren::raft {

void PendingProposals::acknowledge(Index commit, Index stored, std::vector<ProposalResult>& results) {
  const auto acknowledge_until = [&](std::deque<Pending>& pending, Index until) {
    for (; !pending.empty() && pending.front().index <= until; pending.pop_front())
      results.push_back(ProposalCommitted{pending.front().proposal_id, pending.front().index});
  };
  acknowledge_until(others_, commit);
  acknowledge_until(guarded_, std::min(commit, stored));
}

void PendingProposals::abandon(std::vector<ProposalResult>& results) {
  for (std::deque<Pending>* pending : {&guarded_, &others_}) {
    for (const Pending& proposal : *pending) results.push_back(ProposalUnknown{proposal.proposal_id});
    pending->clear();
  }
}

}  // namespace warren::raft
