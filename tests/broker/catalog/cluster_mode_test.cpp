#include "broker/catalog/cluster_mode.hpp"

#include <doctest/doctest.h>

namespace warren::cluster_mode_test {

using broker::Activity;
using broker::ClusterMode;
using broker::ClusterState;

TEST_CASE("a node becomes unsure when its lease expires, even if its controller has not run since") {
  ClusterState cluster_state{.current_until = 1000};
  CHECK(cluster_state.allows(Activity::drop, 999));
  CHECK(cluster_state.cluster_mode(1000) == ClusterMode::unsure);
  for (const Activity activity : {Activity::route, Activity::drop}) CHECK(cluster_state.must_await(activity, 1000));
  CHECK(cluster_state.allows(Activity::confirm, 1000));
}

TEST_CASE("clients are refused instead of waiting once the definitions have been stale for the wait limit") {
  const ClusterState cluster_state{.reported = ClusterMode::minority, .current_until = 0, .is_stale_for_long = true};
  CHECK_FALSE(cluster_state.allows(Activity::drop, 1));
  CHECK_FALSE(cluster_state.must_await(Activity::drop, 1));
}

TEST_CASE("the ram node of a pair does everything alone, except changing definitions") {
  const ClusterState cluster_state{.reported = ClusterMode::pair_survivor, .has_disc_node = false};
  for (const Activity activity :
       {Activity::route, Activity::confirm, Activity::deliver, Activity::fail_over, Activity::drop, Activity::clean_up})
    CHECK(cluster_state.allows(activity, 0));
  CHECK_FALSE(cluster_state.allows(Activity::change_definitions, 0));
}

TEST_CASE("a node in a minority serves its queues, and changes nothing") {
  const ClusterState cluster_state{.reported = ClusterMode::minority};
  for (const Activity activity : {Activity::confirm, Activity::deliver}) CHECK(cluster_state.allows(activity, 0));
  for (const Activity activity : {Activity::fail_over, Activity::clean_up, Activity::change_definitions})
    CHECK_FALSE(cluster_state.allows(activity, 0));
}

}  // namespace warren::cluster_mode_test
