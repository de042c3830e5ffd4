#include "broker/catalog/assignment/epoch_numbers.hpp"

#include <algorithm>
#include <set>
#include <variant>
#include <vector>

#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "tests/broker/catalog/assignment/mirrored_world.hpp"

namespace warren::broker {
namespace {

constexpr std::uint64_t kGenerationId = 12'345;

// Copies the catalog, as on a node that is about to force a recovery.
void copy_catalog(const MirroredCatalogFixture& from, Catalog& to) {
  CatalogImage image;
  REQUIRE(image.read_snapshot(catalog_snapshot(from.catalog())));
  image.restore(to);
}

// Whether the epoch began in the log's own generation.
bool is_epoch_of(const CatalogCounters& counters, Epoch epoch) {
  return epoch > counters.generations.floor && offset_of(epoch) == counters.epoch_offset;
}

Epoch epoch_after_transfer(Catalog& catalog, QueueId queue, NodeId to) {
  REQUIRE(catalog.apply(TransferOwner{queue, catalog.queue(queue)->ref.epoch, to}).ok());
  return catalog.queue(queue)->ref.epoch;
}

}  // namespace

TEST_CASE("epochs of one log are kEpochStride apart, and no two logs share one") {
  CHECK(next_epoch(Epoch(0), 0) == Epoch(1));
  CHECK(next_epoch(Epoch(1), 0) == Epoch(1 + kEpochStride));
  std::set<std::uint64_t> assigned;
  for (std::uint64_t offset = 0; offset < kEpochStride; ++offset) {
    Epoch epoch(1 + kEpochStride);
    for (int i = 0; i < 3; ++i) {
      const Epoch next = next_epoch(epoch, offset);
      CHECK(next > epoch);
      CHECK(next.value <= epoch.value + kEpochStride);
      CHECK(assigned.insert(next.value).second);
      epoch = next;
    }
  }
}

TEST_CASE("every founder of a generation has an epoch offset of its own, even when it forks its own generation") {
  std::set<std::uint64_t> offsets{0};
  for (std::uint32_t node = 1; node <= limits::kNodesMax; ++node)
    CHECK(offsets.insert(epoch_offset_of(NodeId(node))).second);
  CHECK(next_epoch_offset(0, NodeId(2)) == epoch_offset_of(NodeId(2)));
  CHECK(offsets.insert(next_epoch_offset(epoch_offset_of(NodeId(2)), NodeId(2))).second);
}

TEST_CASE("two members never have the same epoch offset") {
  MirroredCatalogFixture world;
  for (std::size_t i = 0; i < limits::kNodesMax; ++i) {
    world.apply(AddNode{"late", NodeKind::disc, "h", 1});
    world.apply(RemoveNode{world.catalog().find_node("late")->id});
  }
  std::set<std::uint64_t> offsets;
  for (int i = 0; i < 3; ++i) world.apply(AddNode{"later" + std::to_string(i), NodeKind::disc, "h", 1});
  world.catalog().for_each_node(
      [&](const NodeDefinition& node) { CHECK(offsets.insert(epoch_offset_of(node.id)).second); });
}

TEST_CASE("two nodes that both force a recovery assign different epochs and ids") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  world.declare("q", 'a');
  const QueueId queue = world.queue_id("q");
  Catalog one;
  Catalog other;
  copy_catalog(world, one);
  copy_catalog(world, other);
  one.start_generation({node_id('b'), kGenerationId});
  other.start_generation({node_id('c'), kGenerationId * 2});
  std::set<std::uint64_t> assigned{1};
  for (const char to : {'b', 'c', 'a'}) {
    CHECK(assigned.insert(epoch_after_transfer(one, queue, node_id(to)).value).second);
    CHECK(assigned.insert(epoch_after_transfer(other, queue, node_id(to)).value).second);
  }
  CHECK(one.counters().queue != other.counters().queue);
  CHECK(one.counters().queue > queue);
  CHECK(one.counters().exchange != other.counters().exchange);
  CHECK(one.counters().vhost != other.counters().vhost);
}

