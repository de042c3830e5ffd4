#include "manage/partitioned/partition_rows.hpp"

#include <doctest/doctest.h>

#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing::partition_rows_test {

// Returns the row of a queue whose two partitions have these cells.
std::string merged(const JsonMap& first, const JsonMap& second) {
  AdminFixture fixture;
  const QueueId id = fixture.declare_on(NodeId(1), "q", true, {{{"x-partitions", amqp::Value(std::int64_t{2})}}}).id;
  ShardQuery query = query_for(QueryKind::queues, {});
  for (const auto& [name, cell] : first) query.columns.emplace_back(name);
  Rows rows{{"/ q", first}, {"/ q", second}};
  for (std::size_t number = 0; number < rows.size(); ++number) {
    rows[number].cells[kPartitionedQueue] = id.value;
    rows[number].cells[kPartitionNumber] = number;
  }
  merge_partitions(query, fixture.catalog, true, rows);
  REQUIRE(rows.size() == 1);
  return cells_text(rows.front());
}

TEST_CASE("the cells of partitions are merged as the rows of their columns say") {
  CHECK(merged({{"node", "a@h"}, {"messages", 2}, {"consumers", 1}, {"head_message_timestamp", 9}},
               {{"node", "b@h"}, {"messages", 3}, {"consumers", 4}, {"head_message_timestamp", 7}}) ==
        R"({"node":"a@h","messages":5,"consumers":4,"head_message_timestamp":7})");
}

TEST_CASE("a partitioned queue is idle only if all partitions are, and degraded if some are in a minority") {
  CHECK(merged({{"idle_since", "2026-01"}, {"state", "running"}}, {{"idle_since", "2026-02"}, {"state", "running"}}) ==
        R"({"idle_since":"2026-02","state":"running"})");
  CHECK(merged({{"idle_since", "2026-01"}, {"state", "running"}}, {{"idle_since", nullptr}, {"state", "minority"}}) ==
        R"({"idle_since":null,"state":"degraded"})");
}

}  // namespace warren::manage::testing::partition_rows_test
