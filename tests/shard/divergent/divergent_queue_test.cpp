#include "shard/divergent/divergent_queue.hpp"

#include <doctest/doctest.h>

#include <algorithm>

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

TEST_CASE_FIXTURE(ForkFixture, "a mirror keeps the divergent messages of its replica too") {
  catalog.start_generation({kLocalNode, 77});
  apply(broker::NodeUp{kPeerNode, 8, "h", 1, {}, kFeatureLevel});
  const QueueId mirrored = host_queue("mirrored", kPeerNode);
  REQUIRE(catalog.queue(mirrored)->mirrored_by(kLocalNode));
  peer.start_generation({kPeerNode, 88});
  CHECK(std::ranges::count(follow_peer(), mirrored, [](const auto& one) { return one.definition.ref.id; }) == 1);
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
    CHECK(one.is_divergent(shared));
  }
}

TEST_CASE_FIXTURE(ForkFixture, "entries that the winner applied without a commit do not count as shared") {
  const QueueId own = declare_queue("later").id;
  broker::DeclareQueue other;
  other.queue = *catalog.queue(own);
  other.queue.owner = kPeerNode;
  REQUIRE(peer.apply(other).ok());
  REQUIRE(peer.queue(own) != nullptr);
  peer.start_generation({.founder = kPeerNode, .id = 88, .doubtful_revisions = 1, .doubtful_queues = 1});
  const std::vector<DivergentQueue> found = follow_peer();
  REQUIRE(found.size() == 1);
  CHECK(found[0].definition.name == "later");
  CHECK(found[0].is_new);
}

