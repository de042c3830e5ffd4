#include "cluster/membership/membership_operations.hpp"

#include <doctest/doctest.h>

#include "cluster/membership/formation_messages.hpp"
#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::membership_operations_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::NodeKind;

namespace {

constexpr std::uint64_t kFreshGeneration = 99;

// The operations of one node of a cluster. The test plays the driver and the other nodes.
struct OperationsFixture {
  explicit OperationsFixture(const std::vector<NodeKind>& kinds, std::uint32_t number = 1) : number(number) {
    cluster.start(kinds);
    cluster.advance(500);
    operations.emplace(node().identity, kFreshGeneration);
  }

  ControllerNode& node() { return cluster.node(number); }

  MembershipEffects step(const MembershipInput& input) {
    MembershipEffects effects;
    operations->step(input, {node().identity, *node().catalog, *node().controller}, effects);
    return effects;
  }
  MembershipEffects request(cluster::MembershipCommand command) {
    return step(OperatorRequest{++last_request, std::move(command)});
  }
  MembershipEffects respond(const MembershipEffects& asked, std::string response) {
    REQUIRE(asked.calls.size() == 1);
    return step(RpcResult{asked.calls.front().call, true, std::move(response)});
  }
  MembershipEffects fail(const MembershipEffects& asked, std::string why = "no answer") {
    REQUIRE(asked.calls.size() == 1);
    return step(RpcResult{asked.calls.front().call, false, std::move(why)});
  }
  void stop_app() {
    node().controller->set_serving(false, cluster.now);
    cluster.advance(500);
  }

  ControllerCluster cluster;
  std::uint32_t number;
  std::optional<MembershipOperations> operations;
  std::uint64_t last_request = 0;
};

std::string status_response(const std::string& name, bool is_forming = false,
                            cluster::MemberState membership = cluster::MemberState::other_cluster) {
  return cluster::encode(cluster::FormationResponse{.name = name, .is_forming = is_forming, .membership = membership});
}

std::string join_response(std::uint32_t id) {
  JoinResponse response;
  response.node_id = id;
  response.generation = 5;
  return encode(response);
}

template <class Message>
Message request_in(const MembershipEffects& effects) {
  REQUIRE(effects.calls.size() == 1);
  RpcMessage message;
  REQUIRE(decode(effects.calls.front().request, message));
  return std::get<Message>(message);
}

bool is_done(const MembershipEffects& effects) {
  return effects.replies.size() == 1 && std::holds_alternative<Done>(effects.replies.front().reply);
}

std::string error_in(const MembershipEffects& effects) {
  REQUIRE(effects.replies.size() == 1);
  const auto* error = std::get_if<cluster::MembershipFailure>(&effects.replies.front().reply);
  return error == nullptr ? std::string() : error->message;
}

}  // namespace

TEST_CASE("a stopped node without a cluster joins one, and restarts when its new identity is durable") {
  OperationsFixture fixture({NodeKind::disc});
  fixture.stop_app();
  const MembershipEffects check = fixture.request(cluster::JoinCluster{"a@h"});
  CHECK(check.calls.front().to == "a@h");
  const MembershipEffects join = fixture.respond(check, status_response("a@h"));
  CHECK(request_in<JoinRequest>(join).name == "n1");
  const MembershipEffects joined = fixture.respond(join, join_response(4));
  REQUIRE(joined.store.has_value());
  CHECK(joined.store->erase_data);
  CHECK(joined.store->identity.self == NodeId(4));
  CHECK(joined.store->identity.generation == 5);
  CHECK_FALSE(joined.store->identity.bootstraps);
  CHECK_FALSE(joined.store->identity.serves);
  CHECK_FALSE(joined.restart);
  const MembershipEffects stored = fixture.step(IdentityStored{});
  CHECK(stored.restart);
  CHECK(is_done(stored));
}

