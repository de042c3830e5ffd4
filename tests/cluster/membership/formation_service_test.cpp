#include "cluster/membership/formation_service.hpp"

#include <doctest/doctest.h>

#include "cluster/membership/membership_rpc.hpp"
#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::formation_service_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::NodeKind;
using cluster::MemberState;

namespace {

// The service of the first node of a cluster.
struct ServiceFixture {
  explicit ServiceFixture(const std::vector<NodeKind>& kinds) {
    cluster.start(kinds);
    cluster.advance(500);
    service.emplace(cluster.node(1).identity);
  }

  FormationServiceEffects request(const cluster::FormationMessage& message) {
    ControllerNode& node = cluster.node(1);
    FormationServiceEffects effects;
    CHECK(service->on_request(1, cluster::encode(message), {node.identity, *node.catalog, *node.controller}, effects));
    return effects;
  }

  MemberState membership(cluster::FormationRequest question) {
    const auto response = read<cluster::FormationResponse>(request(question));
    CHECK(response.name == "n1");
    CHECK_FALSE(response.is_forming);
    return response.membership;
  }

  void mark_down(NodeId node) {
    broker::Catalog& catalog = *cluster.node(1).catalog;
    REQUIRE(catalog.apply(broker::NodeDown{node, catalog.node(node)->incarnation}).ok());
  }
  void remove(NodeId node) {
    mark_down(node);
    REQUIRE(cluster.node(1).catalog->apply(broker::RemoveNode{node}).ok());
  }

  template <class Response>
  static Response read(const FormationServiceEffects& effects) {
    REQUIRE(effects.replies.size() == 1);
    cluster::FormationMessage message;
    REQUIRE(cluster::decode(effects.replies.front().response, message));
    return std::get<Response>(message);
  }

  ControllerCluster cluster;
  std::optional<FormationService> service;
};

}  // namespace

TEST_CASE("a node learns whether it is a member") {
  ServiceFixture fixture({NodeKind::disc, NodeKind::disc});
  constexpr std::uint64_t kGeneration = ControllerCluster::kGeneration;
  CHECK(fixture.membership({.name = "n2", .generation = kGeneration, .node_id = 2}) == MemberState::member);
  CHECK(fixture.membership({.name = "n2", .generation = 8, .node_id = 2}) == MemberState::other_cluster);
  CHECK(fixture.membership({.name = "n2"}) == MemberState::lost_data);
  const auto lost =
      ServiceFixture::read<cluster::FormationResponse>(fixture.request(cluster::FormationRequest{.name = "n2"}));
  CHECK(lost.lost_incarnation == fixture.cluster.node(2).identity.incarnation);
  CHECK(fixture.membership({.name = "n9"}) == MemberState::unknown);
  CHECK(fixture.membership({.name = "n9", .generation = kGeneration, .node_id = 9}) == MemberState::unknown);
  CHECK(fixture.membership({.name = "n9", .generation = kGeneration, .node_id = 2}) == MemberState::removed);
  fixture.remove(NodeId(2));
  CHECK(fixture.membership({.name = "n2", .generation = kGeneration, .node_id = 2}) == MemberState::removed);
}

TEST_CASE("a node without a majority does not say that another one was removed") {
  ServiceFixture fixture({NodeKind::disc, NodeKind::disc, NodeKind::disc, NodeKind::disc});
  for (const std::uint32_t other : {2, 3, 4}) fixture.cluster.node(other).disconnected = true;
  fixture.cluster.advance(2000);
  fixture.remove(NodeId(2));
  CHECK(fixture.membership({.name = "n2", .generation = ControllerCluster::kGeneration, .node_id = 2}) ==
        MemberState::unknown);
}

TEST_CASE("a leader disowns a node of another generation only when all its members follow its own") {
  ServiceFixture fixture({NodeKind::disc, NodeKind::disc});
  broker::Catalog& catalog = *fixture.cluster.node(1).catalog;
  (void)catalog.start_generation({.founder = NodeId(1), .id = 77, .excluded_nodes = {NodeId(2)}});
  const cluster::FormationRequest joined{.name = "n3", .generation = ControllerCluster::kGeneration, .node_id = 3};
  CHECK(fixture.membership(joined) == MemberState::unknown);
  REQUIRE(catalog.apply(broker::NodeUp{NodeId(2), fixture.cluster.node(2).identity.incarnation, "h", 2}).ok());
  CHECK(fixture.membership(joined) == MemberState::removed);
}

TEST_CASE("a member that lost its data is replaced once its former process is down") {
  ServiceFixture fixture({NodeKind::disc, NodeKind::disc});
  const cluster::RejoinRequest request{"n2", fixture.cluster.node(2).identity.incarnation};
  CHECK(ServiceFixture::read<cluster::RejoinResponse>(fixture.request(request)).error.find("still marked as running") !=
        std::string::npos);
  fixture.mark_down(NodeId(2));
  const FormationServiceEffects proposed = fixture.request(request);
  CHECK(proposed.replies.empty());
  REQUIRE(proposed.proposals.size() == 1);
  const auto replacement = std::get<broker::AddNode>(proposed.proposals.front().command);
  CHECK(replacement.name == "n2");
  CHECK(replacement.replaces == request.lost_incarnation);
  FormationServiceEffects effects;
  SUBCASE("committed") {
    fixture.service->on_proposal_result(1, {}, effects);
    CHECK(ServiceFixture::read<cluster::RejoinResponse>(effects).error.empty());
    CHECK(effects.log.size() == 1);
  }
  SUBCASE("rejected") {
    fixture.service->on_proposal_result(1, "no", effects);
    CHECK(ServiceFixture::read<cluster::RejoinResponse>(effects).error == "no");
    CHECK(effects.log.empty());
  }
}

TEST_CASE("a late request to rejoin does not replace a member that has started since") {
  ServiceFixture fixture({NodeKind::disc, NodeKind::disc});
  broker::Catalog& catalog = *fixture.cluster.node(1).catalog;
  const cluster::RejoinRequest request{"n2", catalog.node(NodeId(2))->incarnation};
  REQUIRE(catalog.apply(broker::NodeUp{NodeId(2), 9, "h", 1}).ok());
  fixture.mark_down(NodeId(2));
  const FormationServiceEffects proposed = fixture.request(request);
  REQUIRE(proposed.proposals.size() == 1);
  CHECK_FALSE(catalog.apply(proposed.proposals.front().command).ok());
}

TEST_CASE("other requests are left to other services") {
  ServiceFixture fixture({NodeKind::disc});
  ControllerNode& node = fixture.cluster.node(1);
  FormationServiceEffects effects;
  CHECK_FALSE(fixture.service->on_request(1, encode(RpcMessage(LeaveRequest{})),
                                          {node.identity, *node.catalog, *node.controller}, effects));
  CHECK(effects.replies.empty());
}

}  // namespace warren::formation_service_test
