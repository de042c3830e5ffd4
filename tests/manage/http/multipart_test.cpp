#include "manage/http/multipart.hpp"

#include <doctest/doctest.h>

namespace warren::manage {
namespace {

constexpr std::string_view kType = "Multipart/Form-Data; charset=x; boundary=\"b 1\"";

std::string error_of(std::string_view body) {
  const auto form = read_form(kType, body);
  return form ? std::string("none") : form.error();
}

}  // namespace

TEST_CASE("a form has fields with names and any content") {
  CHECK(is_form(kType));
  CHECK_FALSE(is_form("application/json"));
  const auto form = read_form(kType,
                              "--b 1\r\nContent-Type: application/json\r\ncontent-disposition: form-data; "
                              "filename=\"a.json\"; name=\"file\"\r\n\r\n{\r\n--b}\r\n--b 1\r\n"
                              "Content-Disposition: form-data; name=redirect\r\n\r\n\r\n--b 1--\r\n");
  REQUIRE(form.ok());
  CHECK(*form == FormFields{{"file", "{\r\n--b}"}, {"redirect", ""}});
}

TEST_CASE("an invalid form is rejected") {
  CHECK(error_of("") == "the form does not begin with its boundary");
  CHECK(error_of("--b 1\r\nno header") == "the form has an invalid field, or more than 64 fields");
  CHECK(error_of("--b 1") == "the form has an invalid field, or more than 64 fields");
  CHECK(error_of("--b 1\r\na: b\r\n\r\ntext") == "the form is incomplete");
  CHECK(read_form("multipart/form-data", "").error() == "the form has no boundary");
}

}  // namespace warren::manage