TEST_CASE("only a durable queue that may hold messages keeps a node from joining") {
  OperationsFixture fixture({NodeKind::disc});
  broker::Catalog& catalog = *fixture.node().catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"v"}).ok());
  for (const bool durable : {true, false}) {
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("v")->id;
    queue.name = durable ? "durable" : "transient";
    queue.durable = durable;
    queue.owner = NodeId(1);
    REQUIRE(catalog.apply(broker::DeclareQueue{queue}).ok());
  }
  const EmptyQueuesFound empty{{catalog.find_queue(catalog.find_vhost("v")->id, "durable")->ref.id}};
  const MembershipEffects count = fixture.respond(fixture.request(JoinCluster{"a@h"}), status_response("a@h"));
  REQUIRE(count.find_empty_queues_of == NodeId(1));
  SUBCASE("it has messages") {
    const MembershipEffects refused = fixture.step(EmptyQueuesFound{});
    CHECK(error_in(refused).starts_with("this would destroy 1 durable queue(s)"));
    CHECK_FALSE(refused.set_serving.has_value());
  }
  SUBCASE("it is empty, and is checked again when no client can publish any more") {
    REQUIRE(fixture.step(empty).set_serving == false);
    fixture.stop_app();
    REQUIRE(fixture.step(ServingChanged{false}).find_empty_queues_of == NodeId(1));
    SUBCASE("it is still empty") { CHECK(request_in<JoinRequest>(fixture.step(empty)).name == "n1"); }
    SUBCASE("a message has arrived") { CHECK(fixture.step(EmptyQueuesFound{}).set_serving == true); }
  }
}

TEST_CASE("a wiped node replaces the member of its name before it joins") {
  OperationsFixture fixture({NodeKind::disc});
  fixture.stop_app();
  const MembershipEffects replace = fixture.respond(
      fixture.request(JoinCluster{"a@h"}),
      encode(FormationResponse{.name = "a@h", .membership = MemberState::other_cluster, .lost_incarnation = 7}));
  SUBCASE("it held no queue's only replica") {
    CHECK(request_in<JoinRequest>(fixture.respond(replace, encode(RejoinResponse{}))).name == "n1");
  }
  SUBCASE("it held one") {
    const RejoinResponse refusal{.error = "no", .needs_data = true, .only_replicas = "'q' in vhost '/'"};
    CHECK(error_in(fixture.respond(replace, encode(refusal))).find("only replica of 'q'") != std::string::npos);
  }
}

TEST_CASE("a running node stops to join, and serves again afterwards") {
  OperationsFixture fixture({NodeKind::disc});
  const MembershipEffects stop = fixture.respond(fixture.request(cluster::JoinCluster{"a@h"}), status_response("a@h"));
  CHECK(stop.set_serving == false);
  CHECK(stop.calls.empty());
  CHECK(fixture.step(ServingChanged{true}).calls.empty());
  fixture.stop_app();
  const MembershipEffects join = fixture.step(ServingChanged{false});
  SUBCASE("when it has joined") { CHECK(fixture.respond(join, join_response(4)).store->identity.serves); }
  SUBCASE("when it was rejected") {
    JoinResponse rejected;
    rejected.error = "no";
    const MembershipEffects failed = fixture.respond(join, encode(rejected));
    CHECK(error_in(failed) == "no");
    CHECK(failed.set_serving == true);
  }
}

TEST_CASE("a node keeps its data and its cluster if the member to join does not answer as expected") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  fixture.stop_app();
  const MembershipEffects check = fixture.request(cluster::JoinCluster{"a@h:5"});
  MembershipEffects failed;
  SUBCASE("no answer") {
    failed = fixture.fail(check, "the cluster secrets differ");
    CHECK(error_in(failed).ends_with("a different cluster secret: the cluster secrets differ"));
  }
  SUBCASE("no cluster") {
    failed = fixture.respond(check, status_response("a@h", true));
    CHECK(error_in(failed) == "node a@h has not formed or joined a cluster yet");
  }
  SUBCASE("another node") {
    failed = fixture.respond(check, status_response("b@h"));
    CHECK(error_in(failed) == "unable to perform an operation on node 'a@h': its address belongs to node b@h");
  }
  CHECK(failed.calls.empty());
  CHECK_FALSE(failed.store.has_value());
}

