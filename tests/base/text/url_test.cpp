#include "base/text/url.hpp"

#include <doctest/doctest.h>

namespace warren::url_test {

TEST_CASE("percent-encoded bytes are decoded, and incomplete ones are rejected") {
  CHECK(decode_percent("%2F") == "/");
  CHECK(decode_percent("a+b%20c%c3%BC") == "a+b c\xc3\xbc");
  for (const char* bad : {"%", "%2", "%2g", "a%-1"}) CHECK_FALSE(decode_percent(bad));
}

TEST_CASE("text survives encoding, and a plus is a space only in forms") {
  const std::string text = "a b+c/\xc3\xbc~_-.";
  CHECK(encode_percent(text) == "a%20b%2Bc%2F%C3%BC~_-.");
  CHECK(decode_percent(encode_percent(text)) == text);
  CHECK(decode_form("a+b%2B") == "a b+");
  CHECK(decode_form("%zz") == "%zz");
}

}  // namespace warren::url_test
