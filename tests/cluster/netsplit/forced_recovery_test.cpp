#include "cluster/netsplit/forced_recovery.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_cluster.hpp"
#include "tests/cluster/controller/test_view.hpp"

namespace warren::forced_recovery_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;

TEST_CASE("one of two disc nodes forces a recovery, and the other one follows when it returns") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(1).disconnected = true;
  cluster.advance(700);
  CHECK(cluster.add_vhost(2, "early", 0) != "");
  cluster.advance(1500);
  CHECK(cluster.add_vhost(2, "meanwhile") == "");
  cluster.node(1).disconnected = false;
  cluster.advance(4000);
  CHECK(cluster.node(1).controller->generation().id == cluster.node(2).controller->generation().id);
  CHECK(cluster.node(1).catalog->revision() == cluster.node(2).catalog->revision());
}

TEST_CASE("one of two disc nodes awaits an unresponsive peer for nine tenths of the wait limit") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(1).frozen = true;
  cluster.advance(cluster.settings.wait_limit_ms * 9 / 10 - 1000);
  CHECK(cluster.node(2).controller->generation().id == ControllerCluster::kGeneration);
  cluster.advance(1500);
  CHECK(cluster.node(2).controller->generation().id != ControllerCluster::kGeneration);
}

TEST_CASE("the ram node of a pair continues alone, and refuses definitions until the disc node is back") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.feature_levels = {{1, kFeatureLevel}, {2, kFeatureLevel}};
  cluster.start({Kinds::disc, Kinds::ram});
  cluster.node(1).frozen = true;
  cluster.advance(3000);
  CHECK(cluster.node(2).controller->generation().is_from_ram_node);
  CHECK(cluster.node(2).catalog->node(NodeId(2))->kind == Kinds::ram);
  CHECK(cluster.add_vhost(2, "meanwhile", 0).find("disc node") != std::string::npos);
  cluster.node(1).frozen = false;
  cluster.advance(5000);
  CHECK(cluster.node(1).controller->generation().id == cluster.node(2).controller->generation().id);
  CHECK(cluster.add_vhost(2, "afterwards") == "");
  CHECK(cluster.node(1).catalog->find_vhost("afterwards") != nullptr);
}

TEST_CASE("if both nodes of a pair continued alone, the disc node's generation wins whatever the names") {
  const LogGeneration of_ram_node{10, {1}, "a@h", 0, true};
  const LogGeneration of_disc_node{20, {1}, "b@h"};
  CHECK(takes_precedence(of_disc_node, of_ram_node));
  CHECK_FALSE(takes_precedence(of_ram_node, of_disc_node));
}

TEST_CASE("a node that announced its stop and ended needs no timeout before a forced recovery") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  for (const std::uint32_t leaver : {cluster.leader().value}) {
    const std::uint32_t other = 3 - leaver;
    cluster.node(leaver).controller->shut_down(cluster.now);
    for (int i = 0; i < 100 && !cluster.node(leaver).controller->has_left(cluster.now); ++i) cluster.advance(10);
    REQUIRE(cluster.node(leaver).controller->has_left(cluster.now));
    cluster.node(leaver).disconnected = true;
    cluster.node(other).controller->on_port_refused(NodeId(leaver), cluster.node(leaver).identity.incarnation,
                                                    cluster.now);
    CHECK(cluster.add_vhost(other, "next", 30) == "");
  }
}

TEST_CASE("two nodes that refuse each other's connections continue alone no sooner than two unresponsive ones") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.start({Kinds::disc, Kinds::disc});
  const std::uint64_t generation = cluster.node(1).controller->generation().id;
  cluster.node(1).disconnected = true;
  for (const std::uint32_t at : {1u, 2u})
    cluster.node(at).controller->on_port_refused(NodeId(3 - at), cluster.node(3 - at).identity.incarnation,
                                                 cluster.now);
  cluster.advance(600);
  // A new connection ends the guess before the first message arrives on it.
  cluster.node(1).controller->on_process_connected(NodeId(2), cluster.node(2).identity.incarnation, cluster.now);
  cluster.advance(200);
  for (const std::uint32_t at : {1u, 2u}) CHECK(cluster.node(at).controller->generation().id == generation);
  cluster.advance(400);
  CHECK(cluster.node(1).controller->generation().id != generation);
}

