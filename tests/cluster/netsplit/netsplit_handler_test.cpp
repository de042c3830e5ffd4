#include "cluster/netsplit/netsplit_handler.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::netsplit_handler_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;
using Keys = std::vector<std::string>;

namespace {

constexpr const char* kNoMajority = "no majority of the cluster is reachable: definitions cannot be changed";

struct PartitionedCluster : ControllerCluster {
  explicit PartitionedCluster(NetsplitHandling handling, std::size_t nodes = 3,
                              Instant wait_limit_ms = kShortWaitLimit_ms) {
    settings.wait_limit_ms = wait_limit_ms;
    settings.partition = std::move(handling);
    start(std::vector<Kinds>(nodes, Kinds::disc));
    advance(2000);
  }
  void disconnect(std::uint32_t one, const std::vector<std::uint32_t>& from) {
    for (const std::uint32_t other : from) block_link(one, other);
  }
  const Controller& controller(std::uint32_t number) { return *node(number).controller; }
  std::uint64_t generation(std::uint32_t number) { return controller(number).generation().id; }
  bool has_vhost(std::uint32_t number, const char* vhost) { return node(number).catalog->find_vhost(vhost) != nullptr; }
  // The node's events since the last call, without those about reachability.
  Keys take_events(std::uint32_t at) {
    Keys keys = std::exchange(node(at).event_texts, {});
    std::erase_if(keys, [](const std::string& key) { return key.find("reachable") != key.npos; });
    return keys;
  }
  bool running(std::uint32_t at, std::uint32_t number) { return node(at).catalog->node_running(NodeId(number)); }
};

}  // namespace

TEST_CASE(
    "pause_minority: a node without a majority rejects clients until the majority is back, and no generation is "
    "started") {
  PartitionedCluster cluster({NetsplitMode::pause_minority});
  CHECK_FALSE(cluster.controller(1).refuses_clients());
  cluster.disconnect(1, {2, 3});
  cluster.advance(1500);
  CHECK(cluster.controller(1).refuses_clients());
  CHECK_FALSE(cluster.controller(2).refuses_clients());
  CHECK(cluster.add_vhost(2, "majority") == "");
  CHECK(cluster.add_vhost(1, "minority", 2500) == kNoMajority);
  CHECK(cluster.take_events(1) == Keys{"node.paused n1", "definition.refused n1"});
  CHECK(cluster.take_events(2).empty());
  cluster.blocked_links.clear();
  cluster.advance(3000);
  CHECK(cluster.take_events(1) == Keys{"node.resumed n1"});
  CHECK_FALSE(cluster.controller(1).refuses_clients());
  CHECK(cluster.has_vhost(1, "majority"));
  CHECK(cluster.running(2, 1));
  CHECK(cluster.generation(1) == ControllerCluster::kGeneration);
}

TEST_CASE("pause_minority: a node awaits its unresponsive peers for nearly the whole wait limit before it pauses") {
  PartitionedCluster cluster({NetsplitMode::pause_minority}, 3, 10'000);
  cluster.disconnect(1, {2, 3});
  cluster.advance(7000);
  CHECK_FALSE(cluster.controller(1).is_paused());
  cluster.advance(2500);
  CHECK(cluster.controller(1).is_paused());
}

TEST_CASE("pause_minority: of two nodes both pause, and both come back") {
  PartitionedCluster cluster({NetsplitMode::pause_minority}, 2);
  cluster.block_link(1, 2);
  cluster.advance(5000);
  for (const std::uint32_t at : {1u, 2u}) {
    CHECK(cluster.controller(at).is_paused());
    CHECK(cluster.generation(at) == ControllerCluster::kGeneration);
  }
  cluster.blocked_links.clear();
  cluster.advance(3000);
  for (const std::uint32_t at : {1u, 2u}) {
    CHECK_FALSE(cluster.controller(at).refuses_clients());
    CHECK(cluster.running(at, 1));
    CHECK(cluster.running(at, 2));
  }
}

TEST_CASE("pause_minority: two nodes without a connection pause until all nodes are back, the third keeps running") {
  PartitionedCluster cluster({NetsplitMode::pause_minority});
  cluster.block_link(1, 2);
  cluster.advance(3000);
  CHECK(cluster.controller(1).is_paused());
  CHECK(cluster.controller(2).is_paused());
  CHECK(cluster.take_events(1) == Keys{"partition.began n2 partial", "node.paused n1"});
  CHECK_FALSE(cluster.controller(3).refuses_clients());
  CHECK(cluster.add_vhost(3, "meanwhile") == "");
  CHECK_FALSE(cluster.running(3, 1));
  cluster.blocked_links.clear();
  cluster.advance(3000);
  CHECK(cluster.take_events(1) == Keys{"partition.ended n2 partial", "node.resumed n1"});
  CHECK(cluster.take_events(3).empty());
  for (const std::uint32_t at : {1u, 2u, 3u}) CHECK(cluster.running(3, at));
  CHECK_FALSE(cluster.controller(1).refuses_clients());
}

TEST_CASE("pause_if_all_down: only a node that reaches no listed node pauses") {
  PartitionedCluster cluster({NetsplitMode::pause_if_all_down, {"n1"}});
  cluster.disconnect(1, {2, 3});
  cluster.advance(3000);
  CHECK_FALSE(cluster.controller(1).refuses_clients());
  CHECK(cluster.controller(2).is_paused());
  CHECK(cluster.controller(3).is_paused());
  CHECK(cluster.generation(1) == ControllerCluster::kGeneration);
  cluster.blocked_links.clear();
  cluster.advance(3000);
  for (const std::uint32_t at : {1u, 2u, 3u}) {
    CHECK_FALSE(cluster.controller(at).refuses_clients());
    CHECK(cluster.running(1, at));
  }
}

TEST_CASE("pause_if_all_down: of two nodes, the listed one forces a recovery and the other one follows") {
  PartitionedCluster cluster({NetsplitMode::pause_if_all_down, {"n2"}}, 2);
  cluster.block_link(1, 2);
  cluster.advance(3000);
  CHECK(cluster.controller(1).is_paused());
  CHECK(cluster.add_vhost(2, "listed") == "");
  cluster.blocked_links.clear();
  cluster.advance(4000);
  CHECK(cluster.generation(1) == cluster.generation(2));
  CHECK(cluster.has_vhost(1, "listed"));
  CHECK_FALSE(cluster.controller(1).refuses_clients());
  CHECK(cluster.running(2, 1));
}

TEST_CASE("pause_if_all_down: two listed nodes both continue, and one follows the other afterwards") {
  PartitionedCluster cluster({NetsplitMode::pause_if_all_down, {"n1", "n2"}}, 2);
  cluster.block_link(1, 2);
  cluster.advance(3000);
  CHECK(cluster.add_vhost(1, "first") == "");
  CHECK(cluster.add_vhost(2, "second") == "");
  cluster.blocked_links.clear();
  cluster.advance(4000);
  CHECK(cluster.generation(1) == cluster.generation(2));
  CHECK(cluster.has_vhost(2, "first"));
  CHECK_FALSE(cluster.has_vhost(2, "second"));
}

}  // namespace warren::netsplit_handler_test
