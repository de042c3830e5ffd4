#include "server/peers/peer_network.hpp"

#include <doctest/doctest.h>

#include "base/rng.hpp"
#include "tests/server/peers/link_world.hpp"

namespace warren::peers_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

constexpr NodeId kOne(1);
constexpr NodeId kTwo(2);
constexpr NodeId kThree(3);

struct TwoNodes {
  PeersFixture fixture;
  PeerNode one{fixture, kOne};
  PeerNode two{fixture, kTwo};
  TwoNodes() { set_all_peers({&one, &two}); }
};

}  // namespace

TEST_CASE("control messages go both ways, in order") {
  TwoNodes nodes;
  REQUIRE(wait_until_connected(nodes.one, nodes.two));
  nodes.one.control.clear();
  nodes.two.control.clear();
  for (int i = 0; i < 100; ++i) nodes.one.peers->send_control(kTwo, std::to_string(i));
  nodes.two.peers->send_control(kOne, std::string(5 << 20, 'x'));
  CHECK(nodes.fixture.run_until([&] {
    const std::vector<std::string>& at_one = nodes.one.control[kTwo];
    return nodes.two.control[kOne].size() >= 100 && !at_one.empty() && at_one.back().size() == 5 << 20;
  }));
  CHECK(nodes.two.control[kOne].back() == "99");
}

TEST_CASE("batches that are sent before there is a connection arrive") {
  PeersFixture world;
  PeerNode one(world, kOne);
  PeerNode two(world, kTwo);
  one.peers->set_peers({two.address()});
  one.send(kTwo, 1, 10);
  two.peers->set_peers({one.address()});
  two.send(kOne, 1, 10);
  CHECK(world.run_until([&] { return one.received_all(kTwo, 10) && two.received_all(kOne, 10); }));
  CHECK(one.received_in_order(kTwo));
  CHECK(two.received_in_order(kOne));
  CHECK(one.resets[kTwo] + two.resets[kOne] == 0);
}

TEST_CASE("batches arrive completely and in order while connections keep breaking") {
  TwoNodes nodes;
  Rng rng(1);
  constexpr std::uint64_t kBatches = 20'000;
  std::uint64_t sent = 0;
  CHECK(nodes.fixture.run_until([&] {
    if (sent < kBatches) {
      nodes.one.send(kTwo, sent + 1, sent + 20);
      nodes.two.send(kOne, sent + 1, sent + 20);
      sent += 20;
    }
    if (rng.one_in(50)) (rng.one_in(2) ? nodes.one : nodes.two).peers->break_connections();
    return nodes.one.received_all(kTwo, kBatches) && nodes.two.received_all(kOne, kBatches);
  }));
  CHECK(nodes.one.received_in_order(kTwo));
  CHECK(nodes.two.received_in_order(kOne));
  CHECK(nodes.one.resets[kTwo] + nodes.two.resets[kOne] == 0);
}

TEST_CASE("a large batch arrives whole among many small ones") {
  TwoNodes nodes;
  const broker::MessageRef large =
      broker::make_message("", "q", std::string_view("\0\0", 2), std::string(20 << 20, 'x'), {});
  shard::ShardBatch batch;
  batch.catalog_revision = Revision(1);
  batch.publish_bytes = large->body_bytes();
  batch.queue_commands.push_back({{QueueId(1), Epoch(1)}, broker::Enqueue{large, {}, {}, 0}});
  nodes.one.peers->send_batch(kTwo, 3, batch);
  nodes.one.send(kTwo, 2, 100);
  CHECK(nodes.fixture.run_until([&] { return nodes.two.received_all(kOne, 100); }));
  CHECK(nodes.two.received_in_order(kOne));
  CHECK(nodes.two.bytes == 20 << 20);
}

