#include "shard/routing/shard_sender.hpp"

#include <doctest/doctest.h>

#include "base/limits.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::shard_sender_test {

using namespace warren::shard;
using broker::testing::message;

namespace {

constexpr NodeId kLocalNode{1};
constexpr QueueRef kQueue{QueueId(1), Epoch(1)};

broker::AddressedCommand publish(std::size_t body_bytes) {
  return {kQueue, broker::Enqueue{message("key", body_bytes), {}, {}, 0}};
}

std::vector<SendToShard> take_batches(ShardSender& sender) {
  ShardEffects effects;
  sender.flush(Revision(9), 1, effects);
  return std::move(effects.shard_batches);
}

}  // namespace

TEST_CASE("no batch is sent if there is nothing to send") {
  ShardSender sender(kLocalNode, 0, 3);
  CHECK(take_batches(sender).empty());
}

TEST_CASE("messages are grouped by shard, with their sender and its catalog revision") {
  ShardSender sender(kLocalNode, 1, 3);
  sender.send({kLocalNode, 2}, publish(10));
  sender.send({kLocalNode, 2}, broker::AddressedEvent{});
  sender.send({kLocalNode, 0}, broker::SessionMessage{});
  const auto posts = take_batches(sender);
  REQUIRE(posts.size() == 2);
  CHECK(posts[0].to == 0);
  CHECK(posts[0].batch.session_messages.size() == 1);
  CHECK(posts[1].to == 2);
  CHECK(posts[1].batch.queue_commands.size() == 1);
  CHECK(posts[1].batch.session_events.size() == 1);
  CHECK(posts[1].batch.from == 1);
  CHECK(posts[1].batch.catalog_revision == Revision(9));
  CHECK(take_batches(sender).empty());
}

TEST_CASE("a queue is on its declarer's shard, modulo the number of shards") {
  const ShardSender sender(kLocalNode, 0, 3);
  broker::QueueDefinition queue;
  queue.declared_on = 2;
  CHECK(sender.shard_of(queue) == 2);
  queue.declared_on = 4;
  CHECK(sender.shard_of(queue) == 1);
}

TEST_CASE("catalog commands go to all other shards") {
  ShardSender sender(kLocalNode, 0, 3);
  sender.broadcast(broker::AddVhost{"v"});
  const auto posts = take_batches(sender);
  REQUIRE(posts.size() == 2);
  CHECK(posts[0].to == 1);
  CHECK(posts[1].to == 2);
  CHECK(posts[1].batch.catalog_commands.size() == 1);
}

TEST_CASE("publishers wait while a shard's window is full, until it has processed enough") {
  ShardSender sender(kLocalNode, 0, 2);
  const std::size_t half = limits::kPublishWindowBytes / 2;
  sender.send({kLocalNode, 1}, publish(half));
  CHECK_FALSE(sender.full());
  sender.send({kLocalNode, 1}, publish(half));
  CHECK(sender.full());
  const auto posts = take_batches(sender);
  CHECK(posts[0].batch.publish_bytes == 2 * (limits::kPublishWindowBytes / 2 + limits::kDeliveryOverheadBytes));
  CHECK(sender.full());
  sender.on_credit({kLocalNode, 1}, posts[0].batch.publish_bytes / 2);
  CHECK_FALSE(sender.full());
}

TEST_CASE("credit is returned even when there is nothing else to send") {
  ShardSender sender(kLocalNode, 0, 2);
  sender.add_owed_credit({kLocalNode, 1}, 100);
  CHECK(take_batches(sender).empty());
  sender.return_credit();
  const auto posts = take_batches(sender);
  REQUIRE(posts.size() == 1);
  CHECK(posts[0].batch.credit_bytes == 100);
}

TEST_CASE("messages for another node are a batch of their own, and their publishes count in the node's window") {
  ShardSender sender(kLocalNode, 0, 1);
  const ShardAddress there{NodeId(2), 5};
  sender.send(there, publish(limits::kPublishWindowBytes + 1));
  CHECK(sender.full());
  ShardEffects effects;
  sender.flush(Revision(3), 1, effects);
  REQUIRE(effects.peer_batches.size() == 1);
  CHECK(effects.peer_batches[0].node == NodeId(2));
  CHECK(effects.peer_batches[0].to == 5);
  CHECK(effects.shard_batches.empty());
  sender.on_credit({NodeId(2), 0}, effects.peer_batches[0].batch.publish_bytes);
  CHECK_FALSE(sender.full());
}

TEST_CASE("everything on its way to a lost node is dropped, and publishers continue") {
  ShardSender sender(kLocalNode, 0, 1);
  sender.send({NodeId(2), 0}, publish(limits::kPublishWindowBytes + 1));
  sender.reset(NodeId(2));
  CHECK_FALSE(sender.full());
  ShardEffects effects;
  sender.flush(Revision(3), 1, effects);
  CHECK(effects.peer_batches.empty());
  // Credit from before the loss is ignored.
  sender.on_credit({NodeId(2), 0}, 1000);
  CHECK_FALSE(sender.full());
}

TEST_CASE("all other shards get the last alarms of other nodes") {
  ShardSender sender(kLocalNode, 0, 3);
  sender.announce_alarms(1);
  sender.announce_alarms(0);
  ShardEffects effects;
  sender.flush(Revision(1), 1, effects);
  REQUIRE(effects.shard_batches.size() == 2);
  for (const SendToShard& post : effects.shard_batches) CHECK(post.batch.peer_alarms == 0);
}

}  // namespace warren::shard_sender_test
