#include "cluster/placement/planner.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "base/rng.hpp"

namespace warren::cluster {
namespace {

// Nodes are the letters from a on. A queue is the letters of its replicas, the owner first.
struct PlannerFixture {
  explicit PlannerFixture(std::size_t nodes = 3) {
    layout.keeps_replicas = false;
    for (NodeIndex index = 0; index < nodes; ++index)
      layout.nodes.push_back({.id = NodeId(static_cast<std::uint32_t>(index + 1)),
                              .zone = index,
                              .runs = true,
                              .takes_part = true,
                              .takes_replicas = true,
                              .takes_owners = true});
  }

  LayoutNode& node(char letter) { return layout.nodes[static_cast<NodeIndex>(letter - 'a')]; }
  void exclude(char letter) {
    node(letter).takes_part = node(letter).takes_replicas = node(letter).takes_owners = false;
  }
  void decommission(char letter) {
    exclude(letter);
    node(letter).is_decommissioning = true;
  }
  LayoutQueue& add(std::string_view replicas, QueueKind kind, std::size_t count = 1) {
    for (; count != 0; --count) {
      LayoutQueue queue{.id = QueueId(layout.queues.size() + 1),
                        .kind = kind,
                        .owner = static_cast<NodeIndex>(replicas.front() - 'a'),
                        .is_available = true,
                        .is_selected = true};
      for (const char letter : replicas) queue.replicas.set(static_cast<NodeIndex>(letter - 'a'));
      layout.queues.push_back(queue);
    }
    return layout.queues.back();
  }
  std::size_t plan() { return (moves = plan_to_the_end(layout)).size(); }

  std::string places(std::size_t queue) const {
    const LayoutQueue& one = layout.queues[queue];
    std::string text{static_cast<char>('a' + one.owner)};
    for (NodeIndex index = 0; index < layout.nodes.size(); ++index)
      if (one.replicas[index] && index != one.owner) text += static_cast<char>('a' + index);
    return text;
  }
  template <class Has>
  std::vector<std::ptrdiff_t> counts(const Has& has) const {
    std::vector<std::ptrdiff_t> all;
    for (NodeIndex index = 0; index < layout.nodes.size(); ++index)
      all.push_back(std::ranges::count_if(layout.queues, [&](const LayoutQueue& one) { return has(one, index); }));
    return all;
  }
  std::vector<std::ptrdiff_t> replicas() const {
    return counts([](const LayoutQueue& one, NodeIndex index) { return one.replicas[index]; });
  }
  std::vector<std::ptrdiff_t> owners() const {
    return counts([](const LayoutQueue& one, NodeIndex index) { return one.owner == index; });
  }

