#include "shard/divergent/divergent_queue.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::divergent_queue_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

broker::CatalogImage image_of(const broker::Catalog& catalog) {
  broker::CatalogImage image;
  REQUIRE(image.read_snapshot(broker::catalog_snapshot(catalog)));
  return image;
}

// `catalog` is that of the local node, and `peer` begins as a copy. The local node owns "q".
struct ForkFixture : MirroredHostFixture {
  ForkFixture() {
    queue = host_queue("q");
    // Another queue is some epochs ahead.
    const QueueId far = host_queue("far", kPeerNode);
    for (const NodeId to : {kLocalNode, kPeerNode, kLocalNode, kPeerNode})
      apply(broker::TransferOwner{far, catalog.queue(far)->ref.epoch, to});
    image_of(catalog).restore(peer);
  }

  // The position of the next message of the queue.
  Position next_in(const broker::Catalog& log) const { return broker::first_position(log.queue(queue)->ref.epoch); }
  // The records when the local node follows the peer, as recovery reads them.
  std::vector<DivergentQueue> follow_peer(Epoch stored = {}) const {
    cluster::RaftStateRecords records;
    for (const DivergentQueue& one : find_divergent_queues(catalog, image_of(peer), kLocalNode, stored))
      records[one.key] = divergent_queue_write(one).value;
    std::vector<DivergentQueue> found = read_divergent_queues(records).value();
    std::erase_if(found, [](const DivergentQueue& one) { return one.definition.name == "far"; });
    return found;
  }

  QueueId queue;
  broker::Catalog peer;
};

}  // namespace

TEST_CASE_FIXTURE(ForkFixture, "a node that only follows a forced recovery has no divergent messages") {
  peer.start_generation({kPeerNode, 88});
  CHECK(follow_peer().empty());
}

TEST_CASE_FIXTURE(ForkFixture, "a node that has lost its list of generations recognises its own by the epochs") {
  peer.start_generation({kPeerNode, 88});
  broker::CatalogImage damaged = image_of(peer);
  damaged.erase(broker::counters_key());
  broker::Catalog recovered;
  damaged.restore(recovered);
  CHECK(find_divergent_queues(recovered, image_of(peer), kLocalNode, {}).empty());
}

TEST_CASE_FIXTURE(ForkFixture, "the epochs of all discarded generations are divergent, and no others") {
  const Position shared = next_in(catalog);
  catalog.start_generation({kLocalNode, 77});
  const Position first = next_in(catalog);
  catalog.start_generation({kLocalNode, 78});
  peer.start_generation({kPeerNode, 88});
  const std::vector<DivergentQueue> found = follow_peer();
  REQUIRE(found.size() == 1);
  CHECK(found[0].definition.ref.id == queue);
  CHECK(found[0].is_divergent(first));
  CHECK(found[0].is_divergent(next_in(catalog)));
  CHECK_FALSE(found[0].is_divergent(shared));
  CHECK_FALSE(found[0].is_divergent(next_in(peer)));
}

TEST_CASE_FIXTURE(ForkFixture, "the record of a later partition does not replace that of an earlier one") {
  const Epoch stored(1000);
  catalog.start_generation({kLocalNode, 77});
  peer.start_generation({kPeerNode, 88});
  const DivergentQueue earlier = follow_peer(stored).at(0);
  catalog.reset();
  image_of(peer).restore(catalog);
  peer.start_generation({kPeerNode, 89});
  const DivergentQueue later = follow_peer(stored).at(0);
  REQUIRE(later.last_epoch == earlier.last_epoch);
  CHECK(later.key != earlier.key);
}

TEST_CASE_FIXTURE(ForkFixture, "a mirror takes the place of an owner that the winner does not have as a member") {
  apply(broker::TransferOwner{queue, catalog.queue(queue)->ref.epoch, kPeerNode});
  peer.start_generation({kLocalNode, 88});
  CHECK(follow_peer().at(0).definition.owner == kPeerNode);
  REQUIRE(peer.apply(broker::NodeDown{.node = kPeerNode, .incarnation = 7}).ok());
  REQUIRE(peer.apply(broker::RemoveNode{kPeerNode}).ok());
  CHECK(follow_peer().at(0).definition.owner == kLocalNode);
}

