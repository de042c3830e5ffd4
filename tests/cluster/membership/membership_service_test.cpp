#include "cluster/membership/membership_service.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::membership_service_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;

namespace {

// A MembershipService on the first node of a cluster, by default a single node.
struct ServiceFixture {
  explicit ServiceFixture(const std::vector<broker::NodeKind>& kinds = {broker::NodeKind::disc}) {
    cluster.start(kinds);
    service.emplace(cluster.node(1).identity, *cluster.node(1).catalog);
  }

  void send(const RpcMessage& request) {
    Controller& controller = *cluster.node(1).controller;
    if (const std::optional<AdminRequest> change =
            service->on_request(++last_request, encode(request), controller.serves()))
      controller.on_admin_request(change->id, change->user, change->command, cluster.now);
  }

  template <class Answer>
  Answer send_request(const RpcMessage& request) {
    send(request);
    return take_reply<Answer>(0);
  }

  // Waits for this time before it takes the reply.
  template <class Answer>
  Answer take_reply(Instant ms) {
    cluster.advance(ms);
    cluster.run_until_idle();
    for (const AdminReply& answer : std::exchange(cluster.node(1).admin_replies, {}))
      CHECK(service->on_admin_reply(answer));
    service->check_leaving(cluster.node(1).controller->status().configuration, cluster.now);
    std::vector<RpcReply> replies = service->take_replies();
    REQUIRE(replies.size() == 1);
    CHECK(replies.front().rpc_id == last_request);
    RpcMessage message;
    REQUIRE(decode(replies.front().response, message));
    return std::get<Answer>(message);
  }

  ControllerCluster cluster;
  std::optional<MembershipService> service;
  std::uint64_t last_request = 0;
};

}  // namespace

TEST_CASE("a joining node gets an id, and may ask again until it has started once") {
  ServiceFixture fixture;
  const JoinRequest request{"n2", broker::NodeKind::disc, "h", 5, kFeatureLevel};
  const auto answer = fixture.send_request<JoinResponse>(request);
  CHECK(answer.error == "");
  CHECK(answer.node_id == 2);
  CHECK(answer.generation == ControllerCluster::kGeneration);
  CHECK(answer.nodes.size() == 2);
  CHECK(fixture.send_request<JoinResponse>(request).node_id == 2);
  (void)fixture.cluster.node(1).catalog->apply(broker::NodeUp{NodeId(2), 9, "h", 5});
  CHECK(fixture.send_request<JoinResponse>(request).error.find("inconsistent_cluster") != std::string::npos);
}

TEST_CASE("a node cannot join under the name of a member that started while the request was pending") {
  ServiceFixture fixture;
  fixture.send(JoinRequest{"n2", broker::NodeKind::disc, "h", 5, kFeatureLevel});
  broker::Catalog& catalog = *fixture.cluster.node(1).catalog;
  (void)catalog.apply(broker::AddNode{"n2", broker::NodeKind::disc, "h", 5});
  (void)catalog.apply(broker::NodeUp{NodeId(2), 9, "h", 5});
  (void)catalog.apply(broker::NodeDown{NodeId(2), 9});
  CHECK(fixture.take_reply<JoinResponse>(0).error == "node 'n2' is already a member and has run before");
}

TEST_CASE("a running node cannot leave, a stopped one can, and an unknown one has already left") {
  ServiceFixture fixture;
  (void)fixture.send_request<JoinResponse>(JoinRequest{"n2", broker::NodeKind::disc, "h", 5, kFeatureLevel});
  (void)fixture.cluster.node(1).catalog->apply(broker::NodeUp{NodeId(2), 9, "h", 5});
  const LeaveRequest request{"n2", ControllerCluster::kGeneration, 2};
  fixture.send(request);
  fixture.cluster.advance(1000);
  CHECK(fixture.cluster.node(1).admin_replies.empty());
  SUBCASE("the node is marked as down in time") {
    (void)fixture.cluster.node(1).catalog->apply(broker::NodeDown{NodeId(2), 9});
    CHECK(fixture.take_reply<LeaveResponse>(200).error == "");
  }
  SUBCASE("the node is not marked as down in time") {
    CHECK(fixture.take_reply<LeaveResponse>(5000).error.find("must be stopped") != std::string::npos);
    (void)fixture.cluster.node(1).catalog->apply(broker::NodeDown{NodeId(2), 9});
    CHECK(fixture.send_request<LeaveResponse>(request).error == "");
  }
  CHECK(fixture.cluster.node(1).catalog->find_node("n2") == nullptr);
  CHECK(fixture.send_request<LeaveResponse>(request).error == "");
}

