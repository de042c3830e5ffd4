#include "cluster/controller/proposals/rejection_limiter.hpp"

#include <doctest/doctest.h>

namespace warren::rejection_limiter_test {

using namespace warren::cluster;

TEST_CASE("one rejected change is reported per second, with the number of changes left out") {
  RejectionLimiter changes;
  std::optional<DefinitionRejected> refused = changes.record("why", "bob", 100);
  REQUIRE(refused.has_value());
  CHECK(refused->reason == "why");
  CHECK(refused->user == "bob");
  CHECK(refused->suppressed == 0);
  for (const Instant at : {100, 500, 1099}) CHECK_FALSE(changes.record("other", "eve", at).has_value());
  refused = changes.record("last", "eve", 1100);
  REQUIRE(refused.has_value());
  CHECK(refused->reason == "last");
  CHECK(refused->suppressed == 3);
  refused = changes.record("last", "eve", 2100);
  REQUIRE(refused.has_value());
  CHECK(refused->suppressed == 0);
}

TEST_CASE("the log line names the user, the reason and the number of changes left out") {
  CHECK(rejection_log_line({"why", "bob", 0}) == "controller: rejected a definition change by user 'bob': why");
  CHECK(rejection_log_line({"why", "", 4}) ==
        "controller: rejected a definition change: why (4 more since the last message)");
}

}  // namespace warren::rejection_limiter_test
