#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::doctor_handlers_test {

using namespace warren::manage;
using namespace warren::manage::testing;

TEST_CASE("doctor shows a monitoring user only the problems of permitted vhosts") {
  AdminFixture fixture;
  fixture.apply(broker::PutUser{{"watcher", "", {"monitoring"}}});
  fixture.apply(broker::SetVhostMetadata{"/", {.tracing = true}});
  AdminContext facts = admin_context(fixture);
  facts.user = local_user("watcher");
  const auto shown = [&] {
    const RequestStep step = next_step(std::get<ShardQueryStep>(first_step({"doctor", {}}, facts)), {}, facts);
    return list_of(std::get<AdminResult>(step)->as_object(), "problems").size();
  };
  CHECK(shown() == 0);
  fixture.apply(broker::SetPermission{"/", "watcher", "", "", ""});
  CHECK(shown() == 1);
}

}  // namespace warren::doctor_handlers_test
