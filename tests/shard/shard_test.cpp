#include "shard/shard.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/shard/shard_group.hpp"

namespace warren::shard_test {

using namespace warren::shard;
using broker::session::testing::append_method_text;
using shard::testing::ShardGroup;

TEST_CASE("a client declares, publishes and consumes on one shard") {
  ShardGroup node(1);
  const SessionId client = node.connect(0);
  CHECK(node.shard(0).sessions().size() == 1);
  node.send(client, "queue.declare queue='q'");
  CHECK(node.take_output(client) == "queue.declare-ok");
  CHECK(node.shard(0).queue_count() == 1);
  node.publish(client, "q", "hello");
  node.send(client, "basic.consume queue='q' no-ack=1");
  CHECK(node.take_output(client) == "basic.consume-ok basic.deliver 'hello'");
}

TEST_CASE("a queue is on its declarer's shard, and clients of every shard reach it") {
  ShardGroup node(3);
  const SessionId declarer = node.connect(2);
  const SessionId publisher = node.connect(1);
  const SessionId consumer = node.connect(0);
  node.send(declarer, "queue.declare queue='q'");
  CHECK(node.take_output(declarer) == "queue.declare-ok");
  CHECK(node.shard(2).queue_count() == 1);
  CHECK(node.shard(0).queue_count() + node.shard(1).queue_count() == 0);
  node.send(publisher, "confirm.select");
  node.publish(publisher, "q", "over the fence");
  CHECK(node.take_output(publisher) == "confirm.select-ok basic.ack");
  node.send(consumer, "basic.get queue='q' no-ack=1");
  CHECK(node.take_output(consumer) == "basic.get-ok 'over the fence'");
}

TEST_CASE("every shard has the controller's catalog") {
  ShardGroup node(3);
  const SessionId client = node.connect(2);
  node.send(client, "queue.declare queue='q'");
  node.send(client, "exchange.declare exchange='x' type='fanout'");
  node.send(client, "queue.bind queue='q' exchange='x'");
  CHECK(node.take_output(client) == "queue.declare-ok exchange.declare-ok queue.bind-ok");
  for (ShardIndex shard = 0; shard < 3; ++shard) {
    CHECK(node.shard(shard).catalog().revision() == node.shard(0).catalog().revision());
    CHECK(node.shard(shard).catalog().binding_count() == 1);
  }
}

TEST_CASE("a lost client's unacked messages are requeued, and its exclusive queues are deleted") {
  ShardGroup node(2);
  const SessionId lost = node.connect(1);
  const SessionId other = node.connect(0);
  node.send(lost, "queue.declare queue='mine' exclusive=1");
  node.send(other, "queue.declare queue='q'");
  node.publish(other, "q", "a");
  node.send(lost, "basic.get queue='q'");
  CHECK(node.take_output(lost) == "queue.declare-ok basic.get-ok 'a'");
  node.step(1, ClientDisconnected{lost});
  CHECK(node.shard(1).sessions().size() == 0);
  CHECK(node.shard(1).queue_count() == 0);
  node.send(other, "basic.get queue='q'");
  CHECK(node.take_output(other) == "queue.declare-ok basic.get-ok 'a'");
}

TEST_CASE("a message that expires on an idle shard reaches its dead-letter queue at once") {
  ShardGroup node(1);
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='grave'");
  node.send(client,
            "queue.declare queue='q' arguments={x-message-ttl=100, x-dead-letter-exchange='', "
            "x-dead-letter-routing-key='grave'}");
  node.send(client, "basic.consume queue='grave' no-ack=1");
  node.publish(client, "q", "old");
  CHECK(node.take_output(client) == "queue.declare-ok queue.declare-ok basic.consume-ok");
  node.advance(99);
  CHECK(node.take_output(client) == "");
  node.advance(1);
  CHECK(node.take_output(client) == "basic.deliver 'old'");
}

TEST_CASE("a declaration gets its reply when every shard of the node has applied it") {
  ShardGroup node(2);
  const SessionId client = node.connect(0);
  node.hold_batches();
  node.send(client, "queue.declare queue='q'");
  CHECK(node.take_output(client) == "");
  node.release();
  CHECK(node.take_output(client) == "queue.declare-ok");
}

TEST_CASE("publishers are blocked while memory is short, and read again afterwards") {
  ShardGroup node(1, 1000);
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q'");
  node.step(0, ResourceUsage{1001, 1});
  node.publish(client, "q", "a");
  CHECK(node.take_output(client) == "queue.declare-ok connection.blocked");
  CHECK_FALSE(node.is_reading(client));
  node.step(0, ResourceUsage{1000, 1});
  CHECK(node.take_output(client) == "connection.unblocked");
  CHECK(node.is_reading(client));
}

TEST_CASE("an alarm of another node reaches every shard") {
  ShardGroup node(2, 1000);
  const SessionId client = node.connect(1);
  node.send(client, "queue.declare queue='q'");
  CHECK(node.take_output(client) == "queue.declare-ok");
  ShardBatch batch;
  batch.peer_alarms = broker::session::kMemoryAlarm | broker::session::kDiskAlarm;
  node.step(1, BatchReceived{std::move(batch)});
  node.publish(client, "q", "a");
  CHECK(node.take_output(client) == "connection.blocked");
  ShardBatch clear;
  clear.peer_alarms = 0;
  node.step(1, BatchReceived{std::move(clear)});
  CHECK(node.take_output(client) == "connection.unblocked");
}

TEST_CASE("connections to all shards of a node count for the limit of their vhost") {
  ShardGroup node(2);
  node.step(0, AdminProposal{1, "guest", broker::SetVhostLimits{"/", {2u, {}}}});
  const SessionId first = node.connect(0);
  const SessionId second = node.connect(1);
  const SessionId third = node.connect(1);
  node.send(third, "queue.declare queue='q'");
  CHECK(node.take_output(third) == "");
  node.step(0, ClientDisconnected{first});
  const SessionId fourth = node.connect(1);
  for (const SessionId in : {second, fourth}) {
    node.send(in, "queue.declare queue='q'");
    CHECK(node.take_output(in) == "queue.declare-ok");
  }
}

TEST_CASE("a node that shuts down closes its clients and refuses new ones") {
  ShardGroup node(1);
  const SessionId client = node.connect(0);
  node.step(0, Shutdown{});
  CHECK(node.take_output(client) == "connection.close");
  CHECK_FALSE(node.is_closed(client));
  const SessionId late(999);
  node.step(0, ClientConnected{late, {"late", true, "127.0.0.1"}});
  CHECK(node.is_closed(late));
}

TEST_CASE("input for a session that is gone does nothing") {
  ShardGroup node(1);
  node.step(0, ClientBytes{SessionId(7), "bytes"});
  node.step(0, ClientBytesSent{SessionId(7), 5, {}});
  node.step(0, ClientDisconnected{SessionId(7)});
  CHECK(node.shard(0).sessions().size() == 0);
}

TEST_CASE("an expensive publish takes turns with other clients and is confirmed in the end") {
  ShardGroup node(1);
  const SessionId greedy = node.connect(0);
  const SessionId other = node.connect(0);
  node.send(greedy, "exchange.declare exchange='t' type='topic'");
  node.send(greedy, "queue.declare queue='q'");
  for (int i = 0; i < 200; ++i) {
    std::string pattern = "#";
    for (int bit = 0; bit < 50; ++bit) pattern += (i * 7919 >> (bit % 13) & 1) != 0 ? ".a.#" : ".b.#";
    node.send(greedy, "queue.bind queue='q' exchange='t' routing-key='" + pattern + "'");
  }
  node.send(greedy, "confirm.select");
  node.take_output(greedy);
  std::string key = "a.b";
  for (int i = 0; i < 60; ++i) key += ".a.b";
  ByteBuffer bytes;
  append_method_text(bytes, 1, "basic.publish exchange='t' routing-key='" + key + "'");
  amqp::append_content_header_frame(bytes, 1, 0, amqp::kNoProperties);
  append_method_text(bytes, 1, "queue.declare queue='behind'");
  node.step(0, ClientBytes{greedy, bytes.view()});
  CHECK_FALSE(node.is_reading(greedy));
  int turns = 0;
  for (std::string got; (got = node.take_output(greedy)) != "queue.declare-ok basic.ack"; ++turns) {
    REQUIRE(got.empty());
    REQUIRE(turns < 100);
    node.send(other, "queue.declare queue='other'");
    CHECK(node.take_output(other) == "queue.declare-ok");
    node.advance(0);
  }
  CHECK(turns > 1);
  CHECK(node.is_reading(greedy));
}

TEST_CASE("other clients do not wait until the many consumers of a lost connection are cancelled") {
  ShardGroup node(1);
  const SessionId greedy = node.connect(0);
  const SessionId other = node.connect(0);
  node.send(greedy, "queue.declare queue='q'");
  for (int i = 0; i < 2000; ++i) node.send(greedy, "basic.consume queue='q'");
  node.step(0, ClientDisconnected{greedy});
  node.send(other, "queue.declare queue='q' passive=1");
  CHECK(node.take_output(other) == "queue.declare-ok");
}

TEST_CASE("a large commit takes turns with other clients, and is completed when its client disconnects") {
  constexpr int kPublishes = 20'000;
  ShardGroup node(1);
  const SessionId greedy = node.connect(0);
  const SessionId other = node.connect(0);
  node.send(greedy, "queue.declare queue='q'");
  node.send(greedy, "tx.select");
  std::string published = "basic.consume-ok";
  for (int i = 0; i < kPublishes; ++i) {
    node.publish(greedy, "q", std::to_string(i));
    published += " basic.deliver '" + std::to_string(i) + "'";
  }
  node.take_output(greedy);
  node.send(greedy, "tx.commit");
  CHECK(node.take_output(greedy).empty());
  CHECK_FALSE(node.is_reading(greedy));
  node.advance(0);
  node.step(0, ClientDisconnected{greedy});
  int turns = 0;
  for (; node.ready_messages(0) != kPublishes; ++turns) {
    REQUIRE(turns < 100);
    node.advance(0);
  }
  CHECK(turns > 1);
  node.send(other, "basic.consume queue='q' no-ack=1");
  CHECK(node.take_output(other) == published);
}

TEST_CASE("consecutive gets from a partitioned queue count its partitions only from time to time") {
  ShardGroup node(1);
  const SessionId publisher = node.connect(0);
  const SessionId getter = node.connect(0);
  node.send(publisher, "queue.declare queue='q' durable=1 arguments={x-partitions=2}");
  // The slots of these keys are in different partitions.
  node.send(publisher, "queue.bind queue='q' exchange='amq.direct' routing-key='foo'");
  node.send(publisher, "queue.bind queue='q' exchange='amq.direct' routing-key='bar'");
  for (const char* body : {"foo 1", "foo 2", "foo 3"}) node.publish(publisher, "foo", body, "amq.direct");
  const auto get = [&] {
    node.send(getter, "basic.get queue='q' no-ack=1");
    return node.take_output(getter);
  };
  REQUIRE(get() == "basic.get-ok 'foo 1'");
  // It is the turn of this partition, but the last count has found it empty.
  node.publish(publisher, "bar", "bar 1", "amq.direct");
  CHECK(get() == "basic.get-ok 'foo 2'");
  SUBCASE("the counts expire") { node.advance(100); }
  SUBCASE("the channel publishes") { node.publish(getter, "foo", "foo 4", "amq.direct"); }
  SUBCASE("the counted messages are gone") { CHECK(get() == "basic.get-ok 'foo 3'"); }
  CHECK(get() == "basic.get-ok 'bar 1'");
}

}  // namespace warren::shard_test
