#include "tools/ctl/print/cells.hpp"

#include <doctest/doctest.h>

namespace warren::ctl {

TEST_CASE("cells are written as rabbitmqctl writes them") {
  CHECK(cell(JsonValue()).empty());
  CHECK(cell(true) == "true");
  CHECK(cell(7) == "7");
  CHECK(cell(0.5) == "0.5");
  CHECK(cell("a b") == "a b");
  CHECK(cell(JsonList{"administrator", "x"}) == "[administrator, x]");
  CHECK(cell(JsonList{}) == "[]");
  CHECK(cell(JsonMap{}) == "[]");
  CHECK(cell(JsonMap{{"x-max-length", 10}, {"x-overflow", "drop-head"}, {"l", JsonList{"a"}}}) ==
        "[{\"x-max-length\",10}, {\"x-overflow\",\"drop-head\"}, {\"l\",[\"a\"]}]");
}

TEST_CASE("a name cannot break the table or the terminal") {
  CHECK(cell("a\tb\nc\rd\x1b[1m") == "a\\tb\\nc\\rd\\x1b[1m");
}

TEST_CASE("width counts characters, not bytes") {
  CHECK(width("gr\xc3\xbc\xc3\x9f") == 4);
  CHECK(width("") == 0);
}

}  // namespace warren::ctl
