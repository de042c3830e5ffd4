#include <doctest/doctest.h>

#include "tests/shard/lone_shard.hpp"

namespace warren::shard_queries_test {

using namespace warren::shard;
using namespace warren::shard::testing;

TEST_CASE("a shard lists its own queues and clients, not those of other shards") {
  SingleShard lone;
  lone.connect();
  lone.connect();
  manage::ShardQuery query;
  query.kind = manage::QueryKind::queues;
  query.columns = {"name"};
  const ShardEffects queues = lone.step(RunQuery{1, query});
  REQUIRE(queues.query_results.size() == 1);
  CHECK(queues.query_results.front().rows.empty());
  query.kind = manage::QueryKind::connections;
  query.columns = {"user"};
  const ShardEffects connections = lone.step(RunQuery{2, query});
  CHECK(connections.query_results.front().query_id == 2);
  CHECK(connections.query_results.front().rows.size() == 2);
}

TEST_CASE("a long listing takes several steps and has every object once") {
  SingleShard lone;
  for (int i = 0; i < 1000; ++i) lone.connect();
  manage::ShardQuery query;
  query.kind = manage::QueryKind::connections;
  query.columns = {"name", "user", "vhost", "state", "recv_oct", "send_oct"};
  ShardEffects effects = lone.step(RunQuery{2, query});
  CHECK(effects.query_results.empty());
  std::size_t steps = 1;
  for (; effects.query_results.empty() && steps < 1000; ++steps) {
    CHECK(effects.wake_at_ms <= lone.now.instant_ms);
    effects = lone.step(Tick{});
  }
  CHECK(steps > 3);
  REQUIRE(effects.query_results.size() == 1);
  CHECK(effects.query_results.front().rows.size() == 1000);
}

TEST_CASE("a transfer request for queues of other shards gets an empty response at once") {
  SingleShard lone;
  manage::ShardQuery query;
  query.kind = manage::QueryKind::transfers;
  query.transfers = {{lone.shard->catalog().find_queue(VhostId(1), "far")->ref.id, NodeId(1)}};
  const ShardEffects effects = lone.step(RunQuery{4, query});
  REQUIRE(effects.query_results.size() == 1);
  CHECK(effects.query_results.front().query_id == 4);
  CHECK(effects.query_results.front().rows.empty());
}

TEST_CASE("a queue is compared by its own shard; other shards send no rows") {
  SingleShard lone;
  const broker::Catalog& catalog = lone.shard->catalog();
  manage::ShardQuery query;
  query.kind = manage::QueryKind::verification;
  query.queue = catalog.find_queue(VhostId(1), "far")->ref.id;
  query.timeout_ms = 1000;
  const ShardEffects far = lone.step(RunQuery{4, query});
  REQUIRE(far.query_results.size() == 1);
  CHECK(far.query_results.front().query_id == 4);
  CHECK(far.query_results.front().rows.empty());
  broker::QueueDefinition queue;
  queue.vhost = VhostId(1);
  queue.name = "near";
  queue.owner = catalog.find_node("n1")->id;
  lone.step(AdminProposal{1, "guest", broker::DeclareQueue{queue}});
  query.queue = catalog.find_queue(VhostId(1), "near")->ref.id;
  const ShardEffects near = lone.step(RunQuery{5, query});
  REQUIRE(near.query_results.size() == 1);
  CHECK(near.query_results.front().query_id == 5);
  CHECK(near.query_results.front().rows.size() == 1);
}

TEST_CASE("a shard reports the named queues that it has, by their ids") {
  SingleShard lone;
  const broker::Catalog& catalog = lone.shard->catalog();
  broker::QueueDefinition queue;
  queue.vhost = VhostId(1);
  queue.name = "near";
  queue.owner = catalog.find_node("n1")->id;
  lone.step(AdminProposal{1, "guest", broker::DeclareQueue{queue}});
  manage::ShardQuery query;
  query.columns = {"name", "messages"};
  const QueueId near = catalog.find_queue(VhostId(1), "near")->ref.id;
  query.only = {catalog.find_queue(VhostId(1), "far")->ref.id, near, QueueId(999'999)};
  const ShardEffects effects = lone.step(RunQuery{4, query});
  REQUIRE(effects.query_results.size() == 1);
  REQUIRE(effects.query_results.front().rows.size() == 1);
  CHECK(effects.query_results.front().rows.front().sort_key == std::to_string(near.value));
}

}  // namespace warren::shard_queries_test
