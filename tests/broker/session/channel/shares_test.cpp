#include "broker/session/channel/shares.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace warren::broker {
namespace {

// Partitions that grant claims as a real one does, and announce the result to all consumers.
struct ConsumerGroup {
  explicit ConsumerGroup(std::size_t partitions) : active(partitions, 1) { join(); }

  void join() {
    Shares& added = consumers.emplace_back(consumers.size() + 1);
    added.resize(active.size(), active.size());
    for (std::size_t partition = 0; partition < active.size(); ++partition)
      added.on_announced(partition, active[partition]);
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
      for (Shares& one : consumers) one.on_announced(wanted.partition, active[wanted.partition]);
    }
    return claims.empty() ? 0 : granted + claim_all();
  }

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

TEST_CASE("a consumer makes one claim at a time") {
  ConsumerGroup group(8);
  group.join();
  CHECK(group.consumers.back().next_claim());
  CHECK_FALSE(group.consumers.back().next_claim());
}

}  // namespace warren::broker
