#include "shard/sessions/session_moves.hpp"

#include <doctest/doctest.h>

#include <vector>

#include "tests/shard/sessions/moving_node.hpp"

namespace warren::session_moves_test {

using namespace warren::shard;
using shard::testing::kClientShard;
using shard::testing::kQueueShard;
using shard::testing::MovingNode;

TEST_CASE("a session moves to the shard of the first queue that it publishes to, consumes from or gets from") {
  MovingNode node;
  node.send(node.client, "confirm.select");
  node.publish(node.client, "q", "first");
  node.publish(node.client, "q", "second");
  CHECK(node.take_output(node.client) == "confirm.select-ok basic.ack basic.ack");
  const SessionId other = node.connect(0);
  SUBCASE("consume") {
    node.send(other, "basic.consume queue='q'");
    CHECK(node.take_output(other) == "basic.consume-ok basic.deliver 'first' basic.deliver 'second'");
  }
  SUBCASE("get from the last declared queue") {
    node.send(other, "queue.declare queue='q' passive=1");
    node.send(other, "basic.get");
    CHECK(node.take_output(other) == "queue.declare-ok basic.get-ok 'first'");
  }
  CHECK(node.shard(kQueueShard).sessions().size() == 3);
  CHECK(node.counted(kQueueShard).connections == 3);
  CHECK(node.counted(kQueueShard).channels == 3);
  CHECK(node.counted(kClientShard).connections + node.counted(kClientShard).channels == 0);
}

TEST_CASE("the consumers of one queue stay spread over the shards") {
  MovingNode node;
  std::vector<SessionId> consumers;
  for (int i = 0; i < 60; ++i) consumers.push_back(node.connect(static_cast<ShardIndex>(i % 3)));
  for (const SessionId consumer : consumers) {
    node.send(consumer, "basic.consume queue='q'");
    CHECK(node.take_output(consumer) == "basic.consume-ok");
  }
  CHECK(node.shard(kQueueShard).sessions().size() <= 26);
}

TEST_CASE("a shard with an older catalog sends a session back") {
  MovingNode node;
  const SessionId early = node.connect(0);
  node.hold_batches();
  node.send(node.connect(0), "exchange.declare exchange='new' type='fanout'");
  REQUIRE(node.shard(0).catalog().revision() > node.shard(kQueueShard).catalog().revision());
  node.send(early, "basic.consume queue='q'");
  CHECK(node.shard_of(early) == 0);
  node.release();
  CHECK(node.take_output(early) == "basic.consume-ok");
}

TEST_CASE("a session is closed if the reason arises while it moves") {
  MovingNode node;
  SUBCASE("its user is deleted") {
    node.consume_during([&] { node.step(0, AdminProposal{1, "admin", broker::DeleteUser{"guest"}}); });
  }
  SUBCASE("its vhost is deleted") {
    node.consume_during([&] { node.step(0, AdminProposal{1, "admin", broker::DeleteVhost{"/"}}); });
  }
  SUBCASE("the node stops") {
    node.consume_during([&] { node.step(kQueueShard, Shutdown{}); });
  }
  CHECK(node.take_output(node.client) == "connection.close");
}

}  // namespace warren::session_moves_test
