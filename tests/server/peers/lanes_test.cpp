// Batches between nodes with several shards.
#include <doctest/doctest.h>

#include <numeric>

#include "amqp/properties.hpp"
#include "base/rng.hpp"
#include "server/peers/peer_network.hpp"
#include "tests/server/peers/link_world.hpp"

namespace warren::lanes_test {

using namespace warren::server;
using namespace warren::server::testing;

namespace {

constexpr NodeId kSmall(1);
constexpr NodeId kLarge(2);
constexpr ShardIndex kFewShards = 2;
constexpr ShardIndex kManyShards = 5;

struct UnequalNodes {
  PeersFixture world;
  PeerNode small{world, kSmall, 1, "secret", 0, nullptr, kFewShards};
  PeerNode large{world, kLarge, 1, "secret", 0, nullptr, kManyShards};
  UnequalNodes() { set_all_peers({&small, &large}); }

  // From every shard to every shard of the other node.
  void send_all(std::uint64_t first, std::uint64_t last) {
    for (ShardIndex few = 0; few < kFewShards; ++few)
      for (ShardIndex many = 0; many < kManyShards; ++many) {
        small.send(kLarge, first, last, few, many);
        large.send(kSmall, first, last, many, few);
      }
  }
  bool received_all(std::uint64_t count) {
    const std::uint64_t total = count * kFewShards * kManyShards;
    return small.received_all(kLarge, total) && large.received_all(kSmall, total);
  }
  void check_order(std::uint64_t first, std::uint64_t last) {
    std::vector<std::uint64_t> expected(last - first + 1);
    std::iota(expected.begin(), expected.end(), first);
    for (const PeerNode* node : {&small, &large}) {
      CHECK(node->by_shards.size() == kFewShards * kManyShards);
      for (const auto& [shards, batches] : node->by_shards) CHECK(batches == expected);
    }
  }
};

}  // namespace

TEST_CASE("batches from each shard to each other one keep their order while connections break") {
  UnequalNodes nodes;
  Rng rng(1);
  constexpr std::uint64_t kBatches = 1000;
  std::uint64_t sent = 0;
  CHECK(nodes.world.run_until([&] {
    if (sent < kBatches && rng.one_in(10)) {
      nodes.send_all(sent + 1, sent + 5);
      sent += 5;
      if (rng.one_in(10)) (rng.one_in(2) ? nodes.small : nodes.large).peers->break_connections();
    }
    return nodes.received_all(kBatches);
  }));
  nodes.check_order(1, kBatches);
  CHECK(nodes.small.resets.empty());
  CHECK(nodes.large.resets.empty());
}

TEST_CASE("a long body arrives once and intact, although connections break between its parts") {
  UnequalNodes nodes;
  REQUIRE(wait_until_connected(nodes.small, nodes.large));
  Rng rng(1);
  std::string body(24 << 20, '\0');
  for (std::size_t at = 0; at < body.size(); at += 1000) body[at] = static_cast<char>(rng.next());
  shard::ShardBatch batch;
  broker::Enqueue publish;
  publish.message = broker::make_message("", "", amqp::kNoProperties, body, {});
  batch.queue_commands.push_back({{}, publish});
  nodes.small.peers->send_batch(kLarge, 0, batch);
  // The receiver allocates the body when the first part arrives.
  const std::size_t before = shared_bytes_in_memory();
  REQUIRE(nodes.world.run_until([&] { return shared_bytes_in_memory() > before; }));
  REQUIRE(nodes.large.published.empty());
  nodes.large.peers->break_connections();
  nodes.small.send(kLarge, 1, 1, 0, 0);
  REQUIRE(nodes.world.run_until([&] { return nodes.large.received_all(kSmall, 2); }));
  REQUIRE(nodes.large.published.size() == 1);
  CHECK((nodes.large.published[0]->body() == body));
  CHECK(nodes.large.resets.empty());
}

TEST_CASE("a batch for a shard that the node lacks goes to that number modulo its shards") {
  UnequalNodes nodes;
  nodes.large.send(kSmall, 1, 1, 4, 7);
  REQUIRE(nodes.world.run_until([&] { return nodes.small.received_all(kLarge, 1); }));
  CHECK(nodes.small.by_shards.contains({4, 1}));
}

TEST_CASE("a reset reaches every shard of both nodes once, and no earlier batch follows it") {
  // The reset comes at another point of the traffic each time.
  for (int handlers = 0; handlers < 60; handlers += 3) {
    UnequalNodes nodes;
    nodes.send_all(1, 1);
    REQUIRE(nodes.world.run_until([&] { return nodes.received_all(1); }));
    nodes.send_all(2, 10);
    for (int i = 0; i < handlers; ++i) nodes.world.io.poll_one();
    nodes.small.peers->reset(kLarge);
    REQUIRE(nodes.world.run_until(
        [&] { return nodes.small.resets[kLarge] == kFewShards && nodes.large.resets[kSmall] == kManyShards; }));
    nodes.world.io.poll();
    for (PeerNode* node : {&nodes.small, &nodes.large}) {
      for (const auto& [shard, at] : node->last_batch_at) CHECK(at < node->last_reset_at[shard]);
      node->batches.clear();
      node->by_shards.clear();
    }
    nodes.send_all(11, 20);
    REQUIRE(nodes.world.run_until([&] { return nodes.received_all(10); }));
    nodes.check_order(11, 20);
    CHECK(nodes.small.resets[kLarge] == kFewShards);
    CHECK(nodes.large.resets[kSmall] == kManyShards);
  }
}

TEST_CASE("a peer that restarts with more shards gets more lanes") {
  PeersFixture world;
  PeerNode one(world, kSmall, 1, "secret", 0, nullptr, kFewShards);
  auto two = std::make_unique<PeerNode>(world, kLarge);
  set_all_peers({&one, two.get()});
  one.send(kLarge, 1, 1, 1);
  REQUIRE(world.run_until([&] { return two->received_all(kSmall, 1); }));
  two.reset();
  two = std::make_unique<PeerNode>(world, kLarge, 2, "secret", 0, nullptr, kManyShards);
  set_all_peers({&one, two.get()});
  two->send(kSmall, 1, 1, kManyShards - 1);
  CHECK(world.run_until([&] { return one.received_all(kLarge, 1); }));
  CHECK(one.process_ends[kLarge] == kFewShards);
}

}  // namespace warren::lanes_test
