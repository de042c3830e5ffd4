#include "shard/pending_messages.hpp"

#include <doctest/doctest.h>

namespace warren::shard::pending_messages_test {

TEST_CASE("a batch of another shard waits for the sender's catalog, but not for one that has been replaced") {
  const broker::Catalog catalog;
  HeldBatches held;
  int accepted = 0;
  const auto accept = [&](ShardAddress, ShardBatch&) { ++accepted; };
  const auto receive = [&](std::uint64_t catalog_number, Revision revision) {
    ShardBatch batch;
    batch.catalog_number = catalog_number;
    batch.catalog_revision = revision;
    held.receive({NodeId(1), 1}, batch, catalog, accept);
  };
  receive(1, Revision(50));
  receive(3, Revision());
  CHECK(accepted == 0);
  held.set_catalog_number(2);
  held.release(catalog, accept);
  CHECK(accepted == 1);
  held.set_catalog_number(3);
  held.release(catalog, accept);
  CHECK(accepted == 2);
}

TEST_CASE("a batch of a node that is down waits until the node is up, so that its replies are not dropped") {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddNode{"n1", broker::NodeKind::disc, "h", 1}).ok());
  HeldBatches held;
  int accepted = 0;
  const auto accept = [&](ShardAddress, ShardBatch&) { ++accepted; };
  ShardBatch batch;
  held.receive({NodeId(1), 0}, batch, catalog, accept);
  CHECK(accepted == 0);
  REQUIRE(catalog.apply(broker::NodeUp{NodeId(1), 5, "h", 1}).ok());
  held.release(catalog, accept);
  CHECK(accepted == 1);
}

TEST_CASE("a step delivers no more messages than fit into a batch of the WAL, but a whole fanout") {
  constexpr std::size_t kBodyBytes = 4 << 20;
  const broker::MessageRef messages[] = {broker::make_message("", "", "", std::string(kBodyBytes, 'a'), {}),
                                         broker::make_message("", "", "", std::string(kBodyBytes, 'b'), {})};
  const auto delivered_in_one_step = [&](std::size_t bodies) {
    std::vector<broker::AddressedCommand> commands;
    for (std::size_t i = 0; i < 600; ++i) {
      broker::Enqueue publish;
      publish.message = messages[i % bodies];
      commands.push_back({QueueRef{QueueId(1), Epoch(1)}, std::move(publish)});
    }
    CommandDelivery delivery;
    delivery.begin_step(WorkBudget::kStepUnits);
    delivery.run(commands, [](auto) {});
    return 600 - commands.size();
  };
  CHECK(delivered_in_one_step(2) == CommandDelivery::kStepBytes / kBodyBytes);
  CHECK(delivered_in_one_step(1) == 600);
}

}  // namespace warren::shard::pending_messages_test