TEST_CASE("a node joins a cluster that it is in already only if that has removed it") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  using enum cluster::MemberState;
  const auto respond = [&](cluster::MemberState membership) {
    return fixture.respond(fixture.request(cluster::JoinCluster{"n2"}), status_response("n2", false, membership));
  };
  const auto is_member = [](const MembershipEffects& effects) {
    return effects.replies.size() == 1 && std::holds_alternative<std::string>(effects.replies.front().reply);
  };
  CHECK(is_member(respond(member)));
  CHECK(is_member(respond(unknown)));
  fixture.stop_app();
  CHECK(is_member(respond(member)));
  CHECK(request_in<LeaveRequest>(respond(removed)).node_id == 1);
}

TEST_CASE("a member leaves its cluster before it founds one") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  CHECK_FALSE(error_in(fixture.request(cluster::Reset{})).empty());
  fixture.stop_app();
  const MembershipEffects leave = fixture.request(cluster::Reset{});
  const broker::NodeDefinition& peer = *fixture.node().catalog->find_node("n2");
  CHECK(leave.calls.front().to == peer.host + ":" + std::to_string(peer.cluster_port));
  CHECK(request_in<LeaveRequest>(leave).generation == ControllerCluster::kGeneration);
  SUBCASE("removed") {
    const MembershipEffects left = fixture.respond(leave, encode(LeaveResponse{}));
    REQUIRE(left.store.has_value());
    CHECK(left.store->identity.generation == kFreshGeneration);
    CHECK(left.store->identity.bootstraps);
    CHECK(left.store->erase_data);
  }
  SUBCASE("rejected, and then repeated") {
    CHECK(error_in(fixture.respond(leave, encode(LeaveResponse{"busy"}))) == "busy");
    CHECK(request_in<LeaveRequest>(fixture.request(cluster::Reset{})).name == "n1");
  }
  SUBCASE("forced") {
    CHECK_FALSE(error_in(fixture.fail(leave)).empty());
    CHECK(fixture.request(cluster::Reset{true}).store.has_value());
  }
}

TEST_CASE("a member that is in another cluster by now cannot remove this node, so it asks the next one") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc, NodeKind::disc});
  fixture.stop_app();
  const LeaveResponse elsewhere{{}, true};
  SUBCASE("before it founds a cluster") {
    const MembershipEffects leave = fixture.respond(fixture.request(cluster::Reset{}), encode(elsewhere));
    CHECK_FALSE(leave.store.has_value());
    CHECK(request_in<LeaveRequest>(leave).node_id == 1);
    SUBCASE("which removes it") { CHECK(fixture.respond(leave, encode(LeaveResponse{})).store.has_value()); }
    SUBCASE("which has left, too") { CHECK(fixture.respond(leave, encode(elsewhere)).store.has_value()); }
    SUBCASE("which does not answer") { CHECK_FALSE(error_in(fixture.fail(leave)).empty()); }
  }
  SUBCASE("before it joins again with another type") {
    const MembershipEffects first = fixture.request(cluster::ChangeNodeType{NodeKind::ram});
    const MembershipEffects second = fixture.respond(first, encode(elsewhere));
    CHECK(request_in<LeaveRequest>(second).node_id == 1);
    SUBCASE("through the member that removed it") {
      const MembershipEffects join = fixture.respond(second, encode(LeaveResponse{}));
      CHECK(request_in<JoinRequest>(join).kind == NodeKind::ram);
      CHECK(join.calls.front().to.starts_with("n3:"));
    }
    SUBCASE("unless no member is left") {
      CHECK(error_in(fixture.respond(second, encode(elsewhere))).find("no_online_cluster_nodes") != std::string::npos);
    }
  }
}

