#include "cluster/controller/proposals/local_proposals.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <doctest/doctest.h>

namespace warren::local_proposals_test {

using namespace warren::cluster;

namespace {

LocalProposal proposal(ProposalSeq seq, raft::EntryType of, AdminRequestId request) {
  LocalProposal made;
  made.seq = seq;
  made.type = of;
  made.admin_request = request;
  return made;
}

}  // namespace

TEST_CASE("a definition is done when it is applied and committed, clean-up when it is applied") {
  LocalProposal definition = proposal(1, kDefinitions, 5);
  definition.applied = true;
  CHECK_FALSE(definition.is_done());
  definition.committed = true;
  CHECK(definition.is_done());
  LocalProposal cleaning = proposal(2, kTopology, 0);
  CHECK_FALSE(cleaning.is_done());
  cleaning.applied = true;
  CHECK(cleaning.is_done());
}

TEST_CASE("proposals are found by their numbers until they are taken") {
  LocalProposals own;
  for (ProposalSeq seq = 1; seq <= 3; ++seq) own.add(proposal(seq, kTopology, 0));
  own.find(2)->sent = own.find(3)->sent = own.find(3)->committed = true;
  own.mark_unsent();
  CHECK_FALSE(own.find(2)->sent);
  CHECK(own.find(3)->sent);
  CHECK(own.take(2).seq == 2);
  CHECK(own.find(2) == nullptr);
  CHECK(own.size() == 2);
  CHECK(own.last_seq() == 3);
}

}  // namespace warren::local_proposals_test
