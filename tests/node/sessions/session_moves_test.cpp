#include "node/sessions/session_moves.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/node/shard_group.hpp"

namespace warren::session_moves_test {

using namespace warren::node;

namespace {

constexpr ShardIndex kQueueShard = 1;
constexpr ShardIndex kClientShard = 2;

// Three shards with the queue "q", and a client on another shard.
struct MovingNode : node::testing::ShardGroup {
  MovingNode() : ShardGroup(3, 1 << 30, true) { send(declarer, "queue.declare queue='q'"); }

  // Runs `meanwhile` between the client's departure and its arrival.
  template <class Action>
  void consume_during(const Action& meanwhile) {
    holds_moves = true;
    send(client, "basic.consume queue='q'");
    meanwhile();
    holds_moves = false;
    advance(0);
  }
  broker::session::ConnectionCounts::Total counted(ShardIndex index) {
    return shard(index).sessions().connections().local_user("guest");
  }

  const SessionId declarer = connect(kQueueShard);
  const SessionId client = connect(kClientShard);
};

}  // namespace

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

TEST_CASE("a session moves at most once") {
  MovingNode node;
  node.send(node.connect(0), "queue.declare queue='other'");
  node.publish(node.client, "q", "first");
  node.publish(node.client, "other", "second");
  CHECK(node.shard_of(node.client) == kQueueShard);
  CHECK(node.ready_messages(0) == 1);
}

TEST_CASE("a publisher moves only if all queues of its route are on one shard") {
  MovingNode node;
  node.send(node.declarer, "queue.bind queue='q' exchange='amq.fanout'");
  node.publish(node.client, "", "to one queue", "amq.fanout");
  CHECK(node.shard_of(node.client) == kQueueShard);
  const SessionId binder = node.connect(0);
  node.send(binder, "queue.declare queue='other'");
  node.send(binder, "queue.bind queue='other' exchange='amq.fanout'");
  const SessionId publisher = node.connect(kClientShard);
  node.publish(publisher, "", "to both", "amq.fanout");
  CHECK(node.shard_of(publisher) == kClientShard);
}

TEST_CASE("a session with an exclusive queue stays") {
  MovingNode node;
  node.send(node.client, "queue.declare queue='own' exclusive=1");
  node.publish(node.client, "q", "hello");
  CHECK(node.shard_of(node.client) == kClientShard);
}

TEST_CASE("a session stays while one of its channels waits for a reply") {
  MovingNode node;
  node.send(node.client, "channel.open", 2);
  node.hold_batches();
  node.send(node.client, "queue.purge queue='q'", 2);
  node.publish(node.client, "q", "hello");
  node.release();
  CHECK(node.take_output(node.client) == "channel.open-ok queue.purge-ok");
  CHECK(node.ready_messages(kQueueShard) == 1);
}

TEST_CASE("a session that counts towards a limit stays, and is counted once") {
  MovingNode node;
  broker::SetUserLimits limits{"guest", {}};
  limits.limits.channels = 3;
  node.step(0, AdminProposal{1, "admin", limits});
  node.hold_batches();
  node.publish(node.client, "q", "hello");
  node.send(node.client, "channel.open", 2);
  CHECK(node.take_output(node.client) == "channel.open-ok");
}

TEST_CASE("a session over TLS stays") {
  MovingNode node;
  const SessionId encrypted =
      node.connect(0, {"tls", true, "127.0.0.1", std::make_shared<broker::session::ClientTls>()});
  node.publish(encrypted, "q", "hello");
  CHECK(node.shard_of(encrypted) == 0);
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
