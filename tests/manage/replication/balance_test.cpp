#include "manage/replication/balance.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "base/rng.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {
namespace {

constexpr NodeId kA{1};
constexpr NodeId kB{2};
constexpr NodeId kC{3};

OwnedQueue queue(std::uint64_t id, NodeId owner, std::vector<NodeId> heirs, std::uint64_t messages = 0) {
  return {QueueId(id), owner, std::move(heirs), messages};
}

}  // namespace

TEST_CASE("the shortest queues move to the nodes with the fewest queues") {
  const Balance plan = balance(
      {queue(1, kA, {kB, kC}, 30), queue(2, kA, {kB, kC}, 10), queue(3, kA, {kB, kC}, 20), queue(4, kB, {kA}, 0)},
      {kA, kB, kC});
  REQUIRE(plan.transfers.size() == 1);
  CHECK(plan.transfers[0].queue == QueueId(2));
  CHECK(plan.transfers[0].to == kC);
  CHECK(plan.unmovable.empty());
}

TEST_CASE("a queue without an in-sync mirror stays and is reported") {
  const Balance plan = balance({queue(1, kA, {}), queue(2, kA, {}), queue(3, kA, {kB})}, {kA, kB, kC});
  REQUIRE(plan.transfers.size() == 1);
  CHECK(plan.transfers[0].queue == QueueId(3));
  CHECK(plan.unmovable == std::vector{QueueId(1), QueueId(2)});
}

TEST_CASE("nodes with their share keep it, and nodes that may not own queues get none") {
  CHECK(balance({queue(1, kA, {kB}), queue(2, kB, {kA})}, {kA, kB}).transfers.empty());
  CHECK(balance({queue(1, kA, {kC}), queue(2, kA, {kC})}, {kA, kB}).transfers.empty());
  CHECK(balance({}, {kA, kB}).transfers.empty());
  CHECK(balance({queue(1, kA, {kB})}, {}).transfers.empty());
}

TEST_CASE("the number of transfers is limited") {
  std::vector<OwnedQueue> queues;
  for (std::uint64_t i = 1; i <= 3 * limits::kTransfersMax; ++i) queues.push_back(queue(i, kA, {kB}));
  CHECK(balance(std::move(queues), {kA, kB}).transfers.size() == limits::kTransfersMax);
}

TEST_CASE("no node gets more than its share, and every queue moves at most once, to a candidate") {
  Rng rng(5);
  const std::vector<NodeId> nodes{kA, kB, kC};
  for (int round = 0; round < 500; ++round) {
    std::vector<OwnedQueue> queues;
    std::map<QueueId, OwnedQueue> by_id;
    const std::uint64_t count = 1 + rng.below(20);
    std::map<NodeId, std::size_t> owned;
    for (std::uint64_t i = 1; i <= count; ++i) {
      OwnedQueue one = queue(i, nodes[rng.below(3)], {}, rng.below(5));
      for (const NodeId node : nodes)
        if (node != one.owner && rng.one_in(2)) one.candidates.push_back(node);
      ++owned[one.owner];
      by_id[one.queue] = one;
      queues.push_back(std::move(one));
    }
    const std::map<NodeId, std::size_t> before = owned;
    for (const QueueTransfer& move : balance(std::move(queues), nodes).transfers) {
      const auto at = by_id.find(move.queue);
      REQUIRE(at != by_id.end());
      CHECK(std::ranges::count(at->second.candidates, move.to) == 1);
      --owned[at->second.owner];
      ++owned[move.to];
      by_id.erase(at);
    }
    const std::size_t share = (count + 2) / 3;
    for (const auto& [node, number] : owned)
      CHECK(number <= std::max(share, before.contains(node) ? before.at(node) : 0));
  }
}

}  // namespace warren::manage