TEST_CASE("a change of the node type joins the same cluster as a new member") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc}, 2);
  fixture.stop_app();
  CHECK(is_done(fixture.request(cluster::ChangeNodeType{NodeKind::disc})));
  const MembershipEffects leave = fixture.request(cluster::ChangeNodeType{NodeKind::ram});
  const MembershipEffects join = fixture.respond(leave, encode(LeaveResponse{}));
  CHECK(join.calls.front().to.starts_with("n1:"));
  CHECK(request_in<JoinRequest>(join).kind == NodeKind::ram);
}

TEST_CASE("only one change of membership runs at a time, and a failed one ends") {
  OperationsFixture fixture({NodeKind::disc});
  fixture.stop_app();
  const MembershipEffects check = fixture.request(cluster::JoinCluster{"a@h"});
  for (const cluster::MembershipCommand& other :
       std::vector<cluster::MembershipCommand>{cluster::Reset{}, cluster::StartApp{}})
    CHECK(error_in(fixture.request(other)).starts_with("node n1 is joining or leaving a cluster"));
  CHECK_FALSE(error_in(fixture.fail(check)).empty());
  CHECK(fixture.request(cluster::Reset{}).store.has_value());
  CHECK(error_in(fixture.step(IdentityStored{"disk full"})) == "disk full");
  CHECK(fixture.request(cluster::StartApp{}).set_serving == true);
}

TEST_CASE("start_app and stop_app are done when the broker has started or stopped") {
  OperationsFixture fixture({NodeKind::disc});
  const MembershipEffects stop = fixture.request(cluster::StopApp{});
  CHECK(stop.set_serving == false);
  CHECK(stop.replies.empty());
  CHECK(fixture.step(ServingChanged{true}).replies.empty());
  CHECK(is_done(fixture.step(ServingChanged{false})));
}

TEST_CASE("start_app and stop_app cancel the requests that wait for the opposite") {
  OperationsFixture fixture({NodeKind::disc});
  CHECK(fixture.request(cluster::StartApp{}).replies.empty());
  const MembershipEffects stop = fixture.request(cluster::StopApp{});
  CHECK(error_in(stop) == "a later stop_app has cancelled this command on node n1");
  CHECK(stop.replies.front().request == 1);
  CHECK(error_in(fixture.request(cluster::StartApp{})) == "a later start_app has cancelled this command on node n1");
  CHECK(fixture.request(cluster::StartApp{}).replies.empty());
  CHECK(fixture.step(ServingChanged{true}).replies.size() == 2);
}

TEST_CASE("start_app ends on a drained node, and ends the maintenance only if the broker was stopped") {
  OperationsFixture fixture({NodeKind::disc});
  const NodeIdentity& self = fixture.node().identity;
  REQUIRE(fixture.node().catalog->apply(broker::SetDraining{self.self, true, self.incarnation}).ok());
  fixture.request(cluster::StartApp{});
  CHECK(is_done(fixture.step(ServingChanged{false})));
  fixture.stop_app();
  fixture.request(cluster::StartApp{});
  CHECK(fixture.step(CheckWaiting{}).proposals.empty());
  fixture.node().controller->set_serving(true, fixture.cluster.now);
  fixture.cluster.advance(500);
  const MembershipEffects started = fixture.step(CheckWaiting{});
  REQUIRE(started.proposals.size() == 1);
  CHECK(started.proposals.front().request == fixture.last_request);
  CHECK_FALSE(std::get<broker::SetDraining>(started.proposals.front().command).draining);
  CHECK(fixture.step(ServingChanged{true}).replies.empty());
}

