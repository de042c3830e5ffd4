#include "cluster/controller/cluster_shape.hpp"

#include <doctest/doctest.h>

#include <bit>

#include "cluster/membership/membership_view.hpp"
#include "manage/nodes/cluster_status.hpp"
#include "tests/cluster/controller/test_cluster.hpp"
#include "tests/cluster/controller/test_view.hpp"

namespace warren::cluster_shape_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using enum broker::NodeKind;

namespace {

// Every mix of two to four nodes with a disc node, in one order each.
std::vector<std::vector<broker::NodeKind>> all_mixes() {
  std::vector<std::vector<broker::NodeKind>> mixes{{disc}};
  for (std::size_t next = 0; mixes[next].size() < 4; ++next)
    for (const broker::NodeKind kind : {disc, ram, witness})
      if (kind >= mixes[next].back()) mixes.emplace_back(mixes[next]).push_back(kind);
  mixes.erase(mixes.begin());
  return mixes;
}

Outlook behaviour_of(ControllerCluster& cluster, std::uint32_t at) {
  const Controller& controller = *cluster.node(at).controller;
  if (controller.is_paused()) return Outlook::pauses;
  const bool accepts_definitions = cluster.add_vhost(at, "at " + std::to_string(at), 200).empty();
  if (controller.generation().id != ControllerCluster::kGeneration)
    return accepts_definitions ? Outlook::disc_node_alone : Outlook::ram_node_alone;
  if (accepts_definitions) return Outlook::continues;
  return controller.status().leader ? Outlook::without_disc_node : Outlook::waits;
}

// `failed`: a bit for each node.
void check_advice(const std::vector<broker::NodeKind>& kinds, const NetsplitHandling& handling, unsigned failed) {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.settings.partition = handling;
  cluster.start(kinds);
  const auto count = static_cast<std::uint32_t>(kinds.size());
  const auto fails = [&](std::uint32_t at) { return (failed >> (at - 1) & 1) != 0; };
  ControllerNode& asked = cluster.node(1);
  const manage::ClusterStatus report =
      manage::cluster_status({asked.identity, *asked.catalog, *asked.controller}, false);
  ClusterShape shape = asked.controller->view().shape();
  for (std::uint32_t at = 1; at <= count; ++at) {
    cluster.node(at).frozen = fails(at);
    if (fails(at)) shape = shape.without(NodeId(at));
  }
  cluster.advance(4000);
  Outlook best = Outlook::waits;
  for (std::uint32_t at = 1; at <= count; ++at) {
    if (fails(at)) continue;
    CAPTURE(at);
    const Outlook behaviour = behaviour_of(cluster, at);
    CHECK(shape.outlook(NodeId(at)) == behaviour);
    if (!continues_alone(behaviour)) CHECK(cluster.node(at).controller->view().outlook() == behaviour);
    if (kinds[at - 1] != witness) best = std::min(best, behaviour);
  }
  if (std::has_single_bit(failed)) CHECK(report.members.at(std::countr_zero(failed)).outlook_without == best);
}

}  // namespace

TEST_CASE("the advice equals the behaviour for all node types, partition modes and failures of up to three nodes") {
  const NetsplitHandling modes[] = {{NetsplitMode::automatic},
                                    {NetsplitMode::pause_minority},
                                    {NetsplitMode::pause_if_all_down, {"n1"}},
                                    {NetsplitMode::pause_if_all_down, {"n2"}}};
  for (const std::vector<broker::NodeKind>& kinds : all_mixes())
    for (const NetsplitHandling& handling : modes)
      for (unsigned failed = 1; failed + 1 < 1u << kinds.size(); ++failed) {
        std::string description(netsplit_mode_text(handling.mode));
        for (const std::string& name : handling.preferred) description += " " + name;
        for (const broker::NodeKind kind : kinds) description.append(", ").append(node_kind_text(kind));
        CAPTURE(description);
        CAPTURE(failed);
        check_advice(kinds, handling, failed);
      }
}

TEST_CASE("a node counts for a pair once it has started or is in the Raft group") {
  TestView cluster(2);
  CHECK(cluster.view().partner() == NodeId(2));
  REQUIRE(cluster.catalog.apply(broker::AddNode{"n3", disc, "h", 1}).ok());
  CHECK(cluster.view().partner() == NodeId(2));
  SUBCASE("started") { REQUIRE(cluster.catalog.apply(broker::NodeUp{NodeId(3), 3, "h", 1}).ok()); }
  SUBCASE("in the group") {
    cluster.raft.configuration =
        *cluster.applied.with_change({raft::MembershipChange::Op::add, NodeId(3), kDiscMember, 3});
  }
  CHECK_FALSE(cluster.view().partner());
}

TEST_CASE("a starting node of a pair continues alone only if it is the only disc node, and not from a backup") {
  const auto outlook = [](broker::NodeKind own, broker::NodeKind other, bool is_from_backup) {
    const ClusterShape pair{
        {},
        {{.id = NodeId(1), .name = "a", .kind = own, .is_starting = true, .is_from_backup = is_from_backup},
         {.id = NodeId(2), .name = "b", .kind = other}},
        true};
    return pair.without(NodeId(2)).outlook(NodeId(1));
  };
  CHECK(outlook(disc, ram, false) == Outlook::disc_node_alone);
  CHECK(outlook(disc, witness, false) == Outlook::disc_node_alone);
  CHECK(outlook(disc, ram, true) == Outlook::waits);
  CHECK(outlook(disc, disc, false) == Outlook::waits);
  CHECK(outlook(ram, disc, false) == Outlook::waits);
}

}  // namespace warren::cluster_shape_test
