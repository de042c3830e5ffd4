#include "cluster/controller/members/membership.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "cluster/controller/disc_rule.hpp"
#include "tests/cluster/controller/test_cluster.hpp"
#include "tests/cluster/controller/test_view.hpp"

namespace warren::membership_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;

TEST_CASE("any node sends the member list to a node that requests membership") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t follower = cluster.leader() == NodeId(3) ? 2 : 3;
  NodeIdentity identity;
  identity.self = NodeId(follower == 2 ? 3 : 2);
  identity.bootstraps = false;
  identity.generation = cluster.node(1).controller->generation().id;
  identity.incarnation = 900;
  broker::NodeDefinition contact;
  contact.id = NodeId(follower);
  contact.name = "contact";
  identity.known_nodes = {contact};
  broker::Catalog empty;
  Controller controller(identity, ControllerSettings{}, empty, StoredRaftState{}, {}, 1, cluster.now);
  CHECK(controller.peers().size() == 1);
  NodeList members;
  for (std::uint32_t id = 1; id <= 3; ++id) members.nodes.push_back({NodeId(id), "n", Kinds::disc, "h", 1});
  controller.on_control(NodeId(follower), encode(members), cluster.now);
  CHECK(controller.peers().size() == 2);
  cluster.node(follower).controller->take_effects();
  cluster.node(follower).controller->on_control(identity.self, encode(MembershipRequest{900, identity.generation}),
                                                cluster.now);
  ControlMessage answer;
  for (const auto& [to, bytes] : cluster.node(follower).controller->take_effects().control_messages)
    if (to == identity.self && decode(bytes, answer) && std::holds_alternative<NodeList>(answer)) break;
  REQUIRE(std::holds_alternative<NodeList>(answer));
  CHECK(std::get<NodeList>(answer).nodes.size() == 3);
}

TEST_CASE("a node without a leader sends the member list, because a voter that is behind may know fewer nodes") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const auto tells_nodes = [&](std::uint32_t id) {
    Controller& controller = *cluster.node(id).controller;
    controller.take_effects();
    for (int i = 0; i < 100; ++i) controller.tick(cluster.now += 50);
    ControlMessage message;
    for (const auto& [to, bytes] : controller.take_effects().control_messages)
      if (decode(bytes, message) && std::holds_alternative<NodeList>(message)) return true;
    return false;
  };
  CHECK(tells_nodes(cluster.leader() == NodeId(3) ? 2 : 3));
}

TEST_CASE("a node whose member list is older than the leader gets the present one") {
  TestView cluster(3);
  cluster.raft.role = raft::Role::follower;
  cluster.raft.leader = NodeId(3);
  const auto replies_to = [&](std::uint32_t nodes) {
    NodeList list;
    for (std::uint32_t id = 1; id <= nodes; ++id) list.nodes.push_back({*cluster.catalog.node(NodeId(id))});
    StepEffects effects(0);
    Membership({}).step(Received<NodeList>{NodeId(2), list}, cluster.view(), 1000, effects);
    return effects.output.control_messages.size();
  };
  CHECK(replies_to(2) == 1);
  CHECK(replies_to(3) == 0);
}

TEST_CASE("a node that was away while all members that it knows left connects to the present ones") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc});
  Controller& controller = *cluster.node(1).controller;
  controller.take_effects();
  controller.on_members({{NodeId(1), "n1", Kinds::disc, "h", 1}, {NodeId(5), "n5", Kinds::disc, "h5", 9}}, cluster.now);
  CHECK(controller.take_effects().peers_changed);
  const std::vector<broker::NodeDefinition> peers = controller.peers();
  REQUIRE(peers.size() == 1);
  CHECK(peers.front().host == "h5");
}

TEST_CASE("after a restart, a node still finds a member that left the catalog, until the Raft group has removed it") {
  NodeIdentity identity;
  identity.self = NodeId(1);
  broker::Catalog catalog;
  (void)catalog.apply(broker::AddNode{"n1", Kinds::disc, "h", 1});
  (void)catalog.apply(broker::AddNode{"n2", Kinds::disc, "h", 2});
  (void)catalog.apply(broker::RemoveNode{NodeId(2)});
  const raft::Configuration alone({{NodeId(1), kDiscMember, true, 1}});
  StoredRaftState agreement;
  agreement.applied.emplace();
  agreement.applied->log_id = {1, 9};
  agreement.applied->configuration =
      raft::Configuration({{NodeId(1), kDiscMember, true, 1}, {NodeId(2), kDiscMember, true, 2}});
  agreement.applied->removed_nodes = {{NodeId(2), "n2", Kinds::disc, "h", 2}};
  Controller controller(identity, ControllerSettings{}, catalog, agreement, {}, 1, 1000);
  REQUIRE(controller.peers().size() == 1);
  CHECK(controller.peers().front().cluster_port == 2);
  controller.on_noop(CommittedNoop{{1, 10}, alone});
  CHECK(controller.peers().empty());
}

