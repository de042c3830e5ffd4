#include "cluster/controller/members/liveness.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::liveness_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using broker::testing::failed_nodes;
using Kinds = broker::NodeKind;

namespace {

constexpr const char* kNoDisc = "no disc node is running: definitions cannot be changed";

}  // namespace

TEST_CASE("one of two disc nodes is enough; without any, definitions are rejected at once until one is back") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::ram});
  cluster.node(1).disconnected = true;
  cluster.advance(2500);
  CHECK(cluster.add_vhost(3, "one") == "");
  cluster.node(2).disconnected = true;
  cluster.advance(3000);
  CHECK(cluster.add_vhost(3, "none", 0) == kNoDisc);
  CHECK(std::ranges::find(cluster.node(3).log, "only running disc node went down") != cluster.node(3).log.end());
  cluster.node(1).disconnected = false;
  cluster.advance(4000);
  CHECK(cluster.add_vhost(3, "again") == "");
  CHECK(cluster.node(1).catalog->find_vhost("one") != nullptr);
}

TEST_CASE("a disc node counts as alive once the catalog lists it as running, before its first message") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::ram, Kinds::ram});
  cluster.block_link(1, 2);
  cluster.advance(4000);
  REQUIRE(cluster.add_vhost(2, "none", 0) == kNoDisc);
  cluster.node(1).controller->set_serving(false, cluster.now);
  cluster.advance(300);
  REQUIRE_FALSE(cluster.node(2).catalog->node_running(NodeId(1)));
  cluster.node(1).controller->set_serving(true, cluster.now);
  for (Instant waited = 0; waited < 300 && !cluster.node(2).catalog->node_running(NodeId(1)); waited += 10)
    cluster.advance(10);
  CHECK(cluster.node(2).controller->view().has_live_disc_member());
  CHECK(cluster.add_vhost(2, "again", 300) == "");
}

TEST_CASE("an unresponsive node is marked as down within a second, and registers itself when it returns") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  for (const std::uint32_t victim : {3u, 2u, 1u}) {
    cluster.node(victim).disconnected = true;
    cluster.advance(1000);
    for (std::uint32_t at = 1; at <= 3; ++at)
      if (at != victim) CHECK_FALSE(cluster.node(at).catalog->node_running(NodeId(victim)));
    cluster.node(victim).disconnected = false;
    cluster.advance(4000);
    for (std::uint32_t at = 1; at <= 3; ++at) CHECK(cluster.node(at).catalog->node_running(NodeId(victim)));
    for (std::uint32_t at = 1; at <= 3; ++at) {
      const std::string name = " n" + std::to_string(victim);
      const std::vector<std::string> noticed = std::exchange(cluster.node(at).event_texts, {});
      if (at != victim) CHECK(noticed == std::vector{"node.unreachable" + name, "node.reachable" + name});
    }
  }
}

TEST_CASE("the process of an unreachable node counts as ended when that is known, or after a long time") {
  ControllerCluster cluster;
  cluster.settings.ended_after_ms = 5000;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const auto may_return = [&](std::uint32_t node) { return cluster.node(1).catalog->node(NodeId(node))->may_return; };
  cluster.node(2).disconnected = true;
  cluster.advance(4500);
  CHECK(may_return(2));
  cluster.advance(2000);
  CHECK_FALSE(may_return(2));
  cluster.node(2).disconnected = false;
  cluster.advance(4000);
  cluster.node(3).disconnected = true;
  cluster.advance(1000);
  CHECK(may_return(3));
  for (const std::uint32_t at : {1u, 2u}) cluster.node(at).controller->on_port_refused(NodeId(3), 7, cluster.now);
  cluster.advance(1200);
  CHECK(may_return(3));  // another process
  for (const std::uint32_t at : {1u, 2u})
    cluster.node(at).controller->on_port_refused(NodeId(3), cluster.node(3).identity.incarnation, cluster.now);
  cluster.advance(1200);
  CHECK(may_return(3));  // a refusal is no proof
  cluster.advance(3000);
  CHECK_FALSE(may_return(3));
}

