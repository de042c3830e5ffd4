#include "cluster/membership/cluster_search.hpp"

#include <doctest/doctest.h>

namespace warren::cluster_search_test {

using namespace warren::cluster;
using cluster::FormationResponse;
using cluster::MemberState;

namespace {

ClusterSearchSettings settings_of(std::string name, std::vector<std::string> seeds) {
  ClusterSearchSettings settings;
  settings.name = std::move(name);
  settings.seeds = std::move(seeds);
  settings.incarnation = 1;
  settings.generation = 7;
  return settings;
}

// A new node. The test plays the driver and the seeds.
struct SearchFixture {
  explicit SearchFixture(const ClusterSearchSettings& settings) : search(settings, 0) {}

  ClusterSearchEffects step(Instant ms = 0) {
    ClusterSearchEffects effects;
    search.step(now += ms, effects);
    return effects;
  }
  ClusterSearchEffects respond(const ClusterSearchEffects& asked, std::string response) {
    REQUIRE(asked.calls.size() == 1);
    ClusterSearchEffects effects;
    search.on_result({asked.calls.front().call, !response.empty(), std::move(response)}, now, effects);
    return effects;
  }

  ClusterSearch search;
  Instant now = 0;
};

std::string member_response() { return cluster::encode(FormationResponse{.name = "a@h"}); }

std::string join_response(std::string error) {
  JoinResponse response;
  response.error = std::move(error);
  response.node_id = 3;
  response.generation = 5;
  return encode(response);
}

}  // namespace

TEST_CASE("a new node joins the cluster of a seed") {
  SearchFixture fixture(settings_of("b@h", {"a@h:9"}));
  const ClusterSearchEffects query = fixture.step();
  CHECK(query.calls.front().to == "a@h:9");
  (void)fixture.respond(query, member_response());
  const ClusterSearchEffects joined = fixture.respond(fixture.step(), join_response(""));
  REQUIRE(joined.identity.has_value());
  CHECK(joined.identity->self == NodeId(3));
  CHECK(joined.identity->generation == 5);
  CHECK_FALSE(joined.identity->bootstraps);
}

TEST_CASE("a node that lost its data is replaced by a new member of its name") {
  SearchFixture fixture(settings_of("b@h", {"a@h"}));
  (void)fixture.respond(
      fixture.step(),
      cluster::encode(FormationResponse{.name = "a@h", .membership = MemberState::lost_data, .lost_incarnation = 4}));
  const ClusterSearchEffects rejoin = fixture.step();
  cluster::FormationMessage message;
  REQUIRE(cluster::decode(rejoin.calls.front().request, message));
  CHECK(std::get<cluster::RejoinRequest>(message).name == "b@h");
  CHECK(std::get<cluster::RejoinRequest>(message).lost_incarnation == 4);
  const ClusterSearchEffects join = fixture.respond(rejoin, cluster::encode(cluster::RejoinResponse{{}, "q is lost"}));
  REQUIRE(join.log.size() == 1);
  CHECK(join.log.front().text.ends_with("joining as a new member. q is lost"));
  CHECK(fixture.respond(join, join_response("")).identity.has_value());
}

TEST_CASE("a node whose data is needed waits for it until an operator accepts the loss, and founds no cluster") {
  SearchFixture fixture(settings_of("b@h", {"a@h"}));
  const auto ask_to_rejoin = [&] {
    (void)fixture.respond(
        fixture.step(1000),
        cluster::encode(FormationResponse{.name = "a@h", .membership = MemberState::lost_data, .lost_incarnation = 4}));
    return fixture.step();
  };
  const auto is_forced = [](const ClusterSearchEffects& effects) {
    cluster::FormationMessage message;
    REQUIRE(cluster::decode(effects.calls.at(0).request, message));
    return std::get<cluster::RejoinRequest>(message).is_forced;
  };
  for (int second = 0; second < 20; ++second) {
    const ClusterSearchEffects rejoin = ask_to_rejoin();
    CHECK_FALSE(is_forced(rejoin));
    const cluster::RejoinResponse refusal{.error = "q is there", .needs_data = true};
    CHECK(fixture.respond(rejoin, cluster::encode(refusal)).error.empty());
  }
  CHECK(fixture.search.waits_for(fixture.now) == "its data: q is there");
  fixture.search.force_bootstrap();
  CHECK(is_forced(ask_to_rejoin()));
}

TEST_CASE("a cluster that rejects a node is asked again for some time") {
  SearchFixture fixture(settings_of("b@h", {"a@h"}));
  ClusterSearchEffects last;
  int rejections = 0;
  while (last.error.empty() && fixture.now < 20'000) {
    const ClusterSearchEffects effects = fixture.step(ClusterSearch::kInterval_ms);
    if (effects.calls.empty()) continue;
    RpcMessage message;
    const bool joins = decode(effects.calls.front().request, message);
    rejections += joins ? 1 : 0;
    last = fixture.respond(effects, joins ? join_response("busy") : member_response());
  }
  CHECK(last.error == "busy");
  CHECK(fixture.now >= 8000);
  CHECK(rejections > 10);
}

TEST_CASE("a node whose broker is stopped is awaited without a limit") {
  SearchFixture fixture(settings_of("b@h", {"a@h"}));
  while (fixture.now < 60'000) {
    const ClusterSearchEffects effects = fixture.step(ClusterSearch::kInterval_ms);
    if (effects.calls.empty()) continue;
    RpcMessage message;
    const bool joins = decode(effects.calls.front().request, message);
    REQUIRE(
        fixture.respond(effects, joins ? join_response(std::string(kNotServing)) : member_response()).error.empty());
  }
}

TEST_CASE("the only seed founds a cluster at once") {
  SearchFixture fixture(settings_of("a@h", {"a@h"}));
  const ClusterSearchEffects effects = fixture.step();
  REQUIRE(effects.identity.has_value());
  CHECK(effects.identity->generation == 7);
  CHECK(effects.identity->bootstraps);
  CHECK_FALSE(effects.identity->is_provisional);
}

TEST_CASE("the first seed founds a provisional cluster when the other one does not answer") {
  SearchFixture fixture(settings_of("b@h", {"b@h", "a@h"}));
  (void)fixture.respond(fixture.step(), {});
  CHECK_FALSE(fixture.step(Formation::kAloneAfter_ms - 1).identity.has_value());
  CHECK(fixture.step(1).identity.value().is_provisional);
}

TEST_CASE("a waiting node says what it waits for, and an operator can end the wait") {
  SearchFixture fixture(settings_of("a@h", {"b@h", "a@h", "c@h"}));
  LogLines log;
  while (fixture.now < 5000) {
    const ClusterSearchEffects effects = fixture.step(ClusterSearch::kInterval_ms);
    log.insert(log.end(), effects.log.begin(), effects.log.end());
  }
  REQUIRE(log.size() == 1);
  CHECK(log.front().text.find("'warrenctl -n a@h force_boot'") != std::string::npos);
  CHECK(fixture.search.missing_seeds(fixture.now) == std::vector<std::string>{"b@h", "c@h"});
  fixture.search.force_bootstrap();
  CHECK(fixture.step().identity.has_value());
}

}  // namespace warren::cluster_search_test