TEST_CASE("start_app names the missing nodes when it has waited long for a majority") {
  constexpr Instant kWait_ms = MembershipOperations::kStartWithoutMajority_ms;
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc, NodeKind::disc});
  fixture.stop_app();
  fixture.request(cluster::StartApp{});
  CHECK(fixture.step(CheckWaiting{0}).replies.empty());
  fixture.cluster.node(2).disconnected = fixture.cluster.node(3).disconnected = true;
  fixture.cluster.advance(2000);
  CHECK(fixture.step(CheckWaiting{kWait_ms}).replies.empty());
  CHECK(fixture.step(CheckWaiting{2 * kWait_ms - 1}).replies.empty());
  const MembershipEffects failed = fixture.step(CheckWaiting{2 * kWait_ms});
  CHECK(error_in(failed).find("missing: n2, n3") != std::string::npos);
  CHECK_FALSE(failed.set_serving.has_value());
}

TEST_CASE("a request that still waits for the broker gets its reply before the node restarts") {
  OperationsFixture fixture({NodeKind::disc});
  fixture.stop_app();
  fixture.request(cluster::StopApp{});
  fixture.request(cluster::Reset{});
  CHECK(fixture.step(IdentityStored{}).replies.size() == 2);
}

TEST_CASE("a running node removes another one, but not itself") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  CHECK(error_in(fixture.request(cluster::ForgetNode{"n1"})).find("must be stopped") != std::string::npos);
  CHECK_FALSE(error_in(fixture.request(cluster::ForgetNode{"n9"})).empty());
  CHECK_FALSE(error_in(fixture.request(cluster::ForgetNode{"n2", true})).empty());
  const MembershipEffects removal = fixture.request(cluster::ForgetNode{"n2"});
  REQUIRE(removal.proposals.size() == 1);
  const auto command = std::get<broker::RemoveNode>(removal.proposals.front().command);
  CHECK(command.node == NodeId(2));
  CHECK(command.incarnation == fixture.cluster.node(2).identity.incarnation);
  CHECK_FALSE(removal.force_recovery);
}

TEST_CASE("a node ends when its cluster has removed it, unless it may have asked for that") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  CHECK(fixture.step(RemovedFromCluster{"n2"}).removed_by == "n2");
  const MembershipEffects stop = fixture.respond(fixture.request(cluster::JoinCluster{"a@h"}), status_response("a@h"));
  CHECK(stop.set_serving == false);
  fixture.stop_app();
  const MembershipEffects leave = fixture.step(ServingChanged{false});
  // The response is lost, and the broker starts again: the operator can still repeat the command.
  CHECK(fixture.fail(leave).set_serving == true);
  fixture.cluster.node(2).disconnected = true;
  fixture.node().controller->set_serving(true, fixture.cluster.now);
  fixture.cluster.advance(100);
  CHECK(fixture.step(RemovedFromCluster{"n2"}).removed_by.empty());
}

TEST_CASE("start_app fails on a node that was removed while it was stopped, and the node can still be reset") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  fixture.stop_app();
  fixture.request(cluster::StartApp{});
  const MembershipEffects refused = fixture.step(RemovedFromCluster{"n2"});
  CHECK(refused.removed_by.empty());
  CHECK(refused.set_serving == false);
  REQUIRE(refused.replies.size() == 1);
  CHECK(std::holds_alternative<cluster::MembershipFailure>(refused.replies[0].reply));
}

TEST_CASE("the request to leave is stored, and forgotten when the cluster admits the next process") {
  OperationsFixture fixture({NodeKind::disc, NodeKind::disc});
  fixture.stop_app();
  CHECK(fixture.request(cluster::Reset{}).may_have_left == true);
  NodeIdentity next = fixture.node().identity;
  next.may_have_left = true;
  fixture.operations.emplace(next, kFreshGeneration);
  CHECK_FALSE(fixture.step(CheckWaiting{}).may_have_left.has_value());
  fixture.node().controller->set_serving(true, fixture.cluster.now);
  fixture.cluster.advance(500);
  CHECK(fixture.step(CheckWaiting{}).may_have_left == false);
  CHECK(fixture.step(RemovedFromCluster{"n2"}).removed_by == "n2");
}

}  // namespace warren::membership_operations_test
