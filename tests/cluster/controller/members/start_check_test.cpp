#include "cluster/controller/members/start_check.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/cluster/controller/test_view.hpp"

namespace warren::start_check_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;

namespace {

// The first of three nodes starts as the only voter, with a log of two entries.
struct LastNode {
  LastNode() {
    cluster.raft.configuration = raft::Configuration({{NodeId(1), kDiscMember, true, 1}});
    cluster.raft.role = raft::Role::follower;
    for (const raft::Index index : {1, 2})
      cluster.log.append({{.term = 1, .index = index}, raft::EntryType::command, {}});
    cluster.raft.last = {.term = 1, .index = 2};
    check.step(ProcessStarts{}, cluster.view(), 0, effects);
  }

  void hear(std::uint32_t peer, raft::LogId last_applied, Instant now = 0) {
    NodeStatus status;
    status.generation = cluster.generation.id;
    status.last_applied = last_applied;
    check.step(StatusReceived{NodeId(peer), status}, cluster.view(), now, effects);
  }

  bool holds_elections_at(Instant now) {
    check.step(Update{}, cluster.view(), now, effects);
    return check.holds_elections();
  }

  TestView cluster{3};
  StartCheck check;
  StepEffects effects{0};
};

}  // namespace

TEST_CASE("the last node to stop serves as soon as every peer has refused a connection or is not ahead") {
  LastNode node;
  node.hear(2, {.term = 1, .index = 2});
  CHECK(node.holds_elections_at(100));
  node.cluster.outages.on_port_refused(NodeId(3), 0, 100);
  CHECK_FALSE(node.holds_elections_at(100));
}

TEST_CASE("the last node to stop waits for an unresponsive peer only for a limited time") {
  LastNode node;
  const Instant wait_ms = std::min(StartCheck::kAnswerWithin_ms, node.cluster.outages.wait_limit_ms());
  CHECK(node.holds_elections_at(wait_ms - 1));
  CHECK_FALSE(node.holds_elections_at(wait_ms));
  CHECK(node.check.is_unchecked(NodeId(2)));
}

TEST_CASE("a node whose peer has applied entries that it lacks never elects itself") {
  for (const raft::LogId applied : {raft::LogId{.term = 1, .index = 3}, raft::LogId{.term = 2, .index = 2}}) {
    LastNode node;
    node.hear(2, applied);
    CHECK(node.holds_elections_at(10 * StartCheck::kAnswerWithin_ms));
    CHECK(node.effects.output.fatal_error.empty());
  }
}

TEST_CASE("a peer with another leader is ahead, unless its log ends in an earlier term") {
  for (const raft::Term term : {0, 1}) {
    LastNode node;
    NodeStatus status;
    status.generation = node.cluster.generation.id;
    status.leader = NodeId(2);
    status.last_log = {.term = term, .index = 1};
    node.check.step(StatusReceived{NodeId(2), status}, node.cluster.view(), 0, node.effects);
    CHECK(node.holds_elections_at(StartCheck::kAnswerWithin_ms) == (term == 1));
  }
}

TEST_CASE("an outdated node that has already served alone exits, and names itself as the one to replace") {
  LastNode node;
  REQUIRE_FALSE(node.holds_elections_at(StartCheck::kAnswerWithin_ms));
  node.hear(2, {.term = 2, .index = 9}, StartCheck::kAnswerWithin_ms);
  CHECK(node.effects.output.fatal_error.find("replace this node") != std::string::npos);
}

}  // namespace warren::start_check_test
