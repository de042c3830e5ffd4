#include "broker/session/channel/shares.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "base/rng.hpp"

namespace warren::broker {
namespace {

// Partitions that grant claims as a real one does, and announce the result to all consumers. Partitions and consumers
// are on the nodes in turn; the first consumer begins with all partitions.
struct ConsumerGroup {
  explicit ConsumerGroup(std::size_t partitions, std::size_t node_count = 1)
      : nodes(node_count), active(partitions, 1) {
    join();
  }

  NodeId node_at(std::size_t index) const { return NodeId(static_cast<std::uint16_t>(1 + index % nodes)); }
  void announce(Shares& to, std::size_t partition) const {
    ActiveConsumer announcement;
    announcement.active = active[partition];
    announcement.active_node = node_at(active[partition] - 1);
    to.on_announced(partition, node_at(partition), announcement);
  }
  std::size_t remote_partitions() const {
    std::size_t count = 0;
    for (std::size_t partition = 0; partition < active.size(); ++partition)
      count += node_at(partition) == node_at(active[partition] - 1) ? 0 : 1;
    return count;
  }
  std::size_t difference_of_shares() const {
    std::vector<std::size_t> shares(consumers.size());
    for (const ConsumerIdentity one : active) ++shares[one - 1];
    return std::ranges::max(shares) - std::ranges::min(shares);
  }
  void join() {
    Shares& added = consumers.emplace_back(consumers.size() + 1, node_at(consumers.size()));
    added.resize(active.size(), active.size());
    for (std::size_t partition = 0; partition < active.size(); ++partition) announce(added, partition);
  }
  // All consumers claim at the same time, until none wants more. Returns how many claims were granted.
  std::size_t claim_all() {
    std::vector<std::pair<ConsumerIdentity, Shares::Wanted>> claims;
    for (Shares& one : consumers)
      if (const auto wanted = one.next_claim()) claims.emplace_back(one.self(), *wanted);
    std::size_t granted = 0;
    for (const auto& [claimant, wanted] : claims) {
      if (active[wanted.partition] == wanted.active) {
        active[wanted.partition] = claimant;
        ++granted;
      }
      for (Shares& one : consumers) announce(one, wanted.partition);
    }
    return claims.empty() ? 0 : granted + claim_all();
  }

  std::size_t nodes;
  std::vector<ConsumerIdentity> active;
  std::vector<Shares> consumers;
};

}  // namespace

TEST_CASE("a consumer that joins takes its share of the partitions, and no other partition moves") {
  ConsumerGroup group(12);
  for (const std::size_t share : {6, 4, 3, 2, 2}) {
    group.join();
    CHECK(group.claim_all() == share);
  }
}

TEST_CASE("consumers that join at the same time end with equal shares") {
  ConsumerGroup group(12);
  for (int i = 0; i < 3; ++i) group.join();
  group.claim_all();
  for (const Shares& one : group.consumers) CHECK(std::ranges::count(group.active, one.self()) == 3);
}

TEST_CASE("consumers beyond the number of partitions are stand-bys") {
  ConsumerGroup group(8);
  for (int i = 0; i < 19; ++i) group.join();
  group.claim_all();
  CHECK(std::ranges::count_if(group.consumers, &Shares::is_standby) == 12);
}

TEST_CASE("with equally many consumers on every node, each partition ends with one of its own node") {
  for (const std::size_t consumers : {3, 6, 12, 24}) {
    ConsumerGroup group(12, 3);
    while (group.consumers.size() < consumers) group.join();
    group.claim_all();
    CHECK(group.remote_partitions() == 0);
    CHECK(group.difference_of_shares() <= 1);
  }
}

TEST_CASE("even shares count more than the nodes of the partitions") {
  // The first node has two of the four consumers, and a third of the partitions.
  ConsumerGroup group(12, 3);
  for (int i = 0; i < 3; ++i) group.join();
  group.claim_all();
  CHECK(group.difference_of_shares() == 0);
  CHECK(group.remote_partitions() == 2);
}

TEST_CASE("claims end from any assignment, also if they are granted late and in any order") {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    Rng rng(seed);
    ConsumerGroup group(1 + rng.below(24), 1 + rng.below(5));
    for (std::uint64_t more = rng.below(16); more > 0; --more) group.join();
    for (ConsumerIdentity& active : group.active) active = 1 + rng.below(group.consumers.size());
    std::vector<std::pair<ConsumerIdentity, Shares::Wanted>> claims;
    const auto announce_to = [&](Shares& one, std::size_t partition) {
      group.announce(one, partition);
      if (const auto wanted = one.next_claim()) claims.emplace_back(one.self(), *wanted);
    };
    for (Shares& one : group.consumers) {
      for (std::size_t partition = 1; partition < group.active.size(); ++partition) group.announce(one, partition);
      announce_to(one, 0);
    }
    std::size_t granted = 0;
    while (!claims.empty() && granted <= 10 * group.active.size()) {
      std::swap(claims[rng.below(claims.size())], claims.back());
      const auto [claimant, wanted] = claims.back();
      claims.pop_back();
      if (group.active[wanted.partition] != wanted.active) {
        announce_to(group.consumers[claimant - 1], wanted.partition);
        continue;
      }
      group.active[wanted.partition] = claimant;
      ++granted;
      for (Shares& one : group.consumers) announce_to(one, wanted.partition);
    }
    if (!claims.empty() || group.difference_of_shares() > 1) FAIL("seed ", seed);
  }
}

TEST_CASE("a consumer makes one claim at a time") {
  ConsumerGroup group(8);
  group.join();
  CHECK(group.consumers.back().next_claim());
  CHECK_FALSE(group.consumers.back().next_claim());
}

}  // namespace warren::broker
