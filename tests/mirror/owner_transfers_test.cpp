#include "mirror/owner_transfers.hpp"

#include <doctest/doctest.h>

#include <variant>
#include <vector>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::owner_transfers_test {

using namespace warren::mirror;

namespace {

constexpr NodeId kPeerNode{2};

// The catalog has a queue of this node with an in-sync mirror, which does not respond.
struct OwnerTransfersFixture : broker::session::testing::SessionFixture {
  OwnerTransfersFixture() {
    REQUIRE(add_node("n2") == kPeerNode);
    add_mirror_policy(".*");
    queue = declare_queue("q").id;
    REQUIRE(contains(definition().in_sync, kPeerNode));
  }
  const broker::QueueDefinition& definition() const { return *catalog.queue(queue); }
  void step() {
    ReplicationId last_replication_id = 0;
    Replicator replicator(definition().ref, last_replication_id);
    replicator.set_mirrors(definition(), true);
    transfers.step(definition().ref, &replicator, now, proposals);
  }

  QueueId queue;
  OwnerTransfers transfers{catalog};
};

}  // namespace

TEST_CASE("only a running node with an in-sync mirror can become the owner") {
  OwnerTransfersFixture f;
  CHECK(f.transfers.is_possible(f.definition(), kPeerNode));
  CHECK_FALSE(f.transfers.is_possible(f.definition(), NodeId(3)));
  f.apply(broker::SetDraining{kPeerNode, true});
  CHECK_FALSE(f.transfers.is_possible(f.definition(), kPeerNode));
}

TEST_CASE("a transfer has a target until it ends") {
  OwnerTransfersFixture f;
  CHECK_FALSE(f.transfers.has_begun(f.queue));
  f.transfers.start(f.queue, kPeerNode, 0, f.now);
  CHECK(f.transfers.target(f.queue) == kPeerNode);
  CHECK(f.transfers.has_begun(f.queue));
  f.transfers.end(f.queue);
  CHECK(f.transfers.empty());
  CHECK_FALSE(f.transfers.target(f.queue));
}

TEST_CASE("until a transfer begins the queue works as usual") {
  OwnerTransfersFixture f;
  const Instant begin = f.now.instant_ms + 1500;
  f.transfers.start(f.queue, kPeerNode, begin, f.now);
  CHECK(f.transfers.deadline(f.queue) == begin);
  f.step();
  CHECK_FALSE(f.transfers.has_begun(f.queue));
  f.now.instant_ms = begin;
  f.step();
  CHECK(f.transfers.has_begun(f.queue));
  CHECK(f.transfers.deadline(f.queue) > begin);
}

TEST_CASE("a transfer that takes too long ends") {
  OwnerTransfersFixture f;
  f.transfers.start(f.queue, kPeerNode, 0, f.now);
  f.now.instant_ms = f.transfers.deadline(f.queue);
  f.step();
  CHECK(f.transfers.empty());
  CHECK(f.transfers.deadline(f.queue) == kNever);
}

TEST_CASE("a classic queue moves to an in-sync mirror, also without a majority of its mirrors") {
  OwnerTransfersFixture f;
  const std::vector<NodeId> others{f.add_node("n3"), f.add_node("n4")};
  REQUIRE(f.definition().mirrored_by(others.front()));
  CHECK_FALSE(f.transfers.is_possible(f.definition(), others.front()));
  f.catalog.set_peers(broker::testing::unresponsive(others));
  CHECK(f.transfers.is_possible(f.definition(), kPeerNode));
}

TEST_CASE("a transfer is proposed once, and ends as soon as it has become impossible") {
  OwnerTransfersFixture f;
  const QueueRef ref = f.definition().ref;
  const broker::testing::QueueFixture empty;
  ReplicationId id = 0;
  const std::size_t catch_up_bytes = 1 << 20;
  CatchUpBudget catch_up_budget(catch_up_bytes);
  Replicator replicator(ref, id);
  replicator.set_mirrors(f.definition(), true);
  std::vector<OutboundReplication> outbound;
  std::vector<broker::AddressedEvent> events;
  std::vector<broker::ChunkRequest> loads;
  const ReplicatorEffects effects{outbound, f.proposals, events, loads, catch_up_budget};
  replicator.end_batch(empty.queue.messages(), 0, 0, f.now, effects);
  MirrorPositions none{id};
  REQUIRE(replicator.on(kPeerNode, none, empty.queue.messages()));
  replicator.end_batch(empty.queue.messages(), 0, 0, f.now, effects);
  REQUIRE(replicator.on(kPeerNode, ReplicationAck{id, 1, 1}));
  f.transfers.start(f.queue, kPeerNode, 0, f.now);
  for (int time = 0; time < 2; ++time) f.transfers.step(ref, &replicator, f.now, f.proposals);
  CHECK(f.proposals.size() == 1);
  SUBCASE("a slow controller is awaited for ten seconds") {
    for (int period = 1; period < 5; ++period) {
      f.now.instant_ms += 2000;
      f.transfers.step(ref, &replicator, f.now, f.proposals);
      CHECK(f.transfers.has_begun(f.queue));
    }
    f.now.instant_ms += 2000;
  }
  SUBCASE("a controller that may lack its majority is not") {
    f.catalog.set_peers(broker::testing::unresponsive({kPeerNode}));
    f.now.instant_ms += 2000;
  }
  SUBCASE("the node drains") { f.apply(broker::SetDraining{kPeerNode, true}); }
  SUBCASE("the queue is deleted") { f.apply(broker::DeleteVhost{"/"}); }
  f.transfers.step(ref, &replicator, f.now, f.proposals);
  CHECK(f.transfers.empty());
}

}  // namespace warren::owner_transfers_test
