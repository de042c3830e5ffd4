#include "cluster/partition/autoheal.hpp"

#include <doctest/doctest.h>

namespace warren::autoheal_test {

using namespace warren::cluster;

namespace {

constexpr std::uint64_t kOne = 11;
constexpr std::uint64_t kOther = 22;

std::vector<HealMember> partitioned_members() {
  return {{NodeId(1), "a@h", kOne, true, 1, true, {}},
          {NodeId(2), "b@h", kOther, true, 1, true, {}},
          {NodeId(3), "c@h", kOther, true, 1, true, {}}};
}

}  // namespace

TEST_CASE("the partition with the most clients wins, then the largest, then the one with the lowest node name") {
  std::vector<HealMember> voices = partitioned_members();
  CHECK(choose_winner(voices) == kOther);
  voices[0].connections = 3;
  CHECK(choose_winner(voices) == kOne);
  voices[0].connections = 2;
  CHECK(choose_winner(voices) == kOther);
  voices.pop_back();
  voices[0].connections = 1;
  CHECK(choose_winner(voices) == kOne);
}

TEST_CASE("the partition in which queues with members have changed last wins, although it has fewer clients") {
  std::vector<HealMember> voices = partitioned_members();
  voices[0].members_version = 1;
  CHECK(choose_winner(voices) == kOne);
}

TEST_CASE("a partition without a disc node loses, although it has more clients") {
  std::vector<HealMember> voices = partitioned_members();
  voices[1].is_disc = voices[2].is_disc = false;
  CHECK(choose_winner(voices) == kOne);
}

TEST_CASE("a node that has not served clients with its generation does not count for a partition") {
  std::vector<HealMember> voices = partitioned_members();
  voices[1].is_serving = voices[2].is_serving = false;
  CHECK(choose_winner(voices) == kOne);
}

TEST_CASE("the reachable node with the lowest name decides, once all nodes report the same reachability for a while") {
  Autoheal first;
  Autoheal second;
  CHECK_FALSE(first.update(NodeId(1), partitioned_members(), 0));
  CHECK_FALSE(second.update(NodeId(2), partitioned_members(), 0));
  CHECK(first.update(NodeId(1), partitioned_members(), Autoheal::kStableFor_ms) == kOther);
  CHECK_FALSE(second.update(NodeId(2), partitioned_members(), Autoheal::kStableFor_ms));
}

TEST_CASE("there is no decision while the nodes report different reachability") {
  Autoheal healing;
  std::vector<HealMember> voices = partitioned_members();
  voices[2].unreachable = {NodeId(1)};
  for (Instant now = 0; now < 5000; now += 100) CHECK_FALSE(healing.update(NodeId(1), voices, now));
  for (HealMember& voice : voices) voice.unreachable = {NodeId(4)};
  CHECK_FALSE(healing.update(NodeId(1), voices, 5000));
  CHECK(healing.update(NodeId(1), voices, 5000 + Autoheal::kStableFor_ms) == kOther);
}

TEST_CASE("a decision ends when the winner has no disc node any more") {
  Autoheal healing;
  std::vector<HealMember> voices = partitioned_members();
  (void)healing.update(NodeId(1), voices, 0);
  CHECK(healing.update(NodeId(1), voices, 1000) == kOther);
  voices[1].is_disc = voices[2].is_disc = false;
  CHECK(healing.update(NodeId(1), voices, 1100) == kOne);
}

TEST_CASE("a decision stays while a loser is left, even if the numbers of clients change") {
  Autoheal healing;
  std::vector<HealMember> voices = partitioned_members();
  (void)healing.update(NodeId(1), voices, 0);
  CHECK(healing.update(NodeId(1), voices, 1000) == kOther);
  voices[0].connections = 50;
  CHECK(healing.update(NodeId(1), voices, 1100) == kOther);
  voices[0].generation = kOther;
  voices[0].is_partitioned = voices[1].is_partitioned = voices[2].is_partitioned = false;
  CHECK_FALSE(healing.update(NodeId(1), voices, 1200));
}

TEST_CASE("there is a new decision if the winner is gone") {
  Autoheal healing;
  std::vector<HealMember> voices = partitioned_members();
  (void)healing.update(NodeId(1), voices, 0);
  CHECK(healing.update(NodeId(1), voices, 1000) == kOther);
  voices[1].generation = 33;
  voices[2].generation = 33;
  CHECK_FALSE(healing.update(NodeId(1), {voices[0]}, 1100));
  CHECK_FALSE(healing.update(NodeId(1), voices, 1200));
  CHECK(healing.update(NodeId(1), voices, 2200) == 33);
}

}  // namespace warren::autoheal_test
