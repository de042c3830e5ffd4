#include "shard/queues/transfer_requests.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <variant>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::transfer_requests_test {

using namespace warren::shard;

namespace {

constexpr NodeId kPeerNode = testing::kPeerNode;

struct TransferFixture : testing::MirroredHostFixture {
  std::vector<TransferRequests::Finished> take_finished() { return transfers.take_finished(host, catalog); }
  void start(std::vector<manage::QueueTransfer> wanted) {
    transfers.start(5, wanted, host, now);
    end_batch();
  }

  TransferRequests transfers;
};

}  // namespace

TEST_CASE("a queue moves when the mirror has everything and the transfer is committed, and then the request ends") {
  TransferFixture world;
  const QueueId queue = world.host_queue("q");
  world.run_catch_up(queue);
  world.proposals.clear();
  world.start({{queue, kPeerNode}});
  CHECK(world.take_finished().empty());
  REQUIRE(world.proposals.size() == 1);
  const auto* transfer = std::get_if<broker::TransferOwner>(&world.proposals.front().command);
  REQUIRE(transfer != nullptr);
  CHECK(transfer->to == kPeerNode);
  world.apply(*transfer);
  world.reconcile(queue);
  const auto ended = world.take_finished();
  REQUIRE(ended.size() == 1);
  CHECK(ended.front().query_id == 5);
  REQUIRE(ended.front().rows.size() == 1);
  const JsonMap& cells = ended.front().rows.front().cells;
  CHECK(flag_of(cells, manage::kWasTransferred));
  CHECK(*cells.if_contains(manage::kTransferTarget) == JsonValue(2));
  CHECK(world.transfers.idle());
}

TEST_CASE("commands wait during a transfer, and are delivered again if the queue stays") {
  TransferFixture world;
  const QueueId queue = world.host_queue("q");
  world.start({{queue, kPeerNode}});
  broker::QueueCommand command = broker::Inspect{{}, 1, false};
  CHECK(shard::testing::step_one(world.host, world.catalog.queue(queue)->ref, std::move(command), world.now,
                                 world.effects));
  CHECK(world.requeued_commands.empty());
  CHECK(world.take_finished().empty());
  world.now.instant_ms += 5000;
  world.host.tick(queue, world.now, world.effects);
  world.end_batch();
  CHECK(world.requeued_commands.size() == 1);
  const auto ended = world.take_finished();
  REQUIRE(ended.size() == 1);
  CHECK_FALSE(flag_of(ended.front().rows.front().cells, manage::kWasTransferred));
}

TEST_CASE("a node without an in-sync mirror, or in maintenance, takes over no queue") {
  TransferFixture world;
  const QueueId queue = world.host_queue("q");
  world.start({{queue, NodeId(3)}});
  world.apply(broker::SetDraining{kPeerNode, true});
  world.start({{queue, kPeerNode}});
  CHECK(world.host.transfers().empty());
  CHECK(world.take_finished().size() == 2);
}

TEST_CASE("a queue that is not here is skipped, and a running transfer continues") {
  TransferFixture world;
  const QueueId queue = world.host_queue("q");
  world.start({{QueueId(99), kPeerNode}});
  const auto none = world.take_finished();
  REQUIRE(none.size() == 1);
  CHECK(none.front().rows.empty());
  CHECK(world.host.transfer(queue, kPeerNode, world.now));
  CHECK(world.host.transfer(queue, kPeerNode, world.now));
  CHECK(world.host.transfers().contains(queue));
  CHECK_FALSE(world.host.transfers().contains(QueueId(99)));
}

}  // namespace warren::transfer_requests_test
