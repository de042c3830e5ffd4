#include "cluster/netsplit/recovery_triggers.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/codec/command_codec.hpp"
#include "tests/cluster/controller/test_view.hpp"

namespace warren::recovery_triggers_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;

TEST_CASE("one of two nodes does not continue alone if its own removal may have been committed") {
  for (const NodeId removed : {NodeId(1), NodeId(2)}) {
    TestView cluster(2);
    cluster.isolate();
    LogCommand removal;
    removal.proposer = NodeId(2);
    removal.incarnation = 2;
    removal.seq = 1;
    removal.command = broker::encode(broker::Command(broker::RemoveNode{removed}));
    cluster.log.append({{.term = 1, .index = 1}, raft::EntryType::command, encode(removal)});
    RecoveryTriggers recovery({});
    StepEffects effects(0);
    for (const Instant now : {5000, 10'000}) recovery.step(Update{}, cluster.view(), now, effects);
    CHECK(effects.forces_recovery == (removed != cluster.identity.self));
  }
}

TEST_CASE("one of two voters forces no recovery if the cluster has a third node without a vote") {
  TestView cluster(3);
  std::vector<raft::Member> members{{NodeId(1), kDiscMember, true, 1}, {NodeId(2), kDiscMember, true, 2}};
  SUBCASE("it is a learner") { members.push_back({NodeId(3), kDiscMember, false, 3}); }
  SUBCASE("it has not followed an operator's forced recovery yet") {}
  cluster.applied = cluster.raft.configuration = raft::Configuration(members);
  cluster.isolate();
  RecoveryTriggers recovery({});
  for (const Instant now : {5000, 9000}) {
    StepEffects effects(0);
    recovery.step(Update{}, cluster.view(), now, effects);
    CHECK_FALSE(effects.forces_recovery);
  }
}

TEST_CASE("an isolated node of two recovers after a short time, unless its configuration is not applied yet") {
  for (const bool is_applied : {true, false}) {
    TestView cluster(2);
    cluster.isolate();
    if (!is_applied) cluster.applied = {};
    RecoveryTriggers recovery({});
    StepEffects early(0);
    recovery.step(Update{}, cluster.view(), 5000, early);
    CHECK_FALSE(early.forces_recovery);
    StepEffects later(0);
    recovery.step(Update{}, cluster.view(), 5400, later);
    CHECK(later.forces_recovery == is_applied);
  }
}

TEST_CASE("one of two voters forces no recovery if a third has resigned, nor while it stops") {
  for (const std::uint32_t nodes : {2u, 3u}) {
    TestView cluster(nodes);
    if (nodes == 3)
      cluster.applied = cluster.raft.configuration =
          *cluster.applied.with_change({raft::MembershipChange::Op::resign, NodeId(3), raft::MemberKind::none, 0});
    cluster.isolate();
    ClusterView view = cluster.view();
    view.is_shutting_down = nodes == 2;
    RecoveryTriggers recovery({});
    for (const Instant now : {5000, 9000}) {
      StepEffects effects(0);
      recovery.step(Update{}, view, now, effects);
      CHECK_FALSE(effects.forces_recovery);
    }
  }
}

}  // namespace warren::recovery_triggers_test
