#include "manage/topology/exchange_rows.hpp"

#include <doctest/doctest.h>

#include "manage/core/operation_table.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

ColumnNames all_columns(std::string_view operation) {
  const std::vector<std::string_view> all = command_columns(*find_operation(operation));
  return {all.begin(), all.end()};
}

JsonList rows_of(const AdminFixture& fixture, std::string_view operation, const ColumnNames& columns) {
  return value(fixture, operation, {{"columns", JsonList(columns.begin(), columns.end())}}).as_array();
}

}  // namespace

TEST_CASE("every offered column of these listings has a value") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  for (const JsonValue& row : {rows_of(fixture, "list_exchanges", all_columns("list_exchanges"))[1],
                               rows_of(fixture, "list_bindings", all_columns("list_bindings"))[0]})
    for (const auto& [name, value] : *row.if_object()) {
      CAPTURE(name);
      CHECK(value.is_null() == (name == "policy"));
    }
}

TEST_CASE("exchanges are listed by name") {
  AdminFixture fixture;
  const JsonList rows = rows_of(fixture, "list_exchanges", {"name", "type"});
  REQUIRE(rows.size() == 8);
  CHECK(to_json(rows[0]) == R"({"name":"","type":"direct"})");
  CHECK(to_json(rows[1]) == R"({"name":"amq.direct","type":"direct"})");
}

TEST_CASE("bindings are listed, also those of every queue to the default exchange") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const VhostId vhost = fixture.catalog.find_vhost("/")->id;
  fixture.apply(broker::Bind{vhost, "amq.topic", broker::DestinationKind::queue, "q", "k", {}});
  fixture.apply(broker::Bind{vhost, "amq.topic", broker::DestinationKind::exchange, "amq.fanout", "k", {}});
  CHECK(to_json(rows_of(
            fixture, "list_bindings",
            {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key", "arguments"})) ==
        R"([{"source_name":"","source_kind":"exchange","destination_name":"q","destination_kind":"queue",)"
        R"("routing_key":"q","arguments":{}},)"
        R"({"source_name":"amq.topic","source_kind":"exchange","destination_name":"amq.fanout",)"
        R"("destination_kind":"exchange","routing_key":"k","arguments":{}},)"
        R"({"source_name":"amq.topic","source_kind":"exchange","destination_name":"q","destination_kind":"queue",)"
        R"("routing_key":"k","arguments":{}}])");
}

}  // namespace warren::manage::testing
