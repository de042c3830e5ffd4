#include <doctest/doctest.h>

#include "manage/protocol/operation.hpp"

namespace warren::inspection_operations_test {

using namespace warren::manage;

TEST_CASE("every job takes the filter of browse_queue and has a dry run") {
  const JsonMap filter{{"queue", "q"}, {"headers", "a=b"},  {"routing_key", "k"},
                       {"body", "b"},  {"older_than", "1"}, {"newer_than", "2"}};
  CHECK_FALSE(check_arguments(*find_operation("browse_queue"), filter));
  for (const std::string_view name : {"redrive", "move_messages", "purge_messages"}) {
    JsonMap arguments = filter;
    arguments["dry_run"] = true;
    if (name == "move_messages") arguments["destination"] = "d";
    CHECK_FALSE(check_arguments(*find_operation(name), arguments));
  }
}

}  // namespace warren::inspection_operations_test
