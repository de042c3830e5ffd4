#include "cluster/raft/peers.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/raft/sim/kinds.hpp"

namespace warren::peers_test {

using namespace warren::raft;

namespace {

const Configuration kGroup({{NodeId(1), kRam, true, 11}, {NodeId(2), kRam, true, 12}, {NodeId(3), kDisc, true, 13}});

// The leader, which is node 1, has stored entry 9.
Peers sample(CommitRule rule = {kDisc}) {
  Peers peers(NodeId(1), 11, rule);
  peers.sync(kGroup, 10);
  peers.on_self_stored(9);
  return peers;
}

void accept(Peers& peers, std::uint32_t node, MemberId member_id, Index index) {
  peers.on_response({NodeId(node), 0, 1, 100, member_id}, kGroup, 10);
  peers.find(NodeId(node))->progress.on_match(index);
}

}  // namespace

TEST_CASE("a quorum has what a majority of the voters has stored") {
  Peers peers = sample();
  CHECK(peers.quorum_index(kGroup) == 0);
  accept(peers, 2, 12, 7);
  CHECK(peers.quorum_index(kGroup) == 7);
  CHECK(peers.has_quorum(kGroup, 7));
  CHECK_FALSE(peers.has_quorum(kGroup, 8));
}

TEST_CASE("the commit rule looks at voters of the required kind only") {
  Peers peers = sample();
  accept(peers, 2, 12, 7);
  CHECK(peers.required_index(kGroup) == 0);
  accept(peers, 3, 13, 5);
  CHECK(peers.required_index(kGroup) == 5);
  Peers plain = sample({});
  CHECK(plain.required_index(kGroup) == 9);
}

TEST_CASE("a member with another member id does not count, and is asked once to rejoin") {
  Peers peers = sample();
  const MessageHeader head{NodeId(2), 0, 1, 100, 77};
  const std::optional<RejoinRequested> rejoin = peers.on_response(head, kGroup, 10);
  REQUIRE(rejoin);
  CHECK(rejoin->member_id == 77);
  CHECK_FALSE(peers.on_response(head, kGroup, 10));
  peers.find(NodeId(2))->progress.on_match(7);
  CHECK(peers.quorum_index(kGroup) == 0);
}

TEST_CASE("a quorum is active if a majority has responded since the last check") {
  Peers peers = sample();
  accept(peers, 3, 13, 7);
  CHECK(peers.take_active_quorum(kGroup));
  CHECK_FALSE(peers.take_active_quorum(kGroup));
}

TEST_CASE("peers follow the configuration") {
  Peers peers = sample();
  peers.sync(Configuration({{NodeId(1), kRam, true, 11}, {NodeId(4), kRam, false, 14}}), 10);
  CHECK(peers.find(NodeId(2)) == nullptr);
  CHECK(peers.find(NodeId(4))->progress.next() == 10);
  CHECK(peers.all().size() == 1);
}

}  // namespace warren::peers_test