TEST_CASE(
    "epochs of a new generation can be distinguished from all earlier ones, even if another queue was far ahead") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  world.declare("q", 'a');
  world.declare("qfar", 'a');
  Catalog alone;
  copy_catalog(world, alone);
  for (const char to : {'b', 'c', 'a', 'b'}) epoch_after_transfer(alone, world.queue_id("qfar"), node_id(to));
  const Epoch before = alone.queue(world.queue_id("q"))->ref.epoch;
  const Epoch far = alone.queue(world.queue_id("qfar"))->ref.epoch;
  alone.start_generation({node_id('b'), kGenerationId});
  const CatalogCounters counters = alone.counters();
  CHECK_FALSE(is_epoch_of(counters, before));
  CHECK_FALSE(is_epoch_of(counters, far));
  for (const char* name : {"q", "qfar"}) CHECK(is_epoch_of(counters, alone.queue(world.queue_id(name))->ref.epoch));
}

TEST_CASE("a forced recovery does not move a queue between the nodes that it excludes") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  world.declare("q", 'a');
  world.set_in_sync("q", 'c');
  Catalog alone;
  copy_catalog(world, alone);
  const QueueDefinition& queue = *alone.queue(world.queue_id("q"));
  REQUIRE(alone.apply(SetInSync{queue.ref.id, queue.ref.epoch, queue.mirrors_version, node_id('b'), false}).ok());
  REQUIRE(queue.in_sync == std::vector<NodeId>{node_id('c')});
  alone.start_generation({node_id('b'), kGenerationId, {}, {node_id('a'), node_id('c')}});
  CHECK(queue.owner == node_id('a'));
}

TEST_CASE("nodes outside a new generation are down and own nothing from its start") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  world.declare("q", 'a');
  world.declare("qother", 'c');
  for (const char* name : {"q", "qother"})
    for (const char node : {'a', 'b', 'c'}) world.set_in_sync(name, node);
  Catalog alone;
  copy_catalog(world, alone);
  const std::vector<NodeId> without{node_id('a'), node_id('c')};
  const CatalogChanges applied = alone.start_generation({node_id('b'), kGenerationId, {}, without});
  CHECK(alone.node_running(node_id('b')));
  for (const char* name : {"q", "qother"}) {
    const QueueDefinition& queue = *alone.queue(world.queue_id(name));
    CHECK(queue.owner == node_id('b'));
    CHECK(queue.in_sync.empty());
    CHECK(is_epoch_of(alone.counters(), queue.ref.epoch));
  }
  for (const NodeId node : without) {
    CHECK_FALSE(alone.node_running(node));
    const auto down = [&](const Change& change) {
      const auto* went = std::get_if<NodeWentDown>(&change);
      return went != nullptr && went->node == node;
    };
    CHECK(std::ranges::any_of(applied.changes, down));
  }
}

TEST_CASE("a new generation does not reuse epochs that its founder has from another one but has not reported") {
  MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a');
  const Epoch foreign(5000);
  Catalog alone;
  copy_catalog(world, alone);
  alone.start_generation({node_id('b'), kGenerationId, foreign});
  CHECK(alone.queue(world.queue_id("q"))->ref.epoch > foreign);
}

TEST_CASE("a restored catalog assigns the same next epochs") {
  MirroredCatalogFixture world("abc");
  world.mirror_to_all();
  world.declare("q", 'a');
  const QueueId queue = world.queue_id("q");
  world.apply(NodeUp{node_id('c'), 77, "h", 1, Epoch(1000)});
  Catalog one;
  copy_catalog(world, one);
  one.start_generation({node_id('b'), kGenerationId});
  CatalogImage image;
  REQUIRE(image.read_snapshot(catalog_snapshot(one)));
  Catalog again;
  image.restore(again);
  CHECK(again.highest_epoch() == one.highest_epoch());
  const Epoch next = epoch_after_transfer(one, queue, node_id('b'));
  CHECK(epoch_after_transfer(again, queue, node_id('b')) == next);
  CHECK(next > Epoch(1000));
}

TEST_CASE("when a node reports epochs of another generation, all new epochs are higher") {
  MirroredCatalogFixture world("ab");
  world.mirror_to_all();
  world.declare("q", 'a');
  const NodeDefinition before = *world.catalog().node(node_id('a'));
  const Epoch foreign(5000);
  world.apply(NodeUp{before.id, before.incarnation, before.host, before.cluster_port, foreign});
  const Epoch behind = world.queue_record("q").ref.epoch;
  CHECK(behind > foreign);
  // Without a new report the epochs stay.
  world.apply(NodeUp{before.id, before.incarnation, before.host, before.cluster_port});
  CHECK(world.queue_record("q").ref.epoch == behind);
  world.set_in_sync("q", 'b');
  world.transfer_owner("q", 'b');
  CHECK(world.queue_record("q").ref.epoch > behind);
}

}  // namespace warren::broker
