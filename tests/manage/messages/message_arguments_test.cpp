#include "manage/messages/message_arguments.hpp"

#include <doctest/doctest.h>

namespace warren::message_arguments_test {

using namespace warren::manage;

TEST_CASE("the options of a search become a filter") {
  const auto query = read_message_query(
      {{"headers", R"({"n":42,"t":"x"})"}, {"older_than", "2m"}, {"newer_than", "9999d"}, {"after", "3.17"}}, 1000);
  REQUIRE(query.ok());
  CHECK(query->filter.headers.size() == 2);
  CHECK(query->filter.headers.front().value == "42");
  CHECK(query->filter.before_s == 880);
  CHECK(query->filter.since_s == 1);
  CHECK(query->after_position == 17);
}

TEST_CASE("an invalid or empty option is an error, so that it cannot select all messages") {
  for (const auto& [name, value] : {std::pair<const char*, JsonValue>{"headers", "x"},
                                    {"headers", 7},
                                    {"headers", JsonMap{}},
                                    {"headers", "{"},
                                    {"body", ""},
                                    {"routing_key", ""},
                                    {"older_than", "1w"},
                                    {"count", 0},
                                    {"rate", -1},
                                    {"after", "256.1"},
                                    {"truncate", 2000000}})
    CHECK_FALSE(read_message_query({{name, value}}, 1000).ok());
}

}  // namespace warren::message_arguments_test
