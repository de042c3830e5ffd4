// Tests for the rules of Ongaro's thesis "Consensus: Bridging Theory and Practice" (2014) that go beyond the paper.
// Each is named after the section that states the rule.
#include <doctest/doctest.h>

#include <optional>

#include "tests/cluster/raft/group.hpp"

namespace warren::thesis_test {

using namespace warren::raft;
using namespace warren::raft::testing;
using Op = MembershipChange::Op;

namespace {

RaftMessage message_from(int id, Term term, MessageBody body) {
  return {{NodeId(static_cast<std::uint32_t>(id)), 0, term, 77, static_cast<MemberId>(99 + id)}, std::move(body)};
}

struct FiveNodeGroup : RaftGroup {
  FiveNodeGroup() : RaftGroup({kDisc, kDisc, kDisc, kDisc, kDisc}) {
    REQUIRE(elect(1));
    set_disc_alive(true);
  }
  void change_membership(Op what, int member, MemberKind kind = kDisc, MemberId admission = 0) {
    step(1, ChangeMembership{100, {what, NodeId(static_cast<std::uint32_t>(member)), kind, admission}});
  }
  std::optional<ProposalError> last_error() {
    const auto* denied = std::get_if<ProposalRejected>(&proposal_results(1).back());
    return denied == nullptr ? std::nullopt : std::optional(denied->reason);
  }
};

}  // namespace

TEST_CASE("3.10: leadership moves at once to a member with the whole log, and other members allow it") {
  FiveNodeGroup group;
  group.propose(1, EntryType::command, "a");
  group.step(1, TransferLeadership{9, NodeId(4)});
  const Instant before = group.now();
  group.run_until_idle();
  CHECK(group.now() == before);
  CHECK(group.status(4).role == Role::leader);
  CHECK(group.status(1).leader == NodeId(4));
  CHECK(group.applied(4) == std::vector<std::string>{"a"});
}

TEST_CASE("3.10: a leadership transfer without a response times out, and proposals are accepted again") {
  FiveNodeGroup group;
  group.isolate(4);
  group.propose(1, EntryType::command, "a");
  group.run_until_idle();
  group.step(1, TransferLeadership{9, NodeId(4)});
  group.propose(1, EntryType::command, "b");
  CHECK(group.last_error() == ProposalError::transferring_leadership);
  group.run(1100);
  group.propose(1, EntryType::command, "c");
  group.run_until_idle();
  CHECK(group.applied(2) == std::vector<std::string>{"a", "c"});
}

TEST_CASE("4.1: one change at a time, in force as soon as it is in the log") {
  FiveNodeGroup group;
  group.change_membership(Op::remove, 5);
  CHECK(group.status(1).configuration.voter_count() == 4);
  group.change_membership(Op::remove, 4);
  CHECK(group.last_error() == ProposalError::membership_change_pending);
  group.run_until_idle();
  group.change_membership(Op::remove, 4);
  group.run_until_idle();
  CHECK(group.status(2).configuration.voter_count() == 3);
}

// The bug that was found in the thesis after its publication, and its fix.
TEST_CASE("4.1: no change before the leader has committed an entry of its own term") {
  RaftGroup group({kDisc, kDisc, kDisc});
  group.campaign(1);
  group.set_disc_alive(true);
  for (int round = 0; round < 2; ++round) {
    group.deliver(1, 2);
    group.complete_writes(2);
    group.deliver(2, 1);
    if (round == 0) group.complete_writes(1);
  }
  REQUIRE(group.status(1).role == Role::leader);
  const ChangeMembership change{1, {Op::remove, NodeId(3), kDisc, 0}};
  group.step(1, change);
  CHECK(std::get<ProposalRejected>(group.proposal_results(1).at(0)).reason == ProposalError::membership_change_pending);
  group.run_until_idle();
  group.step(1, change);
  group.run_until_idle();
  CHECK(std::holds_alternative<ProposalCommitted>(group.proposal_results(1).at(1)));
}

TEST_CASE("4.1: truncating a change restores the previous configuration") {
  FiveNodeGroup group;
  group.isolate(1);
  group.change_membership(Op::remove, 5);
  CHECK(group.status(1).configuration.voter_count() == 4);
  group.run_until_idle();
  REQUIRE(group.elect(2));
  group.reconnect(1);
  group.run(500);
  CHECK(group.status(1).role == Role::follower);
  CHECK(group.status(1).configuration.voter_count() == 5);
}

TEST_CASE("4.2.1: a new member is a learner without a vote until it has caught up") {
  FiveNodeGroup group;
  for (const char* command : {"a", "b"}) group.propose(1, EntryType::command, command);
  group.run_until_idle();
  group.join(6, kDisc);
  group.isolate(6);
  group.change_membership(Op::add, 6, kDisc, group.status(6).member_id);
  group.run_until_idle();
  CHECK(group.status(1).configuration.voter_count() == 5);
  group.change_membership(Op::promote, 6);
  CHECK(group.last_error() == ProposalError::not_caught_up);
  group.reconnect(6);
  group.run(500);
  group.change_membership(Op::promote, 6);
  group.run(500);
  CHECK(group.status(6).configuration.voter_count() == 6);
  CHECK(group.status(6).promoted);
  CHECK(group.applied(6) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("4.2.1: a member votes before it knows that it is a voter, or two of three could elect no leader") {
  RaftGroup group({kDisc, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.join(3, kDisc);
  group.step(1, ChangeMembership{1, {Op::add, NodeId(3), kDisc, group.status(3).member_id}});
  group.run(500);
  group.step(1, ChangeMembership{2, {Op::promote, NodeId(3), kDisc, 0}});
  group.isolate(3);
  group.run_until_idle();
  REQUIRE(group.status(2).configuration.voter_count() == 3);
  REQUIRE(group.status(3).configuration.voter_count() == 2);
  group.crash(1);
  group.reconnect(3);
  group.run(5000);
  CHECK(group.status(2).role == Role::leader);
  CHECK(group.status(3).configuration.voter_count() == 3);
}

TEST_CASE("4.2.2: a leader that removes itself leads until that is committed, without counting itself") {
  FiveNodeGroup group;
  group.change_membership(Op::remove, 1);
  group.complete_writes(1);
  for (int id : {2, 3}) {
    group.deliver(1, id);
    group.complete_writes(id);
    group.deliver(id, 1);
  }
  CHECK(group.status(1).role == Role::leader);  // two of four have it, besides the leader
  group.run_until_idle();
  CHECK(group.status(1).role == Role::follower);
  group.run(5000);
  CHECK(group.status(1).role == Role::follower);
  int leaders = 0;
  for (int id : {2, 3, 4, 5}) leaders += group.status(id).role == Role::leader ? 1 : 0;
  CHECK(leaders == 1);
}

TEST_CASE("4.1: a member that is needed for a majority cannot be removed until another one can replace it") {
  RaftGroup group({kDisc, kDisc, kRam});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.reboot(3);
  group.start(3);
  group.run(300);
  const auto change = [&](Op what, int id, MemberId admission) {
    group.proposal_results(1).clear();
    group.step(1, ChangeMembership{1, {what, NodeId(static_cast<std::uint32_t>(id)), MemberKind::none, admission}});
    group.run(500);
    return std::holds_alternative<ProposalCommitted>(group.proposal_results(1).at(0));
  };
  CHECK_FALSE(change(Op::remove, 2, 0));
  CHECK(group.status(1).configuration.voter_count() == 3);
  CHECK(change(Op::rejoin, 3, group.status(3).member_id));
  CHECK(change(Op::promote, 3, 0));
  CHECK(change(Op::remove, 2, 0));
}

TEST_CASE("4.2.3: a removed server that does not know it disturbs no other") {
  FiveNodeGroup group;
  group.isolate(5);
  group.change_membership(Op::remove, 5);
  group.run_until_idle();
  group.run(5000);
  group.reconnect(5);
  const Term term = group.status(1).term;
  group.run(5000);
  CHECK(group.status(1).role == Role::leader);
  CHECK(group.status(1).term == term);
}

TEST_CASE("6.2: a leader without responses from a majority steps down, and the result of its proposals is unknown") {
  FiveNodeGroup group;
  for (int id : {3, 4, 5}) group.isolate(id);
  group.propose(1, EntryType::command, "a");
  group.run(2500);
  CHECK(group.status(1).role != Role::leader);
  CHECK(std::holds_alternative<ProposalUnknown>(group.proposal_results(1).back()));
}

TEST_CASE("9.6: a pre-vote does not change the receivers' term") {
  FiveNodeGroup group;
  group.advance(10'000);
  group.step(2, Receive{message_from(3, 2, VoteRequest{true, false, {9, 9}, 9})});
  group.complete_writes(2);
  CHECK(group.status(2).term == 2);
  CHECK(std::get<VoteResponse>(group.in_flight().back().message.body).granted);
}

TEST_CASE("10.2.1: a leader sends entries while it writes them itself, and counts itself only when they are durable") {
  FiveNodeGroup group;
  group.propose(1, EntryType::command, "a");
  CHECK(group.has_in_flight(1, 2));
  for (int id : {2, 3}) {
    group.deliver(1, id);
    group.complete_writes(id);
    group.deliver(id, 1);
  }
  CHECK(group.applied(1).empty());
  group.complete_writes(1);
  CHECK(group.applied(1) == std::vector<std::string>{"a"});
}

TEST_CASE("10.2.1: entries may be committed and applied before they are durable on the leader") {
  FiveNodeGroup group;
  group.propose(1, EntryType::command, "a");
  for (int id : {2, 3, 4}) {
    group.deliver(1, id);
    group.complete_writes(id);
    group.deliver(id, 1);
  }
  CHECK(group.status(1).commit == 3);
  CHECK(group.applied(1) == std::vector<std::string>{"a"});
  group.complete_writes(1);
  CHECK(group.applied(1) == std::vector<std::string>{"a"});
}

}  // namespace warren::thesis_test