  Layout layout;
  std::vector<PlannedMove> moves;
};

using NodeCounts = std::vector<std::ptrdiff_t>;

}  // namespace

TEST_CASE("new nodes get their shares with the fewest replica moves") {
  PlannerFixture f(6);
  for (const char* replicas : {"abc", "bca", "cab"}) f.add(replicas, QueueKind::with_members, 10);
  for (const char* replicas : {"a", "b", "c"}) f.add(replicas, QueueKind::single, 10);
  f.plan();
  CHECK(f.replicas() == NodeCounts(6, 20));
  CHECK(f.owners() == NodeCounts(6, 10));
  CHECK(std::ranges::count_if(f.moves, &PlannedMove::adds_replica) == 60);
  CHECK(f.plan() == 0);
}

TEST_CASE("a node gives away no queue that it would have to get back") {
  PlannerFixture f;
  f.add("b", QueueKind::single, 10);
  f.add("a", QueueKind::single, 20);
  CHECK(f.plan() == 10);
}

TEST_CASE_FIXTURE(PlannerFixture, "the queues that come last stay if the earlier ones suffice") {
  add("a", QueueKind::single, 3);
  plan();
  CHECK(places(2) == "a");
}

TEST_CASE_FIXTURE(PlannerFixture, "with fixed replicas only the owners change") {
  add("ab", QueueKind::mirrored, 4);
  SUBCASE("by request") { layout.keeps_replicas = true; }
  SUBCASE("by policy") {
    for (LayoutQueue& queue : layout.queues) queue.has_fixed_nodes = true;
  }
  plan();
  CHECK(replicas() == NodeCounts{4, 4, 0});
  CHECK(owners() == NodeCounts{2, 2, 0});
}

TEST_CASE_FIXTURE(PlannerFixture, "the partitions of each queue are spread, also if the totals are even already") {
  for (const char* owner : {"a", "b", "c"})
    for (int number = 0; number < 3; ++number)
      add(owner, QueueKind::single).partition_of = QueueId(*owner - 'a' + 100u);
  plan();
  CHECK(owners() == NodeCounts{3, 3, 3});
  for (std::size_t first = 0; first < 9; first += 3)
    CHECK(std::ranges::is_permutation(places(first) + places(first + 1) + places(first + 2), std::string("abc")));
}

TEST_CASE("replicas go to different zones, even if that makes the shares uneven") {
  PlannerFixture f(4);
  for (const char letter : {'b', 'c'}) f.node(letter).zone = 0;
  f.add("ab", QueueKind::mirrored, 6);
  f.plan();
  CHECK(f.replicas() == NodeCounts{2, 2, 2, 6});
}

TEST_CASE("a missing member goes to the node with the fewest replicas") {
  PlannerFixture f(4);
  f.add("c", QueueKind::single).is_selected = false;
  f.add("ab", QueueKind::with_members).wanted_replicas = 3;
  REQUIRE(f.plan() == 1);
  CHECK(f.moves[0].move == broker::QueueMove{NodeId(4)});
  CHECK(f.moves[0].aim == Aim::missing_member);
}

TEST_CASE("a member on a lost node is replaced, but never just dropped") {
  PlannerFixture f(4);
  f.exclude('c');
  f.node('c').runs = false;
  f.add("abc", QueueKind::with_members);
  f.add("abcd", QueueKind::with_members);
  CHECK(std::ranges::count_if(plan_to_the_end(f.layout), &PlannedMove::adds_replica) == 0);
  f.node('c').is_lost = true;
  f.plan();
  CHECK(f.layout.queues[0].replicas == NodeSet("1011"));
  CHECK(f.layout.queues[1].replicas == NodeSet("1111"));
}

TEST_CASE_FIXTURE(PlannerFixture, "a queue without a majority does not move") {
  add("ab", QueueKind::with_members).is_available = false;
  decommission('a');
  CHECK(plan() == 0);
}

TEST_CASE_FIXTURE(PlannerFixture, "a decommission reduces the number of replicas only if too few nodes stay") {
  decommission('a');
  add("ab", QueueKind::with_members);
  add("abc", QueueKind::with_members);
  add("abc", QueueKind::mirrored).has_fixed_nodes = true;
  SUBCASE("a node that could take a replica is away") {
    exclude('c');
    plan();
    CHECK(places(0) == "ab");
  }
  SUBCASE("all nodes run") {
    plan();
    CHECK(layout.queues[0].replicas == NodeSet("110"));
  }
  CHECK(layout.queues[1].replicas == NodeSet("110"));
  CHECK(layout.queues[2].owner != 0);
}

TEST_CASE("planning in small steps gives the same wave") {
  PlannerFixture f(5);
  f.add("abc", QueueKind::with_members, 40);
  Planner at_once(f.layout);
  Planner in_steps(f.layout);
  WorkBudget work;
  REQUIRE(at_once.plan_some(work));
  int steps = 0;
  for (work.refill(100); !in_steps.plan_some(work); work.refill(100)) ++steps;
  CHECK(steps > 10);
  CHECK(std::ranges::equal(at_once.wave(), in_steps.wave(), {}, &PlannedMove::move, &PlannedMove::move));
}

TEST_CASE("every layout without zones and partitions ends with replica counts that differ by one at most") {
  Rng rng(1);
  for (int round = 0; round < 100; ++round) {
    PlannerFixture f(2 + rng.below(6));
    for (std::uint64_t queues = rng.below(30); queues != 0; --queues) {
      const auto kind = static_cast<QueueKind>(rng.below(kQueueKinds));
      std::string replicas;
      for (int replica = 0; replica < (kind == QueueKind::single ? 1 : 3); ++replica)
        replicas += static_cast<char>('a' + rng.below(1 + rng.below(f.layout.nodes.size())));
      f.add(replicas, kind);
    }
    f.plan();
    const auto [least, most] = std::ranges::minmax(f.replicas());
    CHECK(most <= least + 1);
    CHECK(f.plan() == 0);
  }
}

TEST_CASE("a node gets only as many replicas as fit on its disk, whatever the aim is") {
  PlannerFixture planner(4);
  planner.add("abc", QueueKind::with_members, 12);
  SUBCASE("for missing members") {
    for (LayoutQueue& queue : planner.layout.queues) queue.wanted_replicas = 4;
  }
  SUBCASE("for a decommission") { planner.decommission('c'); }
  SUBCASE("for a rebalance") {}
  for (LayoutQueue& queue : planner.layout.queues) queue.bytes = 100;
  planner.node('d').room_bytes = 299;
  planner.plan();
  CHECK(planner.replicas().back() == 2);
}

}  // namespace warren::cluster