TEST_CASE("if both nodes forced a recovery, the one with the lower name keeps its generation") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(1).disconnected = true;
  cluster.advance(3000);
  CHECK(cluster.add_vhost(1, "first") == "");
  CHECK(cluster.add_vhost(2, "second") == "");
  CHECK(cluster.node(1).controller->generation().id != cluster.node(2).controller->generation().id);
  CHECK(cluster.node(2).controller->generation().recovered_by == "n2");
  cluster.node(1).disconnected = false;
  cluster.advance(5000);
  for (std::uint32_t at = 1; at <= 2; ++at) {
    CHECK(cluster.node(at).controller->generation().recovered_by == "n1");
    CHECK(cluster.node(at).catalog->find_vhost("first") != nullptr);
    CHECK(cluster.node(at).catalog->find_vhost("second") == nullptr);
    CHECK(cluster.node(at).controller->status().configuration.voter_count() == 2);
  }
  using Keys = std::vector<std::string>;
  CHECK(cluster.node(1).event_texts == Keys{"node.unreachable n2", "node.reachable n2", "partition.resolved n1"});
  CHECK(cluster.node(2).event_texts ==
        Keys{"node.unreachable n1", "node.reachable n1", "partition.began n1", "partition.ended n1"});
}

TEST_CASE("a forced recovery includes a received snapshot that is not durable yet") {
  ControllerCluster cluster;
  cluster.slow_disks = {2};
  cluster.start({Kinds::disc, Kinds::disc});
  REQUIRE(cluster.node(2).catalog->node_count() == 0);
  cluster.slow_disks.clear();
  cluster.node(2).controller->force_recovery(cluster.now);
  cluster.run_until_idle();
  CHECK(cluster.node(2).catalog->find_node("n1") != nullptr);
  CHECK(cluster.node(2).controller->generation().recovered_by == "n2");
  CHECK(cluster.add_vhost(2, "own") == "");
}

TEST_CASE("no node of a cluster of three forces a recovery, whatever the types of the nodes and the mode") {
  for (const std::vector<Kinds>& kinds : {std::vector{Kinds::disc, Kinds::disc, Kinds::disc},
                                          {Kinds::disc, Kinds::ram, Kinds::ram},
                                          {Kinds::disc, Kinds::disc, Kinds::ram},
                                          {Kinds::disc, Kinds::disc, Kinds::witness}})
    for (const NetsplitMode mode : {NetsplitMode::automatic, NetsplitMode::pause_if_all_down}) {
      ControllerCluster cluster;
      cluster.settings.partition = {mode, {"n1", "n2"}};
      cluster.start(kinds);
      cluster.node(1).disconnected = cluster.node(2).disconnected = cluster.node(3).disconnected = true;
      cluster.advance(4000);
      for (std::uint32_t at = 1; at <= 3; ++at)
        CHECK(cluster.node(at).controller->generation().id == ControllerCluster::kGeneration);
    }
}

TEST_CASE("the generation of an operator wins against one that began by itself, whatever the names") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(1).disconnected = true;
  cluster.advance(3000);
  cluster.node(2).controller->force_recovery(cluster.now);
  cluster.run_until_idle();
  CHECK(cluster.add_vhost(2, "chosen") == "");
  cluster.node(1).disconnected = false;
  cluster.advance(5000);
  for (const std::uint32_t at : {1u, 2u}) CHECK(cluster.node(at).catalog->find_vhost("chosen") != nullptr);
}

