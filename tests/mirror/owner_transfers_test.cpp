#include "mirror/owner_transfers.hpp"

#include <doctest/doctest.h>

#include <variant>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::owner_transfers_test {

using namespace warren::mirror;
using shard::testing::kPeerNode;

namespace {

struct OwnerTransfersFixture : shard::testing::MirroredHostFixture {
  OwnerTransfersFixture() : queue(host_queue("q")) { run_catch_up(queue); }
  const broker::QueueDefinition& definition() const { return *catalog.queue(queue); }
  void step() { transfers.step(definition().ref, host.replicator(queue), now, effects.of_transfers()); }
  bool hold() {
    broker::AddressedCommand command{definition().ref, broker::Inspect{}};
    return transfers.hold(queue, {&command, 1});
  }

  QueueId queue;
  OwnerTransfers transfers{catalog};
};

}  // namespace

TEST_CASE("only a running node with an in-sync mirror can become the owner") {
  OwnerTransfersFixture f;
  f.apply(broker::SetInSync{f.queue, f.definition().ref.epoch, f.definition().mirrors_version, kPeerNode, true});
  CHECK(f.transfers.is_possible(f.definition(), kPeerNode));
  CHECK_FALSE(f.transfers.is_possible(f.definition(), NodeId(3)));
  f.apply(broker::SetDraining{kPeerNode, true});
  CHECK_FALSE(f.transfers.is_possible(f.definition(), kPeerNode));
}

TEST_CASE("commands are held only for a queue in transfer, and come back first when the transfer ends") {
  OwnerTransfersFixture f;
  CHECK_FALSE(f.hold());
  f.transfers.start(f.queue, kPeerNode, 0, f.now);
  CHECK(f.transfers.target(f.queue) == kPeerNode);
  CHECK(f.hold());
  f.requeued_commands.push_back({f.definition().ref, broker::Purge{}});
  f.transfers.end(f.queue, f.effects.of_transfers());
  REQUIRE(f.requeued_commands.size() == 2);
  CHECK(std::holds_alternative<broker::Inspect>(f.requeued_commands.front().command));
  CHECK(f.transfers.empty());
  CHECK_FALSE(f.transfers.target(f.queue));
}

TEST_CASE("until a transfer begins the queue works as usual") {
  OwnerTransfersFixture f;
  const Instant begin = f.now.instant_ms + 1500;
  f.transfers.start(f.queue, kPeerNode, begin, f.now);
  CHECK(f.transfers.deadline(f.queue) == begin);
  f.step();
  CHECK_FALSE(f.hold());
  f.now.instant_ms = begin;
  f.step();
  CHECK(f.hold());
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

}  // namespace warren::owner_transfers_test
