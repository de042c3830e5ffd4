#include "base/text/utf8.hpp"

#include <doctest/doctest.h>

namespace warren::utf8_test {

TEST_CASE("a shortened text stays within its limit and ends between two characters") {
  CHECK(shortened_text("abcdef", 6) == "abcdef");
  CHECK(shortened_text("abcdefg", 6) == "abc...");
  CHECK(shortened_text("ab\xe2\x82\xac"
                       "fgh",
                       7) == "ab...");
}

}  // namespace warren::utf8_test
