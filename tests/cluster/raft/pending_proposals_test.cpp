#include "cluster/raft/pending_proposals.hpp"

#include <doctest/doctest.h>

namespace warren::pending_proposals_test {

using namespace warren::raft;

TEST_CASE("guarded commands are acknowledged when they are committed and stored, others when they are committed") {
  PendingProposals pending;
  pending.add(1, 5, true);
  pending.add(2, 6, false);
  std::vector<ProposalResult> results;
  pending.acknowledge(6, 4, results);
  REQUIRE(results.size() == 1);
  CHECK(std::get<ProposalCommitted>(results[0]).proposal_id == 2);
  pending.acknowledge(6, 9, results);
  REQUIRE(results.size() == 2);
  CHECK(std::get<ProposalCommitted>(results[1]).index == 5);
  CHECK(pending.size() == 0);
}

TEST_CASE("the results of abandoned proposals are unknown") {
  PendingProposals pending;
  pending.add(1, 5, true);
  pending.add(2, 6, false);
  std::vector<ProposalResult> results;
  pending.abandon(results);
  REQUIRE(results.size() == 2);
  CHECK(std::holds_alternative<ProposalUnknown>(results[0]));
  CHECK(pending.size() == 0);
}

}  // namespace warren::pending_proposals_test
