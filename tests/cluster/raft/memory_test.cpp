// Members that keep their log in memory.
#include <doctest/doctest.h>

#include <algorithm>

#include "tests/cluster/raft/group.hpp"

namespace warren::memory_test {

using namespace warren::raft;
using namespace warren::raft::testing;

namespace {

RaftMessage message_from(int id, Term term, MessageBody body) {
  return {{NodeId(static_cast<std::uint32_t>(id)), 0, term, 77, static_cast<MemberId>(99 + id)}, std::move(body)};
}

bool grants_vote(RaftGroup& group, int voter, int candidate, Term term, LogId last) {
  group.advance(10'000);
  group.drop_all();
  group.step(voter, Receive{message_from(candidate, term, VoteRequest{false, false, last})});
  group.complete_writes(voter);
  return std::get<VoteResponse>(group.in_flight().at(0).message.body).granted;
}

}  // namespace

TEST_CASE("a ram member stores its last acknowledged entry before it responds, but not the log") {
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.propose(1, EntryType::command, "a");
  group.deliver(1, 2);
  CHECK_FALSE(group.has_in_flight(2, 1));
  group.complete_writes(2);
  CHECK(group.has_in_flight(2, 1));
  CHECK(group.node(2).disk.state->last_acked == LogId{2, 3});
  CHECK(group.node(2).disk.entries.empty());
}

TEST_CASE("after a crash a ram member votes only for logs that reach its last acknowledged entry") {
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.crash(2);
  group.start(2);
  CHECK(group.log(2).last() == LogId{0, 0});
  CHECK_FALSE(grants_vote(group, 2, 3, 8, {2, 1}));
  CHECK(grants_vote(group, 2, 3, 9, {2, 2}));
}

TEST_CASE("a ram member keeps its last acknowledged entry while its log is incomplete") {
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  for (const char* command : {"a", "b", "c"}) group.propose(1, EntryType::command, command);
  group.run_until_idle();
  group.crash(2);
  group.start(2);
  group.step(2, Receive{message_from(1, 2, AppendEntries{{0, 0}, 1, {{{1, 1}, EntryType::noop, ""}}})});
  group.complete_writes(2);
  CHECK(group.node(2).disk.state->last_acked == LogId{2, 5});
  group.drop_all();
  group.run(1000);
  CHECK(group.log(2).last() == LogId{2, 5});
  CHECK(group.applied(2) == std::vector<std::string>{"a", "b", "c"});
}

TEST_CASE("a leader drops the acknowledgements of a member's former process") {
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  for (const char* command : {"a", "b"}) group.propose(1, EntryType::command, command);
  group.run_until_idle();
  group.crash(2);
  group.start(2);
  group.run(300);
  CHECK(group.applied(2) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("after a reboot neither the vote nor the log of a ram member counts until it has rejoined") {
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.reboot(2);
  group.start(2);
  CHECK_FALSE(group.status(2).promoted);
  group.crash(3);
  group.run(300);
  const Index commit = group.status(1).commit;
  group.propose(1, EntryType::command, "a");
  group.run(200);
  CHECK(group.log(2).last() == group.log(1).last());  // it gets all entries
  CHECK(group.status(1).commit == commit);            // but they do not count for the commit
  group.crash(1);
  group.start(3);
  group.run(5000);
  CHECK(grants_vote(group, 2, 3, 99, {98, 98}));
  CHECK(group.status(3).role != Role::leader);
}

TEST_CASE("a rebooted ram member becomes a learner, and a voter again when it has caught up") {
  using What = MembershipChange::Op;
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.propose(1, EntryType::command, "a");
  group.run_until_idle();
  group.reboot(2);
  group.start(2);
  group.run(300);
  const MemberId admission = group.status(2).member_id;
  group.step(1, ChangeMembership{50, {What::rejoin, NodeId(2), kRam, admission}});
  group.run(300);
  CHECK_FALSE(group.status(1).configuration.is_voter(NodeId(2), admission));
  CHECK_FALSE(group.status(2).promoted);
  group.step(1, ChangeMembership{51, {What::promote, NodeId(2), kRam, 0}});
  group.run(300);
  CHECK(group.status(2).promoted);
  CHECK(group.status(2).configuration.is_voter(NodeId(2), admission));
  group.crash(2);
  group.start(2);
  CHECK(group.status(2).promoted);  // its state file has the same boot id
}

TEST_CASE("a ram member without all entries that it acknowledged does not campaign") {
  RaftGroup group({kDisc, kRam, kDisc});
  REQUIRE(group.elect(1));
  group.crash(2);
  group.start(2);
  group.isolate(1);
  group.isolate(3);
  group.run(10'000);
  CHECK(group.status(2).role == Role::follower);
}

TEST_CASE("ram members that stopped after the disc member hand it the entries that no disk has, also after a reboot") {
  for (const bool in_order : {true, false}) {
    RaftGroup group({kDisc, kRam, kRam});
    REQUIRE(group.elect(1));
    group.set_disc_alive(true);
    group.propose(1, EntryType::guarded_command, "definition");
    group.run_until_idle();
    group.crash(1);
    group.run(10'000);
    group.propose(group.status(2).role == Role::leader ? 2 : 3, EntryType::command, "failover");
    group.run_until_idle();
    for (const int ram : {2, 3}) {
      if (in_order) group.step(ram, Stop{true});
      group.complete_writes(ram);
      CHECK(group.status(ram).has_stopped == in_order);
      CHECK(std::ranges::count(group.node(ram).disk.state->tail.entries, "definition", &Entry::command) == 0);
      in_order ? group.reboot(ram) : group.crash(ram);
    }
    for (const int member : {1, 2, 3}) group.start(member);
    group.run(20'000);
    REQUIRE((group.status(1).role == Role::leader) == in_order);
    if (!in_order) continue;
    CHECK(group.applied(1) == std::vector<std::string>{"definition", "failover"});
    CHECK(*group.node(2).disk.state == HardState{group.status(1).term, group.node(2).disk.state->vote,
                                                 group.log(1).last(), group.node(2).disk.state->boot_id,
                                                 group.status(2).member_id, true});
  }
}

TEST_CASE("a ram member that has stopped acknowledges nothing, because its last write must stay the last") {
  RaftGroup group({kDisc, kRam});
  REQUIRE(group.elect(1));
  group.step(2, Stop{});
  group.propose(1, EntryType::command, "a");
  group.run(300);
  CHECK(group.applied(1).empty());
}

TEST_CASE("a voter that has its resignation, which the leader lost with its power, does not block the election") {
  RaftGroup group({kDisc, kDisc});
  REQUIRE(group.elect(1));
  group.set_disc_alive(true);
  group.step(1, ChangeMembership{1, {MembershipChange::Op::resign, NodeId(2), kDisc, 0}});
  group.deliver(1, 2);
  group.complete_writes(2);
  REQUIRE(group.status(2).configuration.has_resigned(NodeId(2)));
  group.crash(1);
  group.drop_all();
  group.start(1);
  REQUIRE_FALSE(group.status(1).configuration.has_resigned(NodeId(2)));
  group.run(20'000);
  CHECK(group.status(1).role == Role::leader);
}

TEST_CASE("disc members campaign first, then ram members, then witnesses") {
  for (int round = 0; round < 5; ++round) {
    RaftGroup group({kWitness, kRam, kDisc});
    group.advance(round);
    group.run(4000);
    CHECK(group.status(3).role == Role::leader);
    group.crash(3);
    group.run(2999);
    CHECK(group.status(1).role == Role::follower);
    group.run(3000);
    CHECK(group.status(2).role == Role::leader);
  }
}

}  // namespace warren::memory_test
