#include "broker/exchange/keyless_routes.hpp"

#include <doctest/doctest.h>

#include <map>
#include <vector>

#include "tests/broker/catalog/world.hpp"

namespace warren::broker::keyless_routes_test {
namespace {

using Counts = std::vector<std::size_t>;

// The queue "q" has four partitions.
struct KeylessFixture : CatalogFixture {
  KeylessFixture() {
    apply(AddNode{"a", NodeKind::disc, "h", 1});
    apply(NodeUp{NodeId(1), 5, "", 0});
    QueueDefinition queue = queue_definition("q");
    queue.owner = NodeId(1);
    queue.arguments = table({{"x-partitions", std::int32_t{4}}});
    apply(DeclareQueue{queue});
  }

  // Routes the messages in one step, and returns how many each partition gets.
  Counts step(std::size_t messages) {
    Counts counts(4);
    routes.begin_step();
    while (messages-- > 0) ++counts[routes.choose(*catalog().find_queue(vhost(), "q")).partitioning->number];
    return counts;
  }

  std::map<PartitionNumber, std::size_t> spare;
  KeylessRoutes routes{catalog(), [this](QueueId id) { return spare[catalog().queue(id)->partitioning->number]; }};
};

}  // namespace

TEST_CASE("messages without a key go to all partitions in turn while no local one has spare capacity") {
  KeylessFixture f;
  CHECK(f.step(128) == Counts{32, 32, 32, 32});
}

TEST_CASE("a local partition gets messages without a key up to its spare capacity, and the rest takes turns") {
  KeylessFixture f;
  f.spare[2] = 100;
  CHECK(f.step(100) == Counts{0, 0, 100, 0});
  CHECK(f.step(164) == Counts{16, 16, 116, 16});
}

TEST_CASE("local partitions with spare capacity take turns from step to step") {
  KeylessFixture f;
  f.spare = {{1, 100}, {3, 100}};
  CHECK(f.step(10) == Counts{0, 10, 0, 0});
  CHECK(f.step(10) == Counts{0, 0, 0, 10});
  CHECK(f.step(150) == Counts{0, 100, 0, 50});
}

}  // namespace warren::broker::keyless_routes_test