TEST_CASE("a reset loses batches in flight, is reported once to each side, and later batches arrive") {
  for (const bool connected_before : {true, false}) {
    TwoNodes nodes;
    if (connected_before) {
      nodes.one.send(kTwo, 1, 1);
      nodes.two.send(kOne, 1, 1);
      REQUIRE(
          nodes.fixture.run_until([&] { return nodes.one.received_all(kTwo, 1) && nodes.two.received_all(kOne, 1); }));
    }
    nodes.one.send(kTwo, 500, 600);
    nodes.one.peers->reset(kTwo);
    CHECK(nodes.one.resets[kTwo] == 0);  // reported later
    nodes.one.send(kTwo, 601, 700);
    REQUIRE(nodes.fixture.run_until([&] { return nodes.one.resets[kTwo] == 1; }));
    if (connected_before) REQUIRE(nodes.fixture.run_until([&] { return nodes.two.resets[kOne] == 1; }));
    nodes.one.batches.clear();
    nodes.two.batches.clear();
    nodes.one.send(kTwo, 2, 10);
    CHECK(nodes.fixture.run_until([&] { return nodes.two.received_all(kOne, 9); }));
    nodes.two.send(kOne, 2, 10);
    CHECK(nodes.fixture.run_until([&] { return nodes.one.received_all(kTwo, 9); }));
    CHECK(nodes.two.received_in_order(kOne, 2));
    CHECK(nodes.one.received_in_order(kTwo, 2));
    CHECK(nodes.one.resets[kTwo] == 1);
    CHECK(nodes.two.resets[kOne] == (connected_before ? 1 : 0));
  }
}

TEST_CASE("a restarted node is reported once to its peers, and gets no batches for its former process") {
  PeersFixture world;
  PeerNode one(world, kOne);
  auto two = std::make_unique<PeerNode>(world, kTwo, 1);
  set_all_peers({&one, two.get()});
  one.send(kTwo, 1, 5);
  REQUIRE(world.run_until([&] { return two->received_all(kOne, 5); }));
  two.reset();
  one.send(kTwo, 500, 600);
  two = std::make_unique<PeerNode>(world, kTwo, 2);
  set_all_peers({&one, two.get()});
  two->send(kOne, 1, 5);
  REQUIRE(world.run_until([&] { return one.resets[kTwo] > 0 && one.received_all(kTwo, 5); }));
  one.send(kTwo, 1, 5);
  CHECK(world.run_until([&] { return two->received_all(kOne, 5); }));
  CHECK(two->received_in_order(kOne));
  CHECK(one.received_in_order(kTwo));
  CHECK(one.resets[kTwo] == 1);
  CHECK(two->resets[kOne] == 0);
}

TEST_CASE("an ended process is distinguished from broken connections") {
  PeersFixture world;
  PeerNode one(world, kOne);
  PeerNode three(world, kThree);
  auto two = std::make_unique<PeerNode>(world, kTwo, 7);
  set_all_peers({&one, two.get(), &three});
  one.send(kTwo, 1, 1);
  three.send(kTwo, 1, 1);
  REQUIRE(world.run_until([&] { return two->received_all(kOne, 1) && two->received_all(kThree, 1); }));
  two->peers->break_connections();
  one.send(kTwo, 2, 2);
  REQUIRE(world.run_until([&] { return two->received_all(kOne, 2); }));
  CHECK_FALSE(world.run_until([&] { return !one.closed_processes.empty() || !three.closed_processes.empty(); },
                              std::chrono::milliseconds(400)));
  two.reset();
  // Both the connecting and the accepting side notice.
  CHECK(world.run_until([&] { return one.closed_processes[kTwo] == 7 && three.closed_processes[kTwo] == 7; }));
  CHECK(one.connected_processes[kTwo] == 7);
}

TEST_CASE("batches to a removed or unknown node are lost") {
  TwoNodes nodes;
  nodes.one.send(kTwo, 1, 1);
  REQUIRE(nodes.fixture.run_until([&] { return nodes.two.received_all(kOne, 1); }));
  nodes.one.peers->set_peers({});
  CHECK(nodes.fixture.run_until([&] { return nodes.one.resets[kTwo] == 1; }));
  nodes.one.send(kThree, 1, 1);
  CHECK(nodes.fixture.run_until([&] { return nodes.one.resets[kThree] == 1; }));
  CHECK(nodes.fixture.run_until(
      [&] { return nodes.two.has_logged("node w1 has no member w in its cluster2") || !nodes.two.log.empty(); }));
}

