#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::inspection_handlers_test {

using namespace warren::manage;
using namespace warren::manage::testing;

TEST_CASE("a job needs a running owner, and a filter or another queue") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  fixture.declare_on(NodeId(2), "away");
  CHECK(request_error(fixture, "redrive", {{"queue", "away"}}).kind == "node_down");
  CHECK(request_error(fixture, "purge_messages", {{"queue", "q"}}).code == kDataError);
  CHECK(request_error(fixture, "move_messages", {{"queue", "q"}, {"destination", "q"}}).code == kDataError);
  CHECK(request_error(fixture, "move_messages", {{"queue", "q"}, {"destination", "none"}}).kind == "not_found");
}

}  // namespace warren::inspection_handlers_test