TEST_CASE("an unresponsive node is considered failed at the wait limit, and until it is back") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = 5000;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const auto considered_failed = [&] { return failed_nodes(cluster.node(1).controller->peer_states(cluster.now)); };
  cluster.node(3).disconnected = true;
  cluster.advance(5000);
  CHECK(considered_failed().empty());
  cluster.advance(1000);
  CHECK(considered_failed() == std::vector{NodeId(3)});
  cluster.node(3).disconnected = false;
  cluster.advance(4000);
  CHECK(considered_failed().empty());
}

TEST_CASE("being marked as up does not restart the wait for a node that stays unresponsive") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = 5000;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  Controller& observer = *cluster.node(2).controller;
  cluster.block_link(2, 3);
  cluster.advance(4000);
  observer.on_node_up(NodeId(3), cluster.now);
  cluster.advance(2000);
  CHECK(failed_nodes(observer.peer_states(cluster.now)) == std::vector{NodeId(3)});
}

TEST_CASE("a node that has ended is not considered failed while the majority for its failover is only unresponsive") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  Controller& observer = *cluster.node(1).controller;
  cluster.node(2).disconnected = cluster.node(3).disconnected = true;
  observer.on_port_refused(NodeId(3), cluster.node(3).identity.incarnation, cluster.now);
  cluster.advance(5000);
  CHECK(failed_nodes(observer.peer_states(cluster.now)).empty());
  observer.on_port_refused(NodeId(2), cluster.node(2).identity.incarnation, cluster.now);
  cluster.advance(2500);
  CHECK(failed_nodes(observer.peer_states(cluster.now)) == std::vector{NodeId(2), NodeId(3)});
}

TEST_CASE("a shorter unresponsive period has no effect") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const Revision before = cluster.node(1).catalog->revision();
  for (const std::uint32_t victim : {3u, 2u, 1u}) {
    cluster.node(victim).disconnected = true;
    cluster.advance(350);
    cluster.node(victim).disconnected = false;
    cluster.advance(3000);
  }
  CHECK(cluster.node(1).catalog->revision() == before);
}

TEST_CASE("a node that restarts without a majority becomes unavailable, also if a later process of it ends") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  Controller& observer = *cluster.node(2).controller;
  const std::uint64_t registered = cluster.node(1).identity.incarnation;
  observer.on_process_connected(NodeId(1), registered + 200, cluster.now);
  observer.on_port_refused(NodeId(1), registered + 100, cluster.now);
  CHECK(state_of(observer.peer_states(cluster.now + Outages::kQuorumGrace_ms), NodeId(1)).is_missing());
}

TEST_CASE("a node whose port has refused connections for a moment keeps its process, and is available again") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const auto listed = [&] { return *cluster.node(1).catalog->node(NodeId(3)); };
  cluster.node(3).disconnected = true;
  for (const std::uint32_t at : {1u, 2u})
    cluster.node(at).controller->on_port_refused(NodeId(3), listed().incarnation, cluster.now);
  cluster.advance(500);
  CHECK(listed().may_return);
  cluster.node(3).disconnected = false;
  cluster.advance(4000);
  CHECK(listed().running);
  for (const std::uint32_t at : {1u, 2u})
    CHECK(cluster.node(at).controller->peer_states(cluster.now) == broker::PeerStates{});
  // Nor does a later unresponsive period prove that the process has ended.
  cluster.node(3).disconnected = true;
  cluster.advance(3000);
  CHECK(listed().may_return);
}

TEST_CASE("a node whose port refuses connections is marked as down without a timeout, also the leader") {
  for (const std::uint32_t victim : {1u, 2u, 3u}) {
    ControllerCluster cluster;
    cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
    cluster.advance(1000);
    cluster.node(victim).disconnected = true;
    for (std::uint32_t at = 1; at <= 3; ++at)
      if (at != victim)
        cluster.node(at).controller->on_port_refused(NodeId(victim), cluster.node(victim).identity.incarnation,
                                                     cluster.now);
    cluster.advance(100);
    CHECK_FALSE(cluster.node(victim % 3 + 1).catalog->node_running(NodeId(victim)));
  }
}

}  // namespace warren::liveness_test
