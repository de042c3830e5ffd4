#include "manage/core/arguments.hpp"

#include <doctest/doctest.h>

#include "manage/core/operation_table.hpp"

namespace warren::manage {
namespace {

// Both values are JSON text. Empty: the value is rejected.
std::string converted(ValueType type, std::string_view value) {
  const auto typed = typed_value({"x", type}, *read_json(value));
  return typed ? to_json(*typed) : "";
}

}  // namespace

TEST_CASE("a value gets the declared type if it has only one meaning in that type") {
  CHECK(converted(ValueType::text, "1234") == R"("1234")");
  CHECK(converted(ValueType::boolean, R"("false")") == "false");
  CHECK(converted(ValueType::integer, R"("-7")") == "-7");
  CHECK(converted(ValueType::list, R"("a, b,, ")") == R"(["a","b"])");
  CHECK(converted(ValueType::list, R"(["a b",1])") == R"(["a b","1"])");
  CHECK(converted(ValueType::object, "[]") == "{}");
  CHECK(converted(ValueType::json, R"("123")") == R"("123")");
}

TEST_CASE("other values are rejected") {
  CHECK(converted(ValueType::text, "{}").empty());
  CHECK(converted(ValueType::boolean, "1").empty());
  for (const char* value : {"1.5", R"("")", R"("7x")", R"("99999999999999999999")", "true"})
    CHECK(converted(ValueType::integer, value).empty());
  CHECK(converted(ValueType::list, "[[]]").empty());
  CHECK(converted(ValueType::object, "[1]").empty());
}

TEST_CASE("the words of a command line are read as JSON where the row says so") {
  const Operation& set_policy = *find_operation("set_policy");
  CHECK(to_json(*typed_words(set_policy, {{"name", "1"}, {"definition", R"({"a":1})"}, {"priority", "x"}})) ==
        R"({"name":"1","definition":{"a":1},"priority":"x"})");
  CHECK(typed_words(set_policy, {{"definition", "{"}}).error().kind == "bad_json");
}

}  // namespace warren::manage
