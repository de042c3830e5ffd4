#include "cluster/membership/membership_check.hpp"

#include <doctest/doctest.h>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::membership_check_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::NodeKind;
using cluster::FormationResponse;
using cluster::MemberState;

namespace {

struct CheckFixture {
  CheckFixture(const std::vector<NodeKind>& kinds, std::vector<std::string> seeds) {
    cluster.start(kinds);
    cluster.advance(500);
    check.emplace(cluster.node(1).identity, std::move(seeds));
  }

  MembershipView view() { return {cluster.node(1).identity, *cluster.node(1).catalog, *cluster.node(1).controller}; }

  // Runs for this time, and answers every request with `response`; an empty one is a failure.
  MembershipCheckEffects run(Instant ms, const std::string& response) {
    MembershipCheckEffects all;
    for (Instant end = cluster.now + ms; cluster.now < end; cluster.advance(MembershipCheck::kInterval_ms)) {
      MembershipCheckEffects effects;
      check->step(view(), cluster.now, effects);
      for (const RpcCall& call : effects.calls) {
        check->on_result({call.call, !response.empty(), response.empty() ? "refused" : response}, view(), effects);
        all.calls.push_back(call);
      }
      all.log.insert(all.log.end(), effects.log.begin(), effects.log.end());
      all.removed_by.insert(all.removed_by.end(), effects.removed_by.begin(), effects.removed_by.end());
    }
    return all;
  }

  ControllerCluster cluster;
  std::optional<MembershipCheck> check;
};

std::string response(const std::string& name, MemberState membership, bool is_forming = false) {
  return cluster::encode(FormationResponse{.name = name, .is_forming = is_forming, .membership = membership});
}

}  // namespace

TEST_CASE("a node with a majority sends no requests") {
  CheckFixture fixture({NodeKind::disc, NodeKind::disc}, {"n1", "n2"});
  const MembershipCheckEffects effects = fixture.run(10'000, {});
  CHECK(effects.calls.empty());
  CHECK(effects.log.empty());
}

TEST_CASE("a node sends the members of its cluster to an unreachable one, which may not know them") {
  CheckFixture fixture({NodeKind::disc, NodeKind::disc, NodeKind::disc}, {});
  fixture.cluster.node(3).disconnected = true;
  fixture.cluster.advance(1000);
  const MembershipCheckEffects effects = fixture.run(5000, {});
  REQUIRE(effects.calls.size() == 1);
  RpcMessage request;
  REQUIRE(decode(effects.calls.front().request, request));
  CHECK(std::get<MemberList>(request).generation == ControllerCluster::kGeneration);
  CHECK(std::get<MemberList>(request).nodes.size() == 3);
}

TEST_CASE("without a majority a node warns once, and learns from a member that it was removed") {
  CheckFixture fixture({NodeKind::disc, NodeKind::disc, NodeKind::disc}, {});
  fixture.cluster.node(2).disconnected = fixture.cluster.node(3).disconnected = true;
  const MembershipCheckEffects lost = fixture.run(6000, {});
  REQUIRE(lost.log.size() == 1);
  CHECK(lost.log.front().text.starts_with("controller: no majority: 1 of its 3 nodes can be reached"));
  CHECK(lost.removed_by.empty());
  CHECK(fixture.check->has_lost_majority(fixture.cluster.now));
  // Only the node that was asked may say so.
  const MembershipCheckEffects removed = fixture.run(600, response("n3", MemberState::removed));
  CHECK(removed.removed_by == std::vector<std::string>{"n3"});
}

TEST_CASE("a seed node outside the cluster is reported once") {
  CheckFixture fixture({NodeKind::disc}, {"a@h"});
  SUBCASE("that does not answer") {
    const MembershipCheckEffects effects = fixture.run(12'000, {});
    CHECK(effects.calls.size() > 1);
    REQUIRE(effects.log.size() == 1);
    CHECK(effects.log.front().text.ends_with("does not answer: refused"));
  }
  SUBCASE("that has another cluster") {
    const MembershipCheckEffects effects = fixture.run(12'000, response("a@h", MemberState::other_cluster));
    CHECK(effects.calls.size() > 1);
    REQUIRE(effects.log.size() == 1);
    CHECK(effects.log.front().text.find("this node is not in the cluster of seed node a@h") != std::string::npos);
  }
  SUBCASE("unless it is new") { CHECK(fixture.run(12'000, response("a@h", MemberState::unknown, true)).log.empty()); }
}

TEST_CASE("a seed counts as a node of another cluster only while it says so") {
  CheckFixture fixture({NodeKind::disc}, {"a@h:5"});
  fixture.run(5000, response("a@h", MemberState::other_cluster));
  CHECK(fixture.check->seeds_elsewhere(fixture.view()) == std::vector<std::string>{"a@h:5"});
  SUBCASE("it has joined") { fixture.run(5000, response("a@h", MemberState::member)); }
  SUBCASE("it has stopped") { fixture.run(5000, {}); }
  SUBCASE("it has lost its data") { fixture.run(5000, response("a@h", MemberState::unknown, true)); }
  SUBCASE("DNS no longer lists it") { fixture.check->set_seeds({}); }
  CHECK(fixture.check->seeds_elsewhere(fixture.view()).empty());
}

TEST_CASE("another node at the address of a seed says nothing about the cluster of the seed") {
  CheckFixture fixture({NodeKind::disc}, {"a@h"});
  SUBCASE("to a member") {}
  SUBCASE("to an unused founder") { fixture.cluster.node(1).identity.is_provisional = true; }
  const MembershipCheckEffects effects = fixture.run(12'000, response("x@h", MemberState::other_cluster));
  REQUIRE(effects.log.size() == 1);
  CHECK(effects.log.front().text.ends_with("does not answer: its address belongs to node x@h"));
  CHECK(fixture.check->seeds_elsewhere(fixture.view()).empty());
}

TEST_CASE("a cluster does not report a seed that is alone, as it is after its removal") {
  CheckFixture fixture({NodeKind::disc, NodeKind::disc}, {"a@h"});
  FormationResponse other{.name = "a@h", .membership = MemberState::other_cluster, .is_only_member = true};
  CHECK(fixture.run(5000, cluster::encode(other)).log.empty());
  CHECK(fixture.check->seeds_elsewhere(fixture.view()).empty());
  other.is_only_member = false;
  CHECK(fixture.run(5000, cluster::encode(other)).log.size() == 1);
}

TEST_CASE("a provisional founder gives way to the cluster of a seed only while it is unused") {
  CheckFixture fixture({NodeKind::disc}, {"10.0.0.1"});
  fixture.cluster.node(1).identity.is_provisional = true;
  const auto gives_way = [&](const std::string& name, bool is_unused) {
    const FormationResponse other{
        .name = name, .membership = MemberState::other_cluster, .is_unused_founder = is_unused};
    const LogLines log = fixture.run(5000, cluster::encode(other)).log;
    return !log.empty() && log.front().text.ends_with("discarding its own unused cluster and joining that one");
  };
  CHECK(gives_way("z@h", false));
  CHECK(gives_way("a@h", true));
  CHECK_FALSE(gives_way("z@h", true));
  for (const char* vhost : {"one", "two"}) REQUIRE(fixture.cluster.add_vhost(1, vhost) == "");
  CHECK_FALSE(gives_way("a@h", false));
}

}  // namespace warren::membership_check_test
