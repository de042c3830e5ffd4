#include "cluster/partition/partition_handler.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::partition_handler_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;
using Keys = std::vector<std::string>;

namespace {

constexpr const char* kNoMajority = "no majority of the cluster is reachable: definitions cannot be changed";

struct PartitionedCluster : ControllerCluster {
  explicit PartitionedCluster(PartitionHandling handling, std::size_t nodes = 3) {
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

std::vector<NodeId> node_ids(std::initializer_list<std::uint32_t> numbers) {
  std::vector<NodeId> ids;
  for (const std::uint32_t number : numbers) ids.emplace_back(number);
  return ids;
}

}  // namespace

TEST_CASE(
    "pause_minority: a node without a majority rejects clients until the majority is back, and no generation is "
    "started") {
  PartitionedCluster cluster({PartitionMode::pause_minority});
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

TEST_CASE("pause_minority: of two nodes both pause, and both come back") {
  PartitionedCluster cluster({PartitionMode::pause_minority}, 2);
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
  PartitionedCluster cluster({PartitionMode::pause_minority});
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
  PartitionedCluster cluster({PartitionMode::pause_if_all_down, {"n1"}, false});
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
  PartitionedCluster cluster({PartitionMode::pause_if_all_down, {"n2"}, false}, 2);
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

TEST_CASE("pause_if_all_down: if both partitions have a listed node, no node pauses, and `recover` decides") {
  for (const bool heals : {false, true}) {
    PartitionedCluster cluster({PartitionMode::pause_if_all_down, {"n1", "n2"}, heals}, 2);
    cluster.block_link(1, 2);
    cluster.advance(3000);
    CHECK(cluster.add_vhost(1, "first") == "");
    CHECK(cluster.add_vhost(2, "second") == "");
    cluster.node(2).controller->set_client_count(5);
    cluster.blocked_links.clear();
    cluster.advance(8000);
    CHECK(cluster.controller(1).partitioned_from(NodeId(1)) == (heals ? node_ids({}) : node_ids({2})));
    CHECK(cluster.has_vhost(1, "second") == heals);
    CHECK(cluster.has_vhost(1, "first") != heals);
  }
}

TEST_CASE("ignore: both partitions keep running, stay separate when they reconnect, and report each other") {
  PartitionedCluster cluster({PartitionMode::ignore});
  cluster.disconnect(1, {2, 3});
  cluster.advance(3000);
  CHECK(cluster.add_vhost(1, "small") == "");
  CHECK(cluster.add_vhost(3, "large") == "");
  CHECK(cluster.controller(1).partitioned_from(NodeId(1)).empty());
  for (const std::uint32_t at : {1u, 2u, 3u}) CHECK(cluster.take_events(at).empty());
  cluster.blocked_links.clear();
  cluster.advance(6000);
  CHECK(cluster.take_events(1) == Keys{"partition.began n2", "partition.began n3"});
  CHECK(cluster.take_events(2) == Keys{"partition.began n1"});
  CHECK_FALSE(cluster.has_vhost(2, "small"));
  CHECK_FALSE(cluster.has_vhost(1, "large"));
  CHECK(cluster.controller(1).partitioned_from(NodeId(1)) == node_ids({2, 3}));
  CHECK(cluster.controller(2).partitioned_from(NodeId(2)) == node_ids({1}));
  CHECK(cluster.controller(2).partitioned_from(NodeId(3)) == node_ids({1}));
  CHECK_FALSE(cluster.running(2, 1));
  CHECK_FALSE(cluster.running(1, 2));
  for (const std::uint32_t at : {1u, 2u, 3u}) CHECK_FALSE(cluster.controller(at).refuses_clients());
  CHECK(cluster.add_vhost(1, "still small") == "");
  CHECK(cluster.add_vhost(2, "still large") == "");
}

TEST_CASE("ignore: half of a cluster keeps running as one partition") {
  PartitionedCluster cluster({PartitionMode::ignore}, 4);
  for (const std::uint32_t one : {1u, 2u}) cluster.disconnect(one, {3, 4});
  cluster.advance(6000);
  CHECK(cluster.generation(1) == cluster.generation(2));
  CHECK(cluster.generation(3) == cluster.generation(4));
  CHECK(cluster.generation(1) != cluster.generation(3));
  CHECK(cluster.add_vhost(2, "low") == "");
  CHECK(cluster.add_vhost(4, "high") == "");
  CHECK(cluster.has_vhost(1, "low"));
  CHECK(cluster.has_vhost(3, "high"));
  CHECK(cluster.running(1, 2));
  CHECK_FALSE(cluster.running(1, 3));
}

TEST_CASE("ignore: two nodes without a connection become two partitions") {
  PartitionedCluster cluster({PartitionMode::ignore});
  cluster.block_link(1, 2);
  cluster.advance(8000);
  CHECK(cluster.generation(1) == cluster.generation(3));
  CHECK(cluster.generation(2) != cluster.generation(1));
  CHECK(cluster.add_vhost(2, "alone") == "");
  CHECK(cluster.add_vhost(1, "others") == "");
  CHECK(cluster.controller(3).partitioned_from(NodeId(3)) == node_ids({2}));
}

TEST_CASE("autoheal: the partition with more clients wins, and the losers follow by themselves") {
  for (const bool small_wins : {false, true}) {
    PartitionedCluster cluster({PartitionMode::autoheal});
    cluster.disconnect(1, {2, 3});
    cluster.advance(3000);
    CHECK(cluster.add_vhost(1, "small") == "");
    CHECK(cluster.add_vhost(3, "large") == "");
    cluster.node(1).controller->set_client_count(small_wins ? 9 : 1);
    cluster.node(2).controller->set_client_count(3);
    cluster.blocked_links.clear();
    cluster.advance(9000);
    for (const std::uint32_t at : {1u, 2u, 3u}) {
      CHECK(cluster.has_vhost(at, "small") == small_wins);
      CHECK(cluster.has_vhost(at, "large") != small_wins);
      CHECK_FALSE(cluster.controller(at).refuses_clients());
      CHECK(cluster.controller(at).partitioned_from(NodeId(at)).empty());
      const Keys noticed = cluster.take_events(at);
      const auto of = [&](std::string_view key) {
        return std::ranges::count_if(noticed, [&](const std::string& one) { return one.starts_with(key); });
      };
      CHECK(of("partition.began") == (at == 1 ? 2 : 1));
      CHECK(of("partition.ended") == of("partition.began"));
      for (const std::uint32_t other : {1u, 2u, 3u}) CHECK(cluster.running(at, other));
    }
    CHECK(cluster.add_vhost(2, "after") == "");
  }
}

TEST_CASE("autoheal: a partition ends although only one side has removed a node that is down") {
  PartitionedCluster cluster({PartitionMode::autoheal}, 4);
  cluster.node(4).disconnected = true;
  cluster.disconnect(1, {2, 3});
  cluster.advance(8000);
  cluster.node(2).controller->on_admin_request(77, {}, broker::RemoveNode{NodeId(4)}, cluster.now);
  cluster.advance(2000);
  REQUIRE(cluster.node(3).catalog->node(NodeId(4)) == nullptr);
  REQUIRE(cluster.generation(1) != cluster.generation(2));
  cluster.blocked_links.clear();
  cluster.advance(9000);
  for (const std::uint32_t at : {2u, 3u}) CHECK(cluster.generation(at) == cluster.generation(1));
}

TEST_CASE("autoheal: losers disconnect their clients before they follow") {
  PartitionedCluster cluster({PartitionMode::autoheal});
  cluster.disconnect(1, {2, 3});
  cluster.advance(3000);
  cluster.blocked_links.clear();
  bool closed = false;
  for (int i = 0; i < 800 && !closed; ++i) {
    cluster.advance(10);
    closed = cluster.controller(1).refuses_clients();
    CHECK_FALSE(cluster.controller(2).refuses_clients());
  }
  CHECK(closed);
}

TEST_CASE("autoheal: a loser that is listed as running again proposes mirrors, though it still refuses clients") {
  PartitionedCluster cluster({PartitionMode::autoheal});
  cluster.disconnect(1, {2, 3});
  cluster.advance(3000);
  cluster.blocked_links.clear();
  for (int i = 0; i < 900 && !cluster.running(2, 1); ++i) cluster.advance(10);
  REQUIRE(cluster.running(1, 1));
  REQUIRE(cluster.controller(1).view().is_rejoining);
  const raft::Index last = cluster.controller(2).status().last.index;
  const broker::SetInSync join{QueueId(1), Epoch(1), 1, NodeId(2), true};
  cluster.node(1).controller->propose({{}, {}, join}, cluster.now);
  cluster.run_until_idle();
  CHECK(cluster.controller(2).status().last.index == last + 1);
}

TEST_CASE("autoheal: no node stays stopped if the winner fails while the losers disconnect their clients") {
  for (const Instant after : {0, 200, 600, 1000, 2000}) {
    PartitionedCluster cluster({PartitionMode::autoheal});
    cluster.disconnect(3, {1, 2});
    cluster.advance(3000);
    CHECK(cluster.add_vhost(3, "winner") == "");
    cluster.node(3).controller->set_client_count(9);
    cluster.blocked_links.clear();
    for (int i = 0; i < 800 && !cluster.controller(1).refuses_clients(); ++i) cluster.advance(10);
    cluster.advance(after);
    cluster.node(3).disconnected = true;
    cluster.advance(12'000);
    for (const std::uint32_t at : {1u, 2u}) {
      CAPTURE(after);
      CAPTURE(at);
      CHECK_FALSE(cluster.controller(at).refuses_clients());
      CHECK(cluster.running(1, at));
      CHECK(cluster.running(2, at));
    }
    CHECK(cluster.add_vhost(1, "survives") == "");
    CHECK(cluster.has_vhost(2, "survives"));
  }
}

TEST_CASE("autoheal: no node stays stopped if a node of the winning partition fails meanwhile") {
  for (const Instant after : {0, 300, 600, 1500}) {
    PartitionedCluster cluster({PartitionMode::autoheal});
    cluster.disconnect(1, {2, 3});
    cluster.advance(3000);
    cluster.blocked_links.clear();
    for (int i = 0; i < 800 && !cluster.controller(1).refuses_clients(); ++i) cluster.advance(10);
    cluster.advance(after);
    cluster.node(2).disconnected = true;
    cluster.advance(15'000);
    for (const std::uint32_t at : {1u, 3u}) {
      CAPTURE(after);
      CAPTURE(at);
      CHECK_FALSE(cluster.controller(at).refuses_clients());
      CHECK(cluster.running(1, at));
      CHECK(cluster.running(3, at));
    }
    cluster.node(2).disconnected = false;
    cluster.advance(12'000);
    for (const std::uint32_t at : {1u, 2u, 3u}) {
      CHECK(cluster.generation(at) == cluster.generation(1));
      for (const std::uint32_t other : {1u, 2u, 3u}) CHECK(cluster.running(at, other));
    }
  }
}

}  // namespace warren::partition_handler_test
