#include "cluster/controller/members/resignation.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/membership/membership_view.hpp"
#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::resignation_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using enum broker::NodeKind;

namespace {

struct StoppingCluster : ControllerCluster {
  explicit StoppingCluster(const std::vector<broker::NodeKind>& kinds, NetsplitMode mode = NetsplitMode::automatic) {
    settings.partition.mode = mode;
    start(kinds);
  }

  // Each node ends as soon as it may. Its peers get no notice of that.
  void stop(std::vector<std::uint32_t> numbers) {
    for (const std::uint32_t number : numbers) node(number).controller->shut_down(now);
    for (const Instant until = now + 1500; !numbers.empty() && now < until;) {
      advance(10);
      std::erase_if(numbers,
                    [&](std::uint32_t number) { return node(number).frozen = node(number).controller->has_left(now); });
    }
    REQUIRE(numbers.empty());
  }

  std::string voters(std::uint32_t at) {
    std::string text;
    for (const raft::Member& member : node(at).controller->status().configuration.members())
      if (member.voter) text += std::to_string(member.id.value);
    return text;
  }
};

}  // namespace

TEST_CASE("the voters stay the same while those that run are a majority") {
  StoppingCluster cluster({disc, disc, disc});
  cluster.stop({3});
  cluster.advance(2000);
  CHECK(cluster.voters(1) == "123");
}

TEST_CASE("the last disc node to stop works alone without a forced recovery, whatever the order") {
  for (const NetsplitMode mode : {NetsplitMode::automatic, NetsplitMode::pause_minority}) {
    std::vector<std::uint32_t> order{1, 2, 3};
    do {
      StoppingCluster cluster({disc, disc, disc}, mode);
      cluster.stop({order[0]});
      cluster.stop({order[1]});
      cluster.advance(2000);
      const Controller& last = *cluster.node(order[2]).controller;
      CHECK(cluster.voters(order[2]) == std::to_string(order[2]));
      CHECK(cluster.add_vhost(order[2], "alone") == "");
      CHECK(last.generation().id == ControllerCluster::kGeneration);
      CHECK_FALSE(last.refuses_clients());
    } while (std::ranges::next_permutation(order).found);
  }
}

TEST_CASE("of nodes that stop at once, the first disc node by name keeps its vote") {
  StoppingCluster cluster({disc, ram, disc, witness, disc});
  cluster.stop({1});
  cluster.stop({5, 4, 3, 2});
  CHECK(cluster.voters(3) == "3");
}

TEST_CASE("the last disc node takes the votes of nodes that have no majority without it, and leaves those of others") {
  StoppingCluster pair({disc, disc, witness});
  pair.stop({2});
  pair.stop({1});
  CHECK(pair.voters(1) == "1");
  StoppingCluster rams({disc, ram, ram});
  rams.stop({1});
  CHECK(rams.voters(2) == "123");
}

TEST_CASE("a node that has resigned names the node that must start first") {
  StoppingCluster cluster({disc, disc});
  cluster.stop({2});
  ControllerNode& two = cluster.node(2);
  two.frozen = false;
  two.disconnected = true;
  cluster.advance(1000);
  CHECK(MembershipView(two.identity, *two.catalog, *two.controller).no_majority() ==
        "1 of its 2 nodes can be reached; missing: n1; n1 must start first, because the cluster last ran without n2");
}

TEST_CASE("the only voter marks a node as down, although it is the only observer") {
  StoppingCluster cluster({disc, disc, disc});
  cluster.stop({3});
  cluster.stop({2});
  broker::Catalog& catalog = *cluster.node(1).catalog;
  (void)catalog.apply(broker::NodeUp{NodeId(3), 900, "h", 1, {}, kFeatureLevel});
  REQUIRE(catalog.node_running(NodeId(3)));
  cluster.advance(2000);
  CHECK_FALSE(catalog.node_running(NodeId(3)));
}

}  // namespace warren::resignation_test