TEST_CASE("a node accepts a list of members only from its own cluster") {
  ServiceFixture fixture;
  const auto accepted = [&](std::uint64_t generation) {
    const MemberList list{generation, {{NodeId(9), "n9", broker::NodeKind::disc, "h9", 5}}};
    CHECK_FALSE(fixture.service->on_request(1, encode(list), true));
    CHECK(fixture.service->take_replies().size() == 1);
    return fixture.service->take_members().size();
  };
  CHECK(accepted(ControllerCluster::kGeneration) == 1);
  CHECK(accepted(ControllerCluster::kGeneration + 1) == 0);
}

TEST_CASE("a member of another cluster says so when a node asks it for its removal") {
  ServiceFixture fixture;
  CHECK(
      fixture.send_request<LeaveResponse>(LeaveRequest{"n2", ControllerCluster::kGeneration + 1, 2}).is_other_cluster);
  CHECK_FALSE(
      fixture.send_request<LeaveResponse>(LeaveRequest{"n2", ControllerCluster::kGeneration, 2}).is_other_cluster);
}

TEST_CASE("a late request to leave does not remove the next member of this name once that has run") {
  ServiceFixture fixture;
  broker::Catalog& catalog = *fixture.cluster.node(1).catalog;
  const LeaveRequest request{"n2", ControllerCluster::kGeneration, 2};
  const JoinRequest again{"n2", broker::NodeKind::ram, "h", 5, kFeatureLevel};
  (void)fixture.send_request<JoinResponse>(JoinRequest{"n2", broker::NodeKind::disc, "h", 5, kFeatureLevel});
  CHECK(fixture.send_request<LeaveResponse>(request).error == "");
  CHECK(fixture.send_request<JoinResponse>(again).node_id == 3);
  SUBCASE("it never started, because the response was lost") {
    CHECK(fixture.send_request<LeaveResponse>(request).error == "");
    CHECK(catalog.find_node("n2") == nullptr);
  }
  SUBCASE("it has run") {
    (void)catalog.apply(broker::NodeUp{NodeId(3), 9, "h", 5});
    (void)catalog.apply(broker::NodeDown{NodeId(3), 9});
    CHECK(fixture.send_request<LeaveResponse>(request).error == "");
    CHECK(catalog.find_node("n2") != nullptr);
  }
}

TEST_CASE("a node may leave after five seconds though the other ones have no majority without it") {
  using enum broker::NodeKind;
  ServiceFixture fixture({disc, disc, disc});
  fixture.cluster.node(2).controller->set_serving(false, fixture.cluster.now);
  fixture.cluster.node(3).disconnected = true;
  fixture.cluster.advance(3000);
  fixture.cluster.node(1).admin_replies.clear();
  const LeaveRequest request{"n2", ControllerCluster::kGeneration, 2};
  const auto leave = [&] {
    fixture.send(request);
    fixture.cluster.advance(500);
    for (const AdminReply& answer : std::exchange(fixture.cluster.node(1).admin_replies, {}))
      CHECK(fixture.service->on_admin_reply(answer));
    fixture.service->check_leaving(fixture.cluster.node(1).controller->status().configuration, fixture.cluster.now);
  };
  leave();
  CHECK(fixture.cluster.node(1).catalog->find_node("n2") == nullptr);
  CHECK(fixture.take_reply<LeaveResponse>(5000).error == "");
}

TEST_CASE("a node below the committed feature level cannot join, and one that is too old is told how to upgrade") {
  ServiceFixture fixture;
  JoinRequest request{.name = "n2", .host = "h", .feature_level = kFirstFeatureLevel};
  CHECK(fixture.send_request<JoinResponse>(request).error == unsupported_peer_text("n2"));
  (void)fixture.cluster.node(1).catalog->apply(
      broker::NodeUp{NodeId(1), fixture.cluster.node(1).identity.incarnation, "moved", 1, {}, 4});
  request.feature_level = 3;
  CHECK(fixture.send_request<JoinResponse>(request).error.starts_with("node 'n2' has feature level 3"));
  request.feature_level = 4;
  CHECK(fixture.send_request<JoinResponse>(request).error == "");
}

TEST_CASE("a request to leave does not remove another node that has got the same id") {
  ServiceFixture fixture;
  REQUIRE(
      fixture.send_request<JoinResponse>(JoinRequest{"n2", broker::NodeKind::disc, "h", 5, kFeatureLevel}).node_id ==
      2);
  CHECK(fixture.send_request<LeaveResponse>(LeaveRequest{"outside", ControllerCluster::kGeneration, 2}).error == "");
  CHECK(fixture.cluster.node(1).catalog->find_node("n2") != nullptr);
}

}  // namespace warren::membership_service_test
