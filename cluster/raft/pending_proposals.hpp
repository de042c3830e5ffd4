// The leader's proposals that are not acknowledged yet.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "cluster/raft/effects.hpp"

namespace warren::raft {

class PendingProposals {
 public:
  // Adds a proposal that was appended at `index`. `guarded`: it is subject to the CommitRule. Requires: `index` is
  // higher than all indexes added before.
  void add(ProposalId proposal_id, Index index, bool guarded) {
    (guarded ? guarded_ : others_).push_back({proposal_id, index});
  }
  std::size_t size() const { return guarded_.size() + others_.size(); }
  // Adds a ProposalCommitted result for each proposal up to `commit`. A guarded proposal must also be at or below
  // `stored`, the index up to which the CommitRule is satisfied.
  void acknowledge(Index commit, Index stored, std::vector<ProposalResult>& results);
  // Adds a ProposalUnknown result for every proposal: leadership was lost, but the entries may still be committed.
  void abandon(std::vector<ProposalResult>& results);

 private:
  struct Pending {
    ProposalId proposal_id;
    Index index;
  };
  std::deque<Pending> guarded_;  // the proposals that are subject to the CommitRule
  std::deque<Pending> others_;
};

}  // namespace warren::raft