TEST_CASE("a generation takes precedence over its ancestors, and otherwise by the name of its founder") {
  const LogGeneration root{1, {}, ""};
  const LogGeneration of_a{20, {1}, "a@h"};
  const LogGeneration of_b{10, {1}, "b@h"};
  CHECK(takes_precedence(of_b, root));
  CHECK_FALSE(takes_precedence(root, of_b));
  CHECK(takes_precedence(of_a, of_b));
  CHECK_FALSE(takes_precedence(of_b, of_a));
  CHECK_FALSE(takes_precedence(of_a, of_a));
}

TEST_CASE("the order of two generations is force_boot, use, a disc node, the name") {
  LogGeneration best{10, {1}, "a@h"};
  LogGeneration other{20, {1}, "b@h"};
  CHECK(takes_precedence(best, other));
  best.is_from_ram_node = true;
  CHECK(takes_precedence(other, best));
  best.is_used = true;
  CHECK(takes_precedence(best, other));
  other.operator_recoveries = 1;
  CHECK(takes_precedence(other, best));
}

TEST_CASE("the used side of a split wins, once the feature level allows that") {
  for (const FeatureLevel level : {kOldestPeerLevel, kUsedSideWins.level}) {
    ControllerCluster cluster;
    cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
    cluster.feature_levels = {{1, level}, {2, kFeatureLevel}};
    cluster.start({Kinds::disc, Kinds::disc});
    cluster.node(1).disconnected = true;
    cluster.advance(3000);
    cluster.node(2).controller->on_used(cluster.now);
    cluster.node(1).disconnected = false;
    cluster.advance(5000);
    for (const std::uint32_t at : {1u, 2u})
      CHECK(cluster.node(at).controller->generation().recovered_by == (level == kOldestPeerLevel ? "n1" : "n2"));
  }
}

static void start_at_latest_level(TestView& cluster) {
  cluster.raft.applied = 1;
  for (const NodeId node : {NodeId(1), NodeId(2)})
    REQUIRE(cluster.catalog
                .apply(broker::NodeUp{
                    .node = node, .incarnation = 9, .host = "h", .cluster_port = 1, .feature_level = kFeatureLevel})
                .ok());
}

TEST_CASE("a user's change that a recovery commits marks the new generation as used") {
  TestView cluster(2);
  start_at_latest_level(cluster);
  ForcedRecovery recovery({20, {1}, "n1"});
  StepEffects effects(0);
  for (const bool has_change : {true, false}) {
    recovery.step(BeginRecovery{}, cluster.view(), 0, effects);
    REQUIRE(recovery.is_pending());
    if (has_change) recovery.step(GenerationUsed{}, cluster.view(), 0, effects);
    recovery.start_generation(cluster.view().identity, 1);
    CHECK(recovery.generation().is_used == has_change);
  }
}

TEST_CASE("a generation is not announced until its mark of use is durable") {
  TestView cluster(2);
  start_at_latest_level(cluster);
  ForcedRecovery recovery({20, {1}, "n1"});
  StepEffects effects(0);
  recovery.step(GenerationUsed{}, cluster.view(), 0, effects);
  REQUIRE(effects.output.changed_generation.value().is_used);
  recovery.step(OtherGenerationSeen{NodeId(2)}, cluster.view(), 0, effects);
  CHECK(effects.output.control_messages.empty());
  recovery.on_durable();
  recovery.step(OtherGenerationSeen{NodeId(2)}, cluster.view(), 0, effects);
  CHECK(effects.output.control_messages.size() == 1);

  SUBCASE("nor does the node follow a forced node of an older version") {
    GenerationNotice forced{{30, {1}, "n2", 1}};
    recovery.step(Received<GenerationNotice>{NodeId(2), forced}, cluster.view(), 0, effects);
    CHECK_FALSE(effects.follows);
    CHECK(effects.output.log_lines.back().text.ends_with("until you upgrade that node"));
    forced.feature_level = kFeatureLevel;
    recovery.step(Received<GenerationNotice>{NodeId(2), forced}, cluster.view(), 0, effects);
    CHECK(effects.follows);
  }
}

}  // namespace warren::forced_recovery_test
