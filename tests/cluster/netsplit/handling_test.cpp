#include "cluster/netsplit/handling.hpp"

#include <doctest/doctest.h>

namespace warren::handling_test {

using namespace warren::cluster;

TEST_CASE("partition handling modes have their names in rabbitmq.conf, and other names are rejected") {
  for (const char* text : {"auto", "pause_minority", "pause_if_all_down"}) {
    PartitionMode mode = PartitionMode::automatic;
    CHECK(parse_partition_mode(text, mode));
    CHECK(partition_mode_text(mode) == text);
  }
  PartitionMode mode = PartitionMode::pause_minority;
  CHECK_FALSE(parse_partition_mode("autohea", mode));
  CHECK_FALSE(parse_partition_mode("", mode));
  CHECK(mode == PartitionMode::pause_minority);
}

TEST_CASE("autoheal and ignore mean auto") {
  for (const char* text : {"autoheal", "ignore"}) {
    PartitionMode mode = PartitionMode::pause_minority;
    CHECK(parse_partition_mode(text, mode));
    CHECK(mode == PartitionMode::automatic);
  }
}

}  // namespace warren::handling_test
