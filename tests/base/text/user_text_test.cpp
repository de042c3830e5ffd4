#include "base/text/user_text.hpp"

#include <doctest/doctest.h>

namespace warren::user_text_test {

using namespace std::string_literals;

TEST_CASE("a byte order mark and either kind of line end give the same text") {
  for (const std::string& saved : {"a = \xc3\xbc\nb\n"s, "a = \xc3\xbc\r\nb\r\n"s,
                                   "\xef\xbb\xbf"
                                   "a = \xc3\xbc\r\nb\n"s})
    CHECK(*to_user_text(saved, "f") == "a = \xc3\xbc\nb\n");
  CHECK(*to_user_text("secret\r"s, "f") == "secret");
}

TEST_CASE("another encoding is refused with the file and the line") {
  for (const std::string& saved : {"a\nGr\xfc\xdf"
                                   "e\n"s,
                                   "a\nb\0c"s, "a\r\n\xff\xfe"s}) {
    const FileContent text = to_user_text(saved, "f");
    REQUIRE_FALSE(text.ok());
    CHECK(text.error().text == "f:2: this line is not valid UTF-8 text; save the file as UTF-8");
  }
}

TEST_CASE("a file whose lines end with carriage returns alone is refused") {
  CHECK(to_user_text("# comment\rdefault_user = keeper\r"s, "f").error().text.starts_with("f:1: this line ends with"));
}

}  // namespace warren::user_text_test
