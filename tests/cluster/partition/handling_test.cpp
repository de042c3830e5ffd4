#include "cluster/partition/handling.hpp"

#include <doctest/doctest.h>

namespace warren::handling_test {

using namespace warren::cluster;

TEST_CASE("partition handling modes have their names in rabbitmq.conf, and other names are rejected") {
  for (const char* text : {"auto", "ignore", "pause_minority", "pause_if_all_down", "autoheal"}) {
    PartitionMode mode = PartitionMode::automatic;
    CHECK(parse_partition_mode(text, mode));
    CHECK(partition_mode_text(mode) == text);
  }
  PartitionMode mode = PartitionMode::ignore;
  CHECK_FALSE(parse_partition_mode("autohea", mode));
  CHECK_FALSE(parse_partition_mode("", mode));
  CHECK(mode == PartitionMode::ignore);
}

TEST_CASE(
    "pause_if_all_down heals only if configured, and none of its partitions forces a recovery without a majority") {
  PartitionHandling handling{PartitionMode::pause_if_all_down, {"a@h"}, false};
  CHECK_FALSE(handling.uses_autoheal());
  CHECK_FALSE(handling.every_partition_runs());
  CHECK(handling.keeps_partitions_separate());
  handling.autoheals_after_pause = true;
  CHECK(handling.uses_autoheal());
  CHECK_FALSE(PartitionHandling{PartitionMode::ignore, {}, true}.uses_autoheal());
  CHECK_FALSE(PartitionHandling{PartitionMode::pause_minority}.keeps_partitions_separate());
}

}  // namespace warren::handling_test
