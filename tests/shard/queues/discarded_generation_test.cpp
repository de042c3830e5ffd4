#include "shard/queues/discarded_generation.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::discarded_generation_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

// A queue with one message, on a node that is about to discard its generation.
struct DiscardFixture : MirroredHostFixture {
  DiscardFixture() {
    former.generations = {{77}, Epoch(0)};
    run(queue, broker::Enqueue{broker::testing::message("m"), {}, {}, 0});
    ownership = queue_ownership(*catalog.queue(queue), catalog);
  }
  void follow(std::vector<std::uint64_t> generations) {
    broker::CatalogCounters present;
    present.generations.ids = std::move(generations);
    discarded.on_catalog_replaced(former, Epoch(9), present, host, 1000);
  }

  QueueId queue = host_queue("q");
  QueueOwnership ownership;
  broker::CatalogCounters former;
  DiscardedGeneration discarded;
};

}  // namespace

TEST_CASE("following another generation discards the former one until the new log has its epochs") {
  DiscardFixture node;
  CHECK_FALSE(node.discarded.has_reached(Epoch(9)));
  node.follow({88});
  CHECK(node.discarded.is_pending());
  CHECK_FALSE(node.discarded.has_reached(Epoch(8)));
  CHECK(node.discarded.has_reached(Epoch(9)));
  CHECK(node.discarded.deadline() > 1000);
  node.discarded.end();
  CHECK_FALSE(node.discarded.is_pending());
  CHECK(node.discarded.deadline() == kNever);
}

TEST_CASE("the same generation discards nothing, and no messages are collected") {
  DiscardFixture node;
  node.follow({77});
  CHECK_FALSE(node.discarded.is_pending());
  CHECK(node.discarded.collect(node.ownership, node.host).empty());
}

TEST_CASE("all messages of a queue that only the discarded generation had are collected") {
  DiscardFixture node;
  node.follow({88});
  node.discarded.collect_deleted(node.ownership, node.host);
  CHECK_FALSE(node.discarded.replay().idle());
}

TEST_CASE("messages of a queue that came later are not divergent") {
  DiscardFixture node;
  node.follow({88});
  const QueueId later = node.host_queue("later");
  node.run(later, broker::Enqueue{broker::testing::message("m"), {}, {}, 0});
  node.discarded.collect_deleted(queue_ownership(*node.catalog.queue(later), node.catalog), node.host);
  CHECK(node.discarded.replay().idle());
}

}  // namespace warren::discarded_generation_test
