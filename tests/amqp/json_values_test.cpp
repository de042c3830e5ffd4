#include "amqp/json_values.hpp"

#include <doctest/doctest.h>

namespace warren::json_values_test {

TEST_CASE("JSON values become AMQP values of the widest type") {
  const JsonValue value = *read_json(
      R"({"n": 5, "d": 0.5, "huge": 18446744073709551615, "t": "x", "b": true, "null": null, "list": [1, "y"], "map": {"a": 1}})");
  const amqp::Table table = amqp_table(value.get_object());
  CHECK(table.find("n")->get<std::int64_t>() != nullptr);
  CHECK(table.find("huge")->get<double>() != nullptr);
  CHECK(table.find("null")->get<amqp::Void>() != nullptr);
  CHECK(amqp::print(*table.find("list")) == "[1, y]");
  CHECK(amqp::print(*table.find("map")) == "{a=1}");
}

}  // namespace warren::json_values_test
