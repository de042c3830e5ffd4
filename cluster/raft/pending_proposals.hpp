// The leader's proposals that are not acknowledged yet.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "cluster/raft/effects.hpp"

namespace warren::raft {

class PendingProposals {
 public:
  // Requires: the index is higher than those added before.
  void add(ProposalId proposal_id, Index index, bool guarded) {
    (guarded ? guarded_ : others_).push_back({proposal_id, index});
  }
  std::size_t size() const { return guarded_.size() + others_.size(); }
  // Entries up to `commit` are committed; those up to `stored` also meet the commit rule.
  void acknowledge(Index commit, Index stored, std::vector<ProposalResult>& results);
  // Leadership was lost: the entries may still be committed.
  void abandon(std::vector<ProposalResult>& results);

 private:
  struct Pending {
    ProposalId proposal_id;
    Index index;
  };
  std::deque<Pending> guarded_;  // subject to the commit rule
  std::deque<Pending> others_;
};

}  // namespace warren::raft
