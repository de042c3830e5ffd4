// Definitions on their way through the controller shard to its WAL and to the other shards.
#include <doctest/doctest.h>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "tests/shard/disk_node.hpp"

namespace warren::shard_catalog_test {

using namespace warren::shard;
using namespace warren::shard::testing;

TEST_CASE("a durable definition is applied on all shards when it is durable") {
  DiskNode node(2);
  const SessionId client = node.connect(1);
  node.hold_syncs(true);
  node.send(client, "queue.declare queue='q' durable=1");
  CHECK(node.take_output(client) == "");
  CHECK(node.shard(0).catalog().find_queue(node.shard(0).catalog().find_vhost("/")->id, "q") == nullptr);
  CHECK(node.shard(1).catalog().find_queue(node.shard(1).catalog().find_vhost("/")->id, "q") == nullptr);
  CHECK(node.queue_count() == 0);
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "queue.declare-ok");
  CHECK(node.shard(1).queue_count() == 1);
}

TEST_CASE("a transient definition waits only for earlier durable ones") {
  DiskNode node(2);
  const SessionId client = node.connect(1);
  node.hold_syncs(true);
  node.send(client, "queue.declare queue='t'");
  CHECK(node.take_output(client) == "queue.declare-ok");
  node.send(client, "exchange.declare exchange='x' type='fanout' durable=1");
  const SessionId other = node.connect(0);
  node.send(other, "queue.declare queue='u'");
  CHECK(node.take_output(other) == "");
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "exchange.declare-ok");
  CHECK(node.take_output(other) == "queue.declare-ok");
}

TEST_CASE("a forced recovery gives its own epochs and queue ids, on every shard and after a restart") {
  DiskNode node(2);
  const QueueId last = node.shard(0).catalog().counters().queue;
  node.step(0, ForceRecovery{});
  const QueueId raised = node.shard(0).catalog().counters().queue;
  CHECK(raised > last);
  for (const bool again : {false, true}) {
    if (again) node.restart(2);
    for (const ShardIndex shard : {ShardIndex{0}, ShardIndex{1}}) {
      CHECK(node.shard(shard).catalog().counters().epoch_offset == broker::epoch_offset_of(NodeId(1)));
      CHECK(node.shard(shard).catalog().counters().queue == raised);
    }
  }
}

TEST_CASE("an event that a node detects before its queues run is published once they do") {
  DiskNode node;
  const SessionId client = node.connect(0);
  // With another member the controller must commit that this node is up, which takes a sync.
  node.step(0, AdminProposal{1, "guest", broker::AddNode{"n2", broker::NodeKind::disc, "h", 2}});
  node.send(client, "queue.declare queue='e' durable=1");
  node.send(client, "queue.bind queue='e' exchange='amq.rabbitmq.event' routing-key='alarm.set'");
  node.advance(1000);
  CHECK(node.take_output(client) == "queue.declare-ok queue.bind-ok");
  node.hold_syncs(true);
  node.restart(1);
  node.step(0, ResourceUsage{1000, 1, ResourceLimits{0, 0}});
  REQUIRE(node.queue_count() == 0);
  node.hold_syncs(false);
  REQUIRE(node.queue_count() == 1);
  const Shard& shard = node.shard(0);
  const broker::Catalog& catalog = shard.catalog();
  const QueueId queue = catalog.find_queue(catalog.find_vhost("/")->id, "e")->ref.id;
  CHECK(shard.queues().queue(queue).stats().ready == 1);
}

}  // namespace warren::shard_catalog_test
