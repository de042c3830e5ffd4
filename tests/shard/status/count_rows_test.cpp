#include "shard/status/count_rows.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/shard/lone_shard.hpp"

namespace warren::count_rows_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

manage::Rows rows_of(SingleShard& lone, manage::QueryKind kind, const broker::SampleTimes& times = {}) {
  manage::ShardQuery query;
  query.kind = kind;
  query.samples = {times, times, times, times};
  ShardEffects effects = lone.step(RunQuery{1, query});
  REQUIRE(effects.query_results.size() == 1);
  return std::move(effects.query_results.front().rows);
}

void declare_near(SingleShard& lone) {
  broker::QueueDefinition queue;
  queue.vhost = VhostId(1);
  queue.name = "near";
  queue.owner = lone.shard->catalog().find_node("n1")->id;
  lone.step(AdminProposal{1, "guest", broker::DeclareQueue{queue}});
}

}  // namespace

TEST_CASE("the totals count messages, clients and queues") {
  SingleShard lone;
  declare_near(lone);
  const SessionId client = lone.connect();
  lone.publish(client, "near", "a");
  lone.publish(client, "nowhere", "b");
  const JsonMap totals = rows_of(lone, manage::QueryKind::totals).front().cells;
  const JsonMap& messages = map_of(totals, "message_stats");
  CHECK(messages.at("publish") == JsonValue(2));
  CHECK(messages.at("confirm") == JsonValue(2));
  CHECK(messages.at("routed") == JsonValue(1));
  CHECK(messages.at("drop_unroutable") == JsonValue(1));
  CHECK(totals.at("messages_ready") == JsonValue(1));
  CHECK(map_of(totals, "churn_rates").at("connection_created") == JsonValue(1));
  CHECK(totals.at("connections") == JsonValue(1));
  CHECK(totals.at("auth_attempts_succeeded") == JsonValue(1));
}

TEST_CASE("the memory of a node is that of its process, also while no message is in memory") {
  SingleShard lone;
  ResourceUsage usage;
  usage.disk_free_bytes = 5;
  usage.memory_used_bytes = 7;
  lone.step(usage);
  const JsonMap totals = rows_of(lone, manage::QueryKind::totals).front().cells;
  CHECK(map_of(totals, "usage").at("mem_used") == JsonValue(7));
}

TEST_CASE("with samples a counter is a list, and a reset makes its past values equal") {
  SingleShard lone;
  const SessionId client = lone.connect();
  lone.publish(client, "nowhere", "a");
  lone.now.wall_s += 5;
  lone.publish(client, "nowhere", "b");
  lone.now.wall_s += 5;
  const broker::SampleTimes times{static_cast<std::uint64_t>(lone.now.wall_s), 5, 3};
  const auto published = [&] {
    const manage::Rows rows = rows_of(lone, manage::QueryKind::totals, times);
    return to_json(map_of(rows.front().cells, "message_stats").at("publish"));
  };
  CHECK(published() == "[2,2,1,0]");
  rows_of(lone, manage::QueryKind::history_reset);
  CHECK(published() == "[2,2,2,2]");
}

TEST_CASE("vhosts and exchanges have counters of their own") {
  SingleShard lone;
  lone.publish(lone.connect(), "nowhere", "a");
  const manage::Rows vhosts = rows_of(lone, manage::QueryKind::vhost_counts);
  REQUIRE(vhosts.size() == 1);
  CHECK(vhosts.front().cells.at("name") == "/");
  CHECK(map_of(vhosts.front().cells, "message_stats").at("publish") == JsonValue(1));
  const manage::Rows exchanges = rows_of(lone, manage::QueryKind::exchange_counts);
  REQUIRE(exchanges.size() == 2);
  CHECK(map_of(exchanges[0].cells, "message_stats").at("publish_in") == JsonValue(0));
  CHECK(exchanges[1].cells.at("name") == "");
  CHECK(map_of(exchanges[1].cells, "message_stats").at("publish_in") == JsonValue(1));
}

}  // namespace warren::count_rows_test
