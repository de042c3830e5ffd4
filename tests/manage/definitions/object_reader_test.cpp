#include "manage/definitions/object_reader.hpp"

#include <doctest/doctest.h>

namespace warren::manage {
namespace {

JsonValue json(std::string_view text) { return *read_json(text); }

}  // namespace

TEST_CASE("flags, numbers and lists are read from text as well") {
  const JsonValue value =
      json(R"({"name": "n", "on": "true", "off": false, "count": "-5", "tags": " a,b ,,", "list": ["x", "y"]})");
  ObjectReader object(value, "thing");
  CHECK(object.flag("on", false));
  CHECK_FALSE(object.flag("off", true));
  CHECK(object.flag("missing", true));
  CHECK(object.number("count", 0) == -5);
  CHECK(object.number("missing", 7) == 7);
  CHECK(object.words("tags") == std::vector<std::string>{"a", "b"});
  CHECK(object.words("list") == std::vector<std::string>{"x", "y"});
  CHECK(object.words("missing").empty());
  CHECK(object.error().empty());
}

TEST_CASE("an empty list is an empty object, as in files of RabbitMQ") {
  const JsonValue value = json(R"({"arguments": [], "none": null})");
  ObjectReader object(value, "queue");
  CHECK(object.table("arguments").empty());
  CHECK(object.table("none").empty());
  CHECK(object.error().empty());
  const JsonValue list = json("[]");
  ObjectReader limits(list, "limits");
  CHECK(limits.number("max-connections", -1) == -1);
  CHECK(limits.error().empty());
}

TEST_CASE("the first error names the object and the field") {
  const JsonValue value = json(R"({"name": "n", "vhost": "/", "flag": 1, "number": 1.5, "map": "x", "tags": [1]})");
  const auto error = [&](auto read) {
    ObjectReader object(value, "queue");
    read(object);
    object.fail("a later error");
    return object.error();
  };
  CHECK(error([](ObjectReader& object) { object.text("missing"); }) == "queue 'n' in vhost '/': 'missing' is missing");
  CHECK(error([](ObjectReader& object) { object.text("flag"); }) == "queue 'n' in vhost '/': 'flag' must be a string");
  CHECK(error([](ObjectReader& object) { object.flag("flag", true); }) ==
        "queue 'n' in vhost '/': 'flag' must be true or false");
  CHECK(error([](ObjectReader& object) { object.number("number", 0); }) ==
        "queue 'n' in vhost '/': 'number' must be an integer");
  CHECK(error([](ObjectReader& object) { object.map("map"); }) ==
        "queue 'n' in vhost '/': 'map' must be a JSON object");
  CHECK(error([](ObjectReader& object) { object.words("tags"); }) ==
        "queue 'n' in vhost '/': 'tags' must be a list of strings");
}

}  // namespace warren::manage
