// Guarded commands need a member of the required kind, here a disc member.
#include <doctest/doctest.h>

#include <algorithm>

#include "tests/cluster/raft/group.hpp"

namespace warren::commit_rule_test {

using namespace warren::raft;
using namespace warren::raft::testing;
using Op = MembershipChange::Op;

namespace {

std::size_t committed_count(RaftGroup& group, int id) {
  return static_cast<std::size_t>(std::count_if(group.proposal_results(id).begin(), group.proposal_results(id).end(),
                                                [](auto& a) { return std::holds_alternative<ProposalCommitted>(a); }));
}

}  // namespace

TEST_CASE("without a live disc member every node rejects guarded commands at once and accepts others") {
  RaftGroup group({kRam, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.crash(3);
  group.set_disc_alive(false);
  for (int id : {1, 2}) {
    group.propose(id, EntryType::guarded_command, "queue");
    REQUIRE(group.proposal_results(id).size() == 1);
    CHECK(std::get<ProposalRejected>(group.proposal_results(id)[0]).reason == ProposalError::no_required_member);
  }
  CHECK(group.log(1).last_index() == 2);
  group.propose(1, EntryType::command, "node 3 is down");
  group.run_until_idle();
  CHECK(committed_count(group, 1) == 1);
  CHECK(group.applied(2) == std::vector<std::string>{"node 3 is down"});
}

TEST_CASE("the commit rule applies to membership changes") {
  RaftGroup group({kRam, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.step(1, ChangeMembership{1, {MembershipChange::Op::remove, NodeId(2), kRam, 0}});
  CHECK(std::get<ProposalRejected>(group.proposal_results(1).at(0)).reason == ProposalError::no_required_member);
}

TEST_CASE("a guarded command is acknowledged when a disc member has it, even if it is committed earlier") {
  RaftGroup group({kRam, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.isolate(3);
  group.propose(1, EntryType::guarded_command, "queue");
  group.propose(1, EntryType::command, "owner");
  group.run_until_idle();
  CHECK(group.status(1).commit == group.log(1).last_index());
  CHECK(group.applied(2) == std::vector<std::string>{"queue", "owner"});
  CHECK(committed_count(group, 1) == 1);  // only the other one
  group.reconnect(3);
  group.run(500);
  CHECK(committed_count(group, 1) == 2);
  CHECK(group.node(3).disk.contains(group.log(1).at(3)));
}

TEST_CASE("a disc learner does not count as a disc member") {
  using What = MembershipChange::Op;
  RaftGroup group({kRam, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.join(4, kDisc);
  group.step(1, ChangeMembership{1, {What::add, NodeId(4), kDisc, group.status(4).member_id}});
  group.run(300);
  REQUIRE(committed_count(group, 1) == 1);
  group.isolate(3);
  group.propose(1, EntryType::guarded_command, "queue");
  group.run(300);
  CHECK(group.applied(4) == std::vector<std::string>{"queue"});
  CHECK(committed_count(group, 1) == 1);
}

TEST_CASE("the last disc voter cannot be removed") {
  RaftGroup group({kRam, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.step(1, ChangeMembership{1, {MembershipChange::Op::remove, NodeId(3), kDisc, 0}});
  CHECK(std::get<ProposalRejected>(group.proposal_results(1).at(0)).membership_error ==
        MembershipError::last_required_voter);
}

TEST_CASE("a third voter and one of two disc voters commit nothing without the other one, which may force a recovery") {
  for (const MemberKind other : {kDisc, kRam}) {
    RaftGroup group({kDisc, other});
    REQUIRE(group.elect(1));
    group.set_disc_alive(true);
    group.join(3, kDisc);
    group.step(1, ChangeMembership{1, {Op::add, NodeId(3), kDisc, group.status(3).member_id}});
    group.run(500);
    group.isolate(2);
    group.step(1, ChangeMembership{2, {Op::promote, NodeId(3), kDisc, 0}});
    group.run(300);
    const bool agreed = group.status(1).commit == group.status(1).last.index;
    CHECK(agreed == (other != kDisc));
    group.reconnect(2);
    group.run(300);
    CHECK(group.status(1).commit == group.status(1).last.index);
    CHECK(group.status(1).configuration.voter_count() == 3);
  }
}

TEST_CASE("a third voter does not count until both disc voters know it, not even for earlier entries") {
  RaftGroup group({kDisc, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.join(3, kDisc);
  group.step(1, ChangeMembership{1, {Op::add, NodeId(3), kDisc, group.status(3).member_id}});
  group.run(500);
  group.isolate(2);
  group.propose(1, EntryType::command, "what the second never saw");
  group.step(1, ChangeMembership{2, {Op::promote, NodeId(3), kDisc, 0}});
  REQUIRE(group.status(1).configuration.voter_count() == 3);
  group.run(300);
  CHECK(group.applied(1).empty());
  group.reconnect(2);
  group.run(300);
  CHECK(group.applied(1).size() == 1);
  CHECK(group.status(1).commit == group.status(1).last.index);
}

TEST_CASE("a leader that has missed the commit of a third voter does not wait for a former voter") {
  RaftGroup group({kDisc, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.join(3, kDisc);
  group.step(1, ChangeMembership{1, {Op::add, NodeId(3), kDisc, group.status(3).member_id}});
  group.run(500);
  group.step(1, ChangeMembership{2, {Op::promote, NodeId(3), kDisc, 0}});
  group.deliver(1, 3);
  group.isolate(3);
  group.run(300);
  group.crash(2);
  group.run(3000);
  REQUIRE(group.status(3).commit < group.status(1).commit);
  group.reconnect(3);
  REQUIRE(group.elect(3));
  group.run(300);
  CHECK(group.status(3).commit == group.status(3).last.index);
}

TEST_CASE("the only disc voter can rejoin after it has lost its log") {
  RaftGroup group({kRam, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(false);
  group.step(1, ChangeMembership{1, {Op::rejoin, NodeId(3), kDisc, group.status(3).member_id + 1}});
  group.run(300);
  CHECK(committed_count(group, 1) == 1);
}

}  // namespace warren::commit_rule_test