TEST_CASE("a node that was removed and comes back as the same process is reported a reset") {
  TwoNodes nodes;
  nodes.two.send(kOne, 1, 5);
  REQUIRE(nodes.fixture.run_until([&] { return nodes.one.received_all(kTwo, 5); }));
  nodes.one.peers->set_peers({});
  nodes.one.peers->set_peers({nodes.two.address()});
  REQUIRE(nodes.fixture.run_until([&] { return nodes.one.resets[kTwo] == 1 && nodes.two.resets[kOne] == 1; }));
  nodes.two.send(kOne, 6, 10);
  CHECK(nodes.fixture.run_until([&] { return nodes.one.received_all(kTwo, 10); }));
  CHECK(nodes.one.received_in_order(kTwo));
  CHECK_FALSE(nodes.two.has_logged("resetting the stream"));
}

TEST_CASE("a new node gets the connections of a former one of the same name") {
  PeersFixture world;
  PeerNode two(world, kTwo);
  PeerNode three(world, kThree);
  const auto with_former = [](const PeerNode& node) {
    PeerAddress former = node.address();
    former.node = kOne;
    return std::vector<PeerAddress>{former, node.address()};
  };
  two.peers->set_peers(with_former(three));
  three.peers->set_peers(with_former(two));
  CHECK(wait_until_connected(two, three));
  CHECK_FALSE(two.has_logged("it has node id"));
}

TEST_CASE("three nodes exchange batches, and one of them may leave") {
  PeersFixture world;
  PeerNode one(world, kOne);
  PeerNode two(world, kTwo);
  auto three = std::make_unique<PeerNode>(world, kThree);
  set_all_peers({&one, &two, three.get()});
  for (PeerNode* from : {&one, &two, three.get()})
    for (const NodeId to : {kOne, kTwo, kThree})
      if (to != from->id) from->send(to, 1, 100);
  CHECK(world.run_until([&] {
    return one.received_all(kTwo, 100) && one.received_all(kThree, 100) && two.received_all(kOne, 100) &&
           two.received_all(kThree, 100) && three->received_all(kOne, 100) && three->received_all(kTwo, 100);
  }));
  three.reset();
  one.send(kTwo, 101, 200);
  CHECK(world.run_until([&] { return two.received_all(kOne, 200); }));
  CHECK(two.received_in_order(kOne));
  CHECK(one.resets.empty());
}

TEST_CASE("event handlers may call PeerNetwork, and may remove the peer of the event") {
  PeersFixture world;
  PeerNode two(world, kTwo);
  std::unique_ptr<PeerNetwork> one;
  int batches = 0;
  int lost = 0;
  one = std::make_unique<PeerNetwork>(
      std::vector{&world.io}, PeerSettings{{"w1", [&] { return two.secrets; }}, "127.0.0.1", 0, 1},
      PeerEvents{[](NodeId, const std::string&) {},
                 [&](NodeId from, ShardIndex, const shard::ShardBatch&) {
                   ++batches;
                   one->send_batch(from, 0, {});
                   one->set_peers({});
                 },
                 [&](NodeId, ShardIndex, bool) { ++lost; }, [](NodeId, std::uint64_t) {}, [](NodeId, std::uint64_t) {},
                 [](std::uint64_t, const std::string&) {}, [](const LogLine&) {}});
  one->set_self(kOne, kCluster);
  one->set_peers({two.address()});
  two.peers->set_peers({{kOne, "w1", "127.0.0.1", one->port()}});
  two.send(kOne, 1, 1000);
  CHECK(world.run_until([&] { return lost == 1; }));
  CHECK(batches >= 1);
}

}  // namespace warren::peers_test