TEST_CASE_FIXTURE(ForkFixture, "a majority that loses knows what it has accepted without the winner") {
  const Position shared = next_in(catalog);
  for (const NodeId to : {kPeerNode, kLocalNode})
    apply(broker::TransferOwner{queue, catalog.queue(queue)->ref.epoch, to});
  declare_queue("later");
  peer.start_generation({kPeerNode, 88});
  peer.start_generation({kPeerNode, 89});
  const std::vector<DivergentQueue> found = follow_peer();
  REQUIRE(found.size() == 2);
  for (const DivergentQueue& one : found) {
    CHECK(one.is_new == (one.definition.name == "later"));
    CHECK(one.is_divergent(next_in(catalog)));
    CHECK(one.is_divergent(shared) == one.is_new);
  }
}

TEST_CASE_FIXTURE(ForkFixture,
                  "an epoch that the winner has missed is divergent, though another queue has a higher one") {
  const Position shared = next_in(catalog);
  for (const NodeId to : {kPeerNode, kLocalNode})
    apply(broker::TransferOwner{queue, catalog.queue(queue)->ref.epoch, to});
  REQUIRE(catalog.queue(queue)->ref.epoch < peer.highest_epoch());
  peer.start_generation({kPeerNode, 88});
  SUBCASE("after one forced recovery") {}
  SUBCASE("after two") { peer.start_generation({kPeerNode, 89}); }
  const DivergentQueue found = follow_peer().at(0);
  CHECK(found.is_divergent(next_in(catalog)));
  CHECK_FALSE(found.is_divergent(shared));
  CHECK_FALSE(found.is_divergent(next_in(peer)));
}

TEST_CASE_FIXTURE(ForkFixture, "an epoch is divergent if the winner has missed that it left the in-sync set") {
  const broker::QueueDefinition& definition = *catalog.queue(queue);
  const broker::SetInSync removal{queue, definition.ref.epoch, definition.mirrors_version, kPeerNode, false};
  apply(removal);
  REQUIRE(definition.in_sync.empty());
  SUBCASE("missed") {
    peer.start_generation({kPeerNode, 88, {}, {kLocalNode}});
    REQUIRE(peer.queue(queue)->owner == kPeerNode);
    CHECK(follow_peer().at(0).is_divergent(next_in(catalog)));
  }
  SUBCASE("known") {
    REQUIRE(peer.apply(removal).ok());
    peer.start_generation({kPeerNode, 88, {}, {kLocalNode}});
    CHECK(follow_peer().empty());
  }
}

TEST_CASE_FIXTURE(ForkFixture,
                  "a queue that the winner has deleted as empty is divergent only if it has changed since") {
  broker::QueueDefinition durable;
  durable.vhost = catalog.find_vhost("/")->id;
  durable.name = "durable";
  durable.owner = kLocalNode;
  durable.durable = true;
  for (broker::Catalog* log : {&catalog, &peer}) REQUIRE(log->apply(broker::DeclareQueue{durable}).ok());
  queue = catalog.find_queue(durable.vhost, durable.name)->ref.id;
  const Position shared = next_in(catalog);
  peer.start_generation({kPeerNode, 88});
  const broker::QueueDefinition& there = *peer.queue(queue);
  broker::DeleteOwnedQueue deletion{there.ref, peer.node(there.owner)->incarnation};
  deletion.has_condition = true;
  REQUIRE(peer.apply(deletion).ok());
  REQUIRE(peer.queue(queue) == nullptr);
  SUBCASE("it has not changed") { CHECK(follow_peer().empty()); }
  SUBCASE("it has only been through the forced recovery of an ordinary split brain") {
    catalog.start_generation({kLocalNode, 77});
    const std::vector<DivergentQueue> found = follow_peer();
    REQUIRE(found.size() == 2);
    for (const DivergentQueue& one : found) CHECK_FALSE(one.is_divergent(shared));
  }
  SUBCASE("a mirror has left the in-sync set") {
    const broker::QueueDefinition& here = *catalog.queue(queue);
    apply(broker::SetInSync{queue, here.ref.epoch, here.mirrors_version, kPeerNode, false});
    CHECK(follow_peer().at(0).is_divergent(shared));
  }
  SUBCASE("it has had other owners") {
    for (const NodeId to : {kPeerNode, kLocalNode})
      apply(broker::TransferOwner{queue, catalog.queue(queue)->ref.epoch, to});
    CHECK(follow_peer().at(0).is_divergent(next_in(catalog)));
  }
}

TEST_CASE_FIXTURE(ForkFixture, "messages of a generation whose beginning a power loss has taken are divergent") {
  broker::Catalog lost;
  image_of(catalog).restore(lost);
  lost.start_generation({kLocalNode, 77});
  peer.start_generation({kPeerNode, 88});
  CHECK(follow_peer(lost.queue(queue)->ref.epoch).at(0).is_divergent(next_in(lost)));
}

}  // namespace warren::divergent_queue_test