TEST_CASE_FIXTURE(ForkFixture, "the whole replica is divergent if the winner has missed a change of its owner") {
  const Position shared = next_in(catalog);
  for (const NodeId to : {kPeerNode, kLocalNode})
    apply(broker::TransferOwner{queue, catalog.queue(queue)->ref.epoch, to});
  REQUIRE(catalog.queue(queue)->ref.epoch < peer.highest_epoch());
  peer.start_generation({kPeerNode, 88});
  SUBCASE("after one forced recovery") {}
  SUBCASE("after two") { peer.start_generation({kPeerNode, 89}); }
  const DivergentQueue found = follow_peer().at(0);
  CHECK(found.is_divergent(next_in(catalog)));
  CHECK(found.is_divergent(shared));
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

TEST_CASE("the whole replica is divergent exactly if the winner's queue may lack older messages") {
  for (unsigned facts = 0; facts < 16; ++facts) {
    const bool has_own_generation = (facts & 1) != 0;
    const bool has_winner_deleted_it = (facts & 2) != 0;
    const bool has_winner_missed_change = (facts & 4) != 0;
    const bool is_winner_from_backup = (facts & 8) != 0;
    CAPTURE(facts);
    ForkFixture fork;
    const Position shared = fork.next_in(fork.catalog);
    const broker::QueueDefinition& here = *fork.catalog.queue(fork.queue);
    if (has_winner_missed_change)
      fork.apply(broker::SetInSync{fork.queue, here.ref.epoch, here.mirrors_version, kPeerNode, false});
    if (has_own_generation) fork.catalog.start_generation({kLocalNode, 77, {}, {kPeerNode}});
    fork.peer.start_generation({.founder = kPeerNode, .id = 88, .is_from_backup = is_winner_from_backup});
    const Position of_winner = fork.next_in(fork.peer);
    if (has_winner_deleted_it) REQUIRE(fork.peer.apply(broker::DeleteQueue{fork.queue}).ok());
    const std::vector<DivergentQueue> found = fork.follow_peer();
    const auto is_divergent = [&](Position position) { return !found.empty() && found[0].is_divergent(position); };
    CHECK(is_divergent(shared) ==
          ((has_own_generation && has_winner_deleted_it) || has_winner_missed_change || is_winner_from_backup));
    if (has_own_generation) CHECK(is_divergent(fork.next_in(fork.catalog)));
    if (!has_winner_deleted_it) CHECK_FALSE(is_divergent(of_winner));
  }
}

TEST_CASE_FIXTURE(ForkFixture, "the whole replica is divergent if the winner's owner may have deleted its own") {
  constexpr NodeId kThirdNode{3};
  apply(broker::AddNode{"c@h", broker::NodeKind::disc, "h", 3, 0, kFeatureLevel});
  apply(broker::NodeUp{kThirdNode, 7, "h", 1, {}, kFeatureLevel});
  queue = host_queue("moved", kThirdNode);
  peer.reset();
  image_of(catalog).restore(peer);
  const Position shared = next_in(catalog);
  const auto transfer = [&](broker::Catalog& log, NodeId to) {
    REQUIRE(log.apply(broker::TransferOwner{queue, log.queue(queue)->ref.epoch, to}).ok());
    REQUIRE(log.queue(queue)->owner == to);
  };
  const auto is_whole_divergent = [&] {
    return std::ranges::any_of(follow_peer(), [&](const DivergentQueue& one) {
      return one.definition.ref.id == queue && one.is_divergent(shared);
    });
  };
  catalog.start_generation({kLocalNode, 77});
  SUBCASE("both sides name the same owner") {
    peer.start_generation({kPeerNode, 88});
    CHECK_FALSE(is_whole_divergent());
  }
  SUBCASE("the queue has left the winner's owner") {
    transfer(catalog, kLocalNode);
    peer.start_generation({kPeerNode, 88});
    CHECK(is_whole_divergent());
  }
  SUBCASE("the winner has moved it on to its founder") {
    transfer(catalog, kLocalNode);
    peer.start_generation({kPeerNode, 88});
    transfer(peer, kPeerNode);
    CHECK(is_whole_divergent());
  }
  SUBCASE("the winner's founder has owned it since the split") {
    transfer(catalog, kLocalNode);
    peer.start_generation({kThirdNode, 88});
    CHECK_FALSE(is_whole_divergent());
  }
}

TEST_CASE_FIXTURE(ForkFixture, "an entry of the log that the winner has missed makes only its own queue divergent") {
  const Position shared = next_in(catalog);
  declare_queue("later");
  catalog.start_generation({kLocalNode, 77, {}, {kPeerNode}});
  peer.start_generation({kPeerNode, 88, {}, {kLocalNode}});
  for (const DivergentQueue& one : follow_peer()) CHECK(one.is_divergent(shared) == (one.definition.name == "later"));
}

TEST_CASE_FIXTURE(ForkFixture, "a whole replica includes the epochs of generations that are no longer recorded") {
  std::vector<Position> shared;
  for (std::uint64_t id = 100; id < 103 + broker::kGenerationsMax; ++id) {
    shared.push_back(next_in(catalog));
    catalog.start_generation({kLocalNode, id});
  }
  peer.reset();
  image_of(catalog).restore(peer);
  peer.start_generation({.founder = kPeerNode, .id = 88, .is_from_backup = true});
  const DivergentQueue found = follow_peer().at(0);
  for (const Position position : shared) CHECK(found.is_divergent(position));
  CHECK_FALSE(found.is_divergent(next_in(peer)));
}

TEST_CASE_FIXTURE(ForkFixture, "messages of a generation whose beginning a power loss has taken are divergent") {
  broker::Catalog lost;
  image_of(catalog).restore(lost);
  lost.start_generation({kLocalNode, 77});
  peer.start_generation({kPeerNode, 88});
  CHECK(follow_peer(lost.queue(queue)->ref.epoch).at(0).is_divergent(next_in(lost)));
}

TEST_CASE_FIXTURE(ForkFixture, "the messages of a vhost that the winner has deleted do not go to its successor") {
  catalog.start_generation({kLocalNode, 77});
  declare_queue("later");
  peer.start_generation({kPeerNode, 88});
  const DivergentQueue waiting = follow_peer().at(0);
  CHECK(waiting.target_vhost(peer) == "/");
  REQUIRE(peer.apply(broker::DeleteVhost{"/"}).ok());
  REQUIRE(peer.apply(broker::AddVhost{"/"}).ok());
  std::vector<DivergentQueue> found = follow_peer();
  REQUIRE(found.size() == 2);
  found.push_back(waiting);
  for (const DivergentQueue& one : found)
    CHECK(one.target_vhost(peer) == "deleted-" + std::to_string(catalog.find_vhost("/")->id.value) + "-/");
}

TEST_CASE_FIXTURE(ForkFixture,
                  "the messages of a vhost that the loser has created again do not go to its predecessor") {
  catalog.start_generation({kLocalNode, 77});
  peer.start_generation({kPeerNode, 88});
  apply(broker::DeleteVhost{"/"});
  apply(broker::AddVhost{"/"});
  broker::QueueDefinition own;
  own.vhost = catalog.find_vhost("/")->id;
  own.name = "q";
  own.durable = true;
  own.owner = kLocalNode;
  apply(broker::DeclareQueue{own});
  CHECK(follow_peer().at(0).target_vhost(peer) == "deleted-" + std::to_string(own.vhost.value) + "-/");
  REQUIRE(peer.apply(broker::DeleteVhost{"/"}).ok());
  CHECK(follow_peer().at(0).target_vhost(peer) == "/");
}

}  // namespace warren::divergent_queue_test
