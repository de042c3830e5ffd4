#include "broker/catalog/situation.hpp"

#include <doctest/doctest.h>

namespace warren::situation_test {

using broker::Activity;
using broker::Situation;
using broker::Standing;

TEST_CASE("a node becomes unsure when its lease expires, even if its controller has not run since") {
  Standing standing{.current_until = 1000};
  CHECK(standing.allows(Activity::drop, 999));
  CHECK(standing.situation(1000) == Situation::unsure);
  for (const Activity activity : {Activity::route, Activity::drop}) CHECK(standing.must_await(activity, 1000));
  CHECK(standing.allows(Activity::confirm, 1000));
}

TEST_CASE("clients are refused instead of waiting once the definitions have been stale for the wait limit") {
  const Standing standing{.reported = Situation::minority, .current_until = 0, .is_stale_for_long = true};
  CHECK_FALSE(standing.allows(Activity::drop, 1));
  CHECK_FALSE(standing.must_await(Activity::drop, 1));
}

TEST_CASE("the ram node of a pair does everything alone, except changing definitions") {
  const Standing standing{.reported = Situation::pair_survivor, .has_disc_node = false};
  for (const Activity activity :
       {Activity::route, Activity::confirm, Activity::deliver, Activity::fail_over, Activity::drop, Activity::clean_up})
    CHECK(standing.allows(activity, 0));
  CHECK_FALSE(standing.allows(Activity::change_definitions, 0));
}

TEST_CASE("a node in a minority serves its queues, and changes nothing") {
  const Standing standing{.reported = Situation::minority};
  for (const Activity activity : {Activity::confirm, Activity::deliver}) CHECK(standing.allows(activity, 0));
  for (const Activity activity : {Activity::fail_over, Activity::clean_up, Activity::change_definitions})
    CHECK_FALSE(standing.allows(activity, 0));
}

}  // namespace warren::situation_test
