// Definitions on disk, as clients see them after a restart.
#include <doctest/doctest.h>

#include "tests/shard/disk_node.hpp"

namespace warren::controller_host_test {

using namespace warren::shard;
using namespace warren::shard::testing;

TEST_CASE("durable definitions are there after a restart, transient ones are not") {
  DiskNode node(2);
  const SessionId client = node.connect(1);
  node.send(client, "exchange.declare exchange='x' type='fanout' durable=1");
  node.send(client, "queue.declare queue='q' durable=1");
  node.send(client, "queue.declare queue='t'");
  node.send(client, "queue.declare queue='gone' durable=1");
  node.send(client, "queue.bind queue='q' exchange='x'");
  node.send(client, "queue.delete queue='gone'");
  node.take_output(client);
  node.restart(2);
  CHECK(node.queue_count() == 1);
  CHECK(node.shard(1).queue_count() == 1);
  for (ShardIndex shard = 0; shard < 2; ++shard) CHECK(node.shard(shard).catalog().binding_count() == 1);
  const SessionId again = node.connect(0);
  node.send(again, "exchange.declare exchange='x' type='fanout' durable=1 passive=1");
  node.send(again, "queue.declare queue='gone' passive=1");
  CHECK(node.take_output(again) == "exchange.declare-ok channel.close");
}

TEST_CASE("a definition that never became durable is gone after a power loss") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.hold_syncs(true);
  node.send(client, "queue.declare queue='q' durable=1");
  node.restart(1);
  node.hold_syncs(false);
  CHECK(node.queue_count() == 0);
}

}  // namespace warren::controller_host_test
