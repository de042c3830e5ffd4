#include "cluster/controller/members/freshness.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::freshness_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::Activity;
using broker::NodeKind;

namespace {

struct CurrentCluster : ControllerCluster {
  explicit CurrentCluster(std::size_t nodes) {
    for (std::uint32_t number = 1; number <= nodes; ++number) feature_levels[number] = kFeatureLevel;
    start(std::vector(nodes, NodeKind::disc));
    REQUIRE(add_vhost(1, "v") == "");
  }

  bool may_drop(std::uint32_t at) { return node(at).controller->cluster_state(now).allows(Activity::drop, now); }

  // Declares an exchange on the first node. Returns how long the answer took.
  Instant declare(std::string name) {
    broker::ExchangeDefinition exchange;
    exchange.vhost = node(1).catalog->find_vhost("v")->id;
    exchange.name = std::move(name);
    exchange.type = "direct";
    node(1).admin_replies.clear();
    node(1).controller->on_admin_request(1, {}, broker::DeclareExchange{exchange}, now);
    run_until_idle();
    const Instant start = now;
    while (node(1).admin_replies.empty() && now < start + 5000) advance(10);
    REQUIRE(node(1).admin_replies.size() == 1);
    REQUIRE_FALSE(node(1).admin_replies.front().error);
    return now - start;
  }
};

}  // namespace

TEST_CASE("the nodes of a healthy cluster always know that their definitions are current") {
  CurrentCluster cluster(3);
  for (int step = 0; step < 200; ++step) {
    cluster.advance(10);
    if (step % 20 == 0) CHECK(cluster.declare("x" + std::to_string(step)) <= 10);
    for (const std::uint32_t at : {1u, 2u, 3u}) REQUIRE(cluster.may_drop(at));
  }
}

TEST_CASE("a declaration is answered within a second, but only when an absent node no longer drops messages") {
  for (const bool is_paused : {false, true})
    for (const Instant absent_for : {0, 300, 900, 1200, 3000}) {
      CAPTURE(is_paused);
      CAPTURE(absent_for);
      CurrentCluster cluster(3);
      (is_paused ? cluster.node(3).frozen : cluster.node(3).disconnected) = true;
      cluster.advance(absent_for);
      CHECK(cluster.declare("new") <= 1000);
      CHECK_FALSE(cluster.may_drop(3));

      cluster.node(3).frozen = cluster.node(3).disconnected = false;
      const broker::Catalog& catalog = *cluster.node(3).catalog;
      for (const Instant until = cluster.now + 3000; !cluster.may_drop(3) && cluster.now < until;) cluster.advance(10);
      REQUIRE(cluster.may_drop(3));
      CHECK(catalog.find_exchange(catalog.find_vhost("v")->id, "new") != nullptr);
    }
}

TEST_CASE("a node that has been down for longer than its lease delays no declaration") {
  CurrentCluster cluster(3);
  cluster.node(3).frozen = true;
  cluster.advance(4000);
  CHECK(cluster.declare("new") <= 10);
}

TEST_CASE("one of two nodes needs no peer to know that its definitions are current") {
  CurrentCluster cluster(2);
  cluster.node(1).frozen = true;
  cluster.advance(4000);
  CHECK(cluster.may_drop(2));
}

TEST_CASE("a node that is cut off stops holding messages after the wait limit") {
  CurrentCluster cluster(3);
  cluster.node(3).disconnected = true;
  const auto holds = [&] {
    return cluster.node(3).controller->cluster_state(cluster.now).must_await(Activity::drop, cluster.now);
  };
  cluster.advance(cluster.settings.wait_limit_ms);
  CHECK(holds());
  cluster.advance(1500);
  CHECK_FALSE(holds());
  CHECK_FALSE(cluster.may_drop(3));
}

}  // namespace warren::freshness_test
