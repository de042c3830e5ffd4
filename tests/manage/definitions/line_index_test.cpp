#include "manage/definitions/line_index.hpp"

#include <doctest/doctest.h>

namespace warren::manage::testing {

TEST_CASE("elements have their lines, regardless of nested lists, strings and the parts of the text") {
  const std::string_view text = R"({"version": "[,", "users": [
      {"name": "\\\"],", "tags": [1,
      2]},

      7], "queues": [{}]})";
  LineIndex index;
  for (std::size_t at = 0; at < text.size(); ++at) index.write(text.substr(at, 1));
  CHECK(index.line_of("users", 0) == 2);
  CHECK(index.line_of("users", 1) == 5);
  CHECK(index.line_of("users", 2) == 0);
  CHECK(index.line_of("queues", 0) == 5);
  CHECK(index.line_of("tags", 0) == 0);
}

}  // namespace warren::manage::testing
