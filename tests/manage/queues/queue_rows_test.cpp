#include "manage/queues/queue_rows.hpp"

#include <doctest/doctest.h>

#include "manage/core/operation_table.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/queues/queue_columns.hpp"
#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {

TEST_CASE("every offered column of queues has a value") {
  CHECK(names_of(queue_columns()) == command_columns(*find_operation("list_queues")));
  for (const QueueColumn& column : queue_columns()) CHECK(find_column(queue_columns(), column.spec.name) == &column);
}

TEST_CASE("a column from the catalog has the same cell without the owner, and one with a metric is a number") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const broker::QueueStats stats{3, 2, 1, 300, 5000};
  for (const QueueColumn& column : queue_columns()) {
    CAPTURE(column.spec.name);
    const JsonValue cell = column.value({fixture.catalog, fixture.queue("q"), &stats});
    if (column.source == CellSource::catalog)
      CHECK(to_json(cell) == to_json(column.value({fixture.catalog, fixture.queue("q"), nullptr})));
    // The other cells need the queue itself, which this listing lacks.
    const bool needs_only_stats =
        column.source != CellSource::breakdown && column.metric.labels == MetricLabels::object;
    if (!column.metric.name.empty() && needs_only_stats) CHECK(cell.is_number());
  }
}

TEST_CASE("a queue row has the definition and the counts") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "orders", true, {{{"x-max-length", amqp::Value(std::int32_t{10})}}});
  const broker::QueueStats stats{3, 2, 1, 300, 5000};
  const Row row = queue_row(query_for(QueryKind::queues, {"name", "durable", "arguments", "messages", "messages_ready",
                                                          "messages_unacknowledged", "consumers", "memory", "state",
                                                          "leader", "exclusive", "owner_pid", "policy"}),
                            {fixture.catalog, fixture.queue("orders"), &stats});
  CHECK(cells_text(row) ==
        R"({"name":"orders","durable":true,"arguments":{"x-max-length":10},"messages":5,"messages_ready":3,)"
        R"("messages_unacknowledged":2,"consumers":1,"memory":5000,"state":"running","leader":"",)"
        R"("exclusive":false,"owner_pid":null,"policy":null})");
  CHECK(row.sort_key == "/ orders");
}

TEST_CASE("a queue whose node is down has no counts") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(2), "away");
  const Row row =
      queue_row(query_for(QueryKind::queues, {"name", "messages", "consumers", "state", "online", "members"}),
                {fixture.catalog, fixture.queue("away"), nullptr});
  CHECK(cells_text(row) ==
        R"({"name":"away","messages":null,"consumers":null,"state":"down","online":"","members":""})");
}

TEST_CASE("the owner of an exclusive queue has the same pid as its connection") {
  AdminFixture fixture;
  broker::QueueDefinition queue;
  queue.vhost = fixture.catalog.find_vhost("/")->id;
  queue.name = "mine";
  queue.exclusive_owner = {SessionId(5), NodeId(1), 3};
  queue.owner = NodeId(1);
  fixture.apply(broker::DeclareQueue{queue});
  const Row row =
      queue_row(query_for(QueryKind::queues, {"owner_pid"}), {fixture.catalog, fixture.queue("mine"), nullptr});
  CHECK(cells_text(row) == R"({"owner_pid":"<a@h.0.5.0>"})");
}

TEST_CASE("mirrors are listed by age, and in-sync ones with the newest first") {
  AdminFixture fixture;
  for (const char* name : {"c@h", "d@h"})
    fixture.apply(broker::AddNode{name, broker::NodeKind::disc, "h", 1, 0, kFeatureLevel});
  const QueueRef queue = fixture.declare_on(NodeId(1), "q");
  const auto cells = [&] {
    return cells_text(queue_row(query_for(QueryKind::queues, {"slave_pids", "synchronised_slave_pids"}),
                                {fixture.catalog, fixture.queue("q"), nullptr}));
  };
  CHECK(cells() == R"({"slave_pids":"","synchronised_slave_pids":""})");
  broker::PolicyDefinition policy;
  policy.name = "ha";
  policy.pattern = ".*";
  policy.definition.set("ha-mode", "all");
  fixture.apply(broker::SetPolicy{"/", policy});
  CHECK(cells() == R"({"slave_pids":[],"synchronised_slave_pids":[]})");
  for (const std::uint32_t node : {3u, 4u}) {
    fixture.apply(broker::NodeUp{NodeId(node), 7, "h", 1, {}, kFeatureLevel});
    fixture.apply(
        broker::SetInSync{queue.id, queue.epoch, fixture.catalog.queue(queue.id)->mirrors_version, NodeId(node), true});
  }
  CHECK(cells() == R"({"slave_pids":["<c@h.1.0.0>","<d@h.1.0.0>"],)"
                   R"("synchronised_slave_pids":["<d@h.1.0.0>","<c@h.1.0.0>"]})");
}

TEST_CASE("a queue with mirrors in catch-up shows their progress") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const broker::QueueStats stats{3, 2, 1, 300, 5000};
  CHECK(cells_text(queue_row(query_for(QueryKind::queues, {"state"}),
                             {fixture.catalog, fixture.queue("q"), &stats, 42})) == R"({"state":"{syncing, 42}"})");
}

TEST_CASE("a query is for one vhost or for all") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const QueueListing facts{fixture.catalog, fixture.queue("q"), nullptr};
  CHECK(matches_query(query_for(QueryKind::queues, {}), facts));
  CHECK(matches_query(query_for(QueryKind::queues, {}, ""), facts));
  CHECK_FALSE(matches_query(query_for(QueryKind::queues, {}, "other"), facts));
}

}  // namespace warren::manage::testing