TEST_CASE("a removed node that may have to lead stays a peer until its removal from the Raft group is committed") {
  TestView cluster(2);
  Membership membership({});
  membership.on_node_removed(*cluster.catalog.node(NodeId(2)));
  (void)cluster.catalog.apply(broker::RemoveNode{NodeId(2)});
  cluster.raft.configuration = raft::Configuration({{NodeId(1), kDiscMember, true, 1}});
  cluster.raft.leader = NodeId(1);
  CHECK(membership.peers(cluster.view()).empty());
  cluster.raft.leader = {};
  StepEffects effects(0);
  membership.step(raft::RoleChanged{raft::Role::follower, 2, {}}, cluster.view(), 1000, effects);
  CHECK(effects.output.peers_changed);
  CHECK(membership.peers(cluster.view()).size() == 1);
  cluster.raft.leader = NodeId(2);
  CHECK(membership.peers(cluster.view()).size() == 1);
}

TEST_CASE("a node that the catalog does not list any more still has peers") {
  TestView cluster(2);
  (void)cluster.catalog.apply(broker::RemoveNode{NodeId(1)});
  Membership membership({});
  CHECK_FALSE(membership.has_peers(cluster.catalog, NodeId(1)));
  StepEffects effects(0);
  membership.step(NodesChanged{}, cluster.view(), 1000, effects);
  CHECK(membership.has_peers(cluster.catalog, NodeId(1)));
  CHECK_FALSE(membership.has_peers(cluster.catalog, NodeId(2)));
}

TEST_CASE("a forced recovery keeps the address of a removed node that is still a member") {
  TestView cluster(2);
  Membership membership({});
  for (const std::uint32_t id : {1u, 2u}) membership.on_node_removed(*cluster.catalog.node(NodeId(id)));
  cluster.raft.configuration = raft::Configuration({{NodeId(1), kDiscMember, true, 1}});
  StepEffects effects(0);
  membership.step(LogReplaced{}, cluster.view(), 1000, effects);
  REQUIRE(membership.removed_nodes().size() == 1);
  CHECK(membership.removed_nodes().front().node.id == NodeId(1));
  membership.step(LogReplaced{true}, cluster.view(), 1000, effects);
  CHECK(membership.removed_nodes().empty());
}

TEST_CASE("a removed node also leaves the Raft group") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t at = cluster.leader().value;
  const std::uint32_t leaver = at == 3 ? 2 : 3;
  cluster.node(leaver).disconnected = true;
  cluster.advance(2000);
  cluster.node(at).controller->on_admin_request(77, {}, broker::RemoveNode{NodeId(leaver)}, cluster.now);
  cluster.advance(2000);
  CHECK(cluster.node(at).controller->status().configuration.members().size() == 2);
  CHECK(cluster.node(at).controller->removed_nodes().empty());
}

TEST_CASE(
    "a leader that cannot reach a follower yields to a better connected node, even while another node is isolated") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t leader = cluster.leader().value;
  const std::uint32_t isolated = leader == 1 ? 2 : 1;  // before the follower in the order of the members
  const std::uint32_t follower = leader == 5 ? 4 : 5;
  cluster.node(isolated).disconnected = true;
  cluster.block_link(leader, follower);
  cluster.advance(6000);
  CHECK(cluster.leader() != NodeId(leader));
  CHECK(cluster.leader() != NodeId(follower));
  CHECK(cluster.node(follower).catalog->revision() == cluster.node(leader).catalog->revision());
}

TEST_CASE("a leader that left the catalog promotes a successor if all other voters have left, too") {
  TestView cluster(4);
  for (const std::uint32_t id : {1u, 2u, 3u}) (void)cluster.catalog.apply(broker::RemoveNode{NodeId(id)});
  Membership membership({});
  const auto input = [&](bool is_voter) {
    std::vector<raft::Member> members;
    for (const std::uint32_t id : {1u, 2u, 3u, 4u})
      members.push_back({NodeId(id), kDiscMember, id < 4 || is_voter, id});
    cluster.raft.configuration = raft::Configuration(std::move(members));
    StepEffects effects(0);
    membership.step(Update{}, cluster.view(), 1000, effects);
    REQUIRE(effects.raft_inputs.size() == 1);
    return effects.raft_inputs.front();
  };
  CHECK(std::holds_alternative<raft::ChangeMembership>(input(false)));
  const raft::Input transfer = input(true);
  REQUIRE(std::holds_alternative<raft::TransferLeadership>(transfer));
  CHECK(std::get<raft::TransferLeadership>(transfer).to == NodeId(4));
}

TEST_CASE("after a rejected membership change the leader tries the next one, each once per update") {
  TestView cluster(3);
  (void)cluster.catalog.apply(broker::RemoveNode{NodeId(2)});
  (void)cluster.catalog.apply(broker::RemoveNode{NodeId(3)});
  Membership membership({});
  const auto changed_member = [](const StepEffects& effects) {
    return effects.raft_inputs.empty() ? NodeId{}
                                       : std::get<raft::ChangeMembership>(effects.raft_inputs.front()).change.member;
  };
  StepEffects first(0);
  membership.step(Update{}, cluster.view(), 1000, first);
  CHECK(changed_member(first) == NodeId(2));
  const raft::ProposalResult rejected =
      raft::ProposalRejected{Membership::kChangeId, raft::ProposalError::not_caught_up, {}};
  StepEffects second(0);
  membership.step(rejected, cluster.view(), 1000, second);
  CHECK(changed_member(second) == NodeId(3));
  StepEffects none(0);
  membership.step(rejected, cluster.view(), 1000, none);
  CHECK_FALSE(changed_member(none));
  StepEffects again(0);
  membership.step(Update{}, cluster.view(), 1100, again);
  CHECK(changed_member(again) == NodeId(2));
}

}  // namespace warren::membership_test
