#include "broker/access/remembered_grants.hpp"

#include <doctest/doctest.h>

#include <string>

namespace warren::access::remembered_grants_test {
namespace {

using Found = RememberedGrants::Found;

Access reading(std::string_view queue) { return {{}, "/", Resource::queue, Permission::read, queue}; }

}  // namespace

TEST_CASE("a grant is for one access, ages after half of its life, and ends within a minute") {
  RememberedGrants grants;
  grants.add(Question::of(reading("q")), 0);
  CHECK(grants.use({{}, "/", Resource::exchange, Permission::read, "q"}, 0) == Found::none);
  CHECK(grants.use({{}, "/", Resource::queue, Permission::write, "q"}, 0) == Found::none);
  CHECK(grants.use(reading("q"), RememberedGrants::kRefreshAfter_ms - 1) == Found::fresh);
  CHECK(grants.use(reading("q"), RememberedGrants::kRefreshAfter_ms) == Found::aging);
  CHECK(grants.use(reading("q"), RememberedGrants::kRefreshAfter_ms + 1) == Found::fresh);
  CHECK(grants.use(reading("q"), RememberedGrants::kRefreshAfter_ms + RememberedGrants::kRefreshRetry_ms) ==
        Found::aging);
  CHECK(grants.use(reading("q"), 60'000 - RememberedGrants::kUse_ms) == Found::none);
}

TEST_CASE("beyond their limit, the grants that are in use stay") {
  RememberedGrants grants;
  grants.add(Question::of(reading("busy")), 0);
  for (Instant now = 1; now < 1000; ++now) {
    REQUIRE(grants.use(reading("busy"), now) == Found::fresh);
    grants.add(Question::of(reading(std::to_string(now))), now);
  }
  CHECK(grants.use(reading("1"), 1000) == Found::none);
  CHECK(grants.use(reading("999"), 1000) == Found::fresh);
}

}  // namespace warren::access::remembered_grants_test
