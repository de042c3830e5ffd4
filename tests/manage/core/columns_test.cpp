#include "manage/core/columns.hpp"

#include <doctest/doctest.h>

#include "manage/http/api_rows.hpp"
#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {

TEST_CASE("columns have the requested order, and unknown ones are empty") {
  static const Column<int> kColumns[] = {{"half", [](const int& number) -> JsonValue { return number / 2; }},
                                         {"whole", [](const int& number) -> JsonValue { return number; }}};
  const std::span<const Column<int>> columns(kColumns);
  CHECK(to_json(select_columns(columns, {"whole", "bogus", "half"}, 6)) == R"({"whole":6,"bogus":null,"half":3})");
}

namespace {

constexpr Column<int> kNumberColumns[] = {
    {{"half", "parts.half"}, [](const int& number) { return number / 2; }},
    {internal_column("twice"), [](const int& number) { return number * 2; }},
    {api_only({"half", "same"}), {}},
    {api_only(nullable(boolean_column("later"))), {}},
};

}  // namespace

TEST_CASE("one table gives the cells, the columns of the command and the fields of the HTTP API") {
  const JsonMap row = select_columns(kNumberColumns, {"half", "twice", "later"}, 6);
  CHECK(to_json(row) == R"({"half":3,"twice":12,"later":null})");
  const Operation listing{.name = "list", .meaning = "", .columns = column_specs<kNumberColumns>(), .run = kRunByTool};
  CHECK(command_columns(listing) == std::vector<std::string_view>{"half"});
  CHECK(to_json(api_object(listing.columns, row)) == R"({"parts":{"half":3},"same":3,"later":null})");
}

TEST_CASE("a field has the type that its function returns, unless its row declares another one") {
  const std::vector<ColumnSpec> columns = column_specs<kNumberColumns>();
  CHECK(columns[0].type == FieldType{FieldKind::integer});
  CHECK(columns[2].type == FieldType{FieldKind::integer});
  CHECK(columns[3].type == FieldType{FieldKind::boolean, true});
}

TEST_CASE("a function that returns an optional has a nullable field") {
  const CellValue<int> words = [](const int& number) {
    return number == 0 ? std::nullopt : std::optional(TextList{"a", "b"});
  };
  CHECK(words.type() == FieldType{FieldKind::texts, true});
  CHECK(words(0).is_null());
  CHECK(to_json(words(1)) == R"(["a","b"])");
}

TEST_CASE("AMQP arguments are converted to JSON") {
  amqp::Table inner;
  inner.set("deep", amqp::Value(std::int8_t{-1}));
  amqp::Table table;
  table.set("flag", true);
  table.set("number", std::int32_t{10});
  table.set("half", 0.5f);
  table.set("decimal", amqp::Decimal{2, 314});
  table.set("text", "x");
  table.set("bytes", amqp::ByteArray{"y"});
  table.set("time", amqp::Timestamp{1000});
  table.set("nothing", amqp::Void{});
  table.set("list", amqp::Array{amqp::Value(std::uint8_t{1}), amqp::Value("a")});
  table.set("table", inner);
  CHECK(to_json(value_of(table)) ==
        R"({"flag":true,"number":10,"half":0.5,"decimal":3.14,"text":"x","bytes":"y","time":1000,"nothing":null,)"
        R"("list":[1,"a"],"table":{"deep":-1}})");
}

TEST_CASE("nodes and vhosts have their names from the catalog") {
  const AdminFixture fixture;
  CHECK(node_name(fixture.catalog, NodeId(2)) == "b@h");
  CHECK(node_name(fixture.catalog, NodeId(9)) == "(unknown)");
  CHECK(vhost_name(fixture.catalog, fixture.catalog.find_vhost("/")->id) == "/");
  CHECK(vhost_name(fixture.catalog, VhostId(99)).empty());
  CHECK(opaque_pid("a@h", 1, 2) == "<a@h.1.2.0>");
}

}  // namespace warren::manage::testing
