#include "base/text/json.hpp"

#include <doctest/doctest.h>

#include <limits>

#include "base/limits.hpp"
#include "base/rng.hpp"

namespace warren::json_test {
namespace {

JsonValue read(std::string_view text) {
  auto value = read_json(text);
  CAPTURE(text);
  REQUIRE(value.ok());
  return *value;
}

std::string parse_error(std::string_view text) {
  auto value = read_json(text);
  CAPTURE(text);
  REQUIRE_FALSE(value.ok());
  return value.error();
}

}  // namespace

TEST_CASE("values are unchanged after writing and reading") {
  const JsonValue value = JsonMap{{"null", nullptr},
                                  {"flags", JsonList{true, false}},
                                  {"numbers", JsonList{0, -1, 1.5, 2.0, 1e300}},
                                  {"text", "quote \" backslash \\ line \n gr\xc3\xbc\xc3\x9f"},
                                  {"nested", JsonMap{{"list", JsonList{JsonList{}, JsonMap{}}}}}};
  CHECK(read(to_json(value)) == value);
}

TEST_CASE("white space is allowed between all parts") {
  CHECK(read(" { \"a\" :\t[ 1 ,\n2 ] }\r\n") == JsonValue(JsonMap{{"a", JsonList{1, 2}}}));
}

TEST_CASE("escapes are read, also surrogate pairs") {
  CHECK(read(R"("\"\\\/\b\f\n\r\tA\u00fc\u20ac\ud83d\udc07")") ==
        JsonValue("\"\\/\b\f\n\r\tA\xc3\xbc\xe2\x82\xac\xf0\x9f\x90\x87"));
}

TEST_CASE("integers stay integers if they fit into 64 bits") {
  CHECK(read("9223372036854775807") == JsonValue(std::int64_t{9223372036854775807}));
  CHECK(integer_in(read("9223372036854775807")).has_value());
  CHECK_FALSE(integer_in(read("9223372036854775808")).has_value());
  CHECK(read("18446744073709551616").if_double() != nullptr);
  CHECK(read("1e2") == JsonValue(100.0));
  CHECK(read("-0.5") == JsonValue(-0.5));
}

TEST_CASE("the last of several equal names wins") { CHECK(read(R"({"a":1,"a":2})") == JsonValue(JsonMap{{"a", 2}})); }

TEST_CASE("invalid JSON is rejected with its position") {
  CHECK(parse_error("{\"a\":}") == "invalid JSON: syntax error at byte 6");
  for (const char* bad :
       {"",          "tru",         "01",          "1.",       ".5",        "+1",         "1e",    "-",
        "nul",       "[1,]",        "[1",          "{a:1}",    "{\"a\" 1}", "{\"a\":1,}", "\"abc", "\"\\x\"",
        "\"\\u12\"", "\"\\ud800\"", "\"\\udc00\"", "\"a\nb\"", "1 2",       "1e999",      "'a'"})
    parse_error(bad);
}

TEST_CASE("nesting is limited, but has room for a result around the deepest AMQP table") {
  constexpr std::size_t kDepth = warren::limits::kTableDepthMax + 10;
  CHECK(read_json(std::string(kDepth, '[') + std::string(kDepth, ']')).ok());
  CHECK_FALSE(read_json(std::string(100'000, '[')).ok());
}

TEST_CASE("random bytes and truncated texts are rejected or read, and never crash") {
  Rng rng(7);
  const std::string text = to_json(JsonMap{{"name", "q\n"}, {"list", JsonList{1, 2.5, nullptr, true}}});
  for (int round = 0; round < 20'000; ++round) {
    std::string broken = text.substr(0, rng.below(text.size() + 1));
    for (int change = 0; change < 3 && !broken.empty(); ++change)
      broken[rng.below(broken.size())] = static_cast<char>(rng.below(256));
    (void)read_json(broken);
  }
}

TEST_CASE("each type of value is written as JSON") {
  CHECK(to_json(nullptr) == "null");
  CHECK(to_json(true) == "true");
  CHECK(to_json(false) == "false");
  CHECK(to_json(0) == "0");
  CHECK(to_json(std::numeric_limits<std::int64_t>::min()) == "-9223372036854775808");
  CHECK(to_json(0.5) == "0.5");
  CHECK(to_json(2.0) == "2.0");
  CHECK(to_json("text") == "\"text\"");
  CHECK(to_json(JsonList{1, "a", JsonList{}}) == "[1,\"a\",[]]");
  CHECK(to_json(JsonMap{{"b", 1}, {"a", JsonMap{}}}) == "{\"b\":1,\"a\":{}}");
}

TEST_CASE("numbers that JSON cannot express are null") {
  CHECK(to_json(std::numeric_limits<double>::infinity()) == "null");
  CHECK(to_json(std::numeric_limits<double>::quiet_NaN()) == "null");
}

TEST_CASE("a string is escaped where JSON or a terminal requires it") {
  CHECK(to_json("a\"b\\c/d") == "\"a\\\"b\\\\c/d\"");
  CHECK(to_json("\n\r\t\x01\x7f") == "\"\\n\\r\\t\\u0001\\u007f\"");
  CHECK(to_json(JsonValue(std::string("a\0b", 3))) == "\"a\\u0000b\"");
}

TEST_CASE("valid UTF-8 is unchanged, and other bytes become the replacement character") {
  CHECK(to_json("gr\xc3\xbc\xc3\x9f \xe2\x82\xac \xf0\x9f\x90\x87") ==
        "\"gr\xc3\xbc\xc3\x9f \xe2\x82\xac \xf0\x9f\x90\x87\"");
  for (const char* bad : {"\xff", "\xc3", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xe0\x80\x80", "\x80"}) {
    const std::string text = to_json(bad);
    CAPTURE(text);
    CHECK(text.find("\xef\xbf\xbd") != std::string::npos);
    CHECK(read_json(text).ok());
  }
}

TEST_CASE("an error names its position") { CHECK(read_json("[1,]2]").error().ends_with("at byte 4")); }

TEST_CASE("a value is long if it has many values or much text, at any depth") {
  CHECK_FALSE(is_long_json(JsonList(100, "text")));
  CHECK(is_long_json(JsonMap{{"a", JsonList(20'000)}}));
  CHECK(is_long_json(JsonMap{{"a", std::string(1 << 20, 'x')}}));
}

TEST_CASE("an object from a client has a limited number of members, however it is nested") {
  const auto object_with = [](std::size_t members) {
    std::string text = "{";
    for (std::size_t i = 0; i < members; ++i) text += (i == 0 ? "\"" : ",\"") + std::to_string(i) + R"(":{"}:\"":":"})";
    return text + "}";
  };
  CHECK(read_json("[" + object_with(kJsonMembersMax) + "," + object_with(kJsonMembersMax) + "]").ok());
  const std::string oversized = R"({"a":[)" + object_with(kJsonMembersMax + 1) + "]}";
  CHECK(parse_error(oversized) == "a JSON object has more than 2000 members");
  CHECK(read_trusted_json(oversized).ok());
}

}  // namespace warren::json_test
