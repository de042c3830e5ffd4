#include "broker/session/shard_choice.hpp"

#include <doctest/doctest.h>

#include <memory>

#include "tests/shard/sessions/moving_node.hpp"

namespace warren::shard_choice_test {

using namespace warren::shard;
using shard::testing::kClientShard;
using shard::testing::kQueueShard;
using shard::testing::MovingNode;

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

}  // namespace warren::shard_choice_test
