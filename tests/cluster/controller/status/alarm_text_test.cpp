#include "cluster/controller/status/alarm_text.hpp"

#include <doctest/doctest.h>

#include "broker/session/context.hpp"

namespace warren::alarm_text_test {

using namespace warren::cluster;
using warren::broker::session::kDescriptorAlarm;
using warren::broker::session::kDiskAlarm;
using warren::broker::session::kMemoryAlarm;
using Lines = std::vector<std::string>;

TEST_CASE("alarms have names") {
  CHECK(alarm_names(0).empty());
  CHECK(alarm_names(kMemoryAlarm | kDiskAlarm | kDescriptorAlarm) == Lines{"memory", "disk", "file_descriptor_limit"});
}

TEST_CASE("only changed alarms of a node cause a log line") {
  CHECK(alarm_log_lines("c@h", 0, kMemoryAlarm).empty());
  CHECK(alarm_log_lines("c@h", kMemoryAlarm, kMemoryAlarm | kDiskAlarm) ==
        Lines{"memory resource limit alarm set on node c@h: publishers are blocked until it clears"});
  CHECK(alarm_log_lines("c@h", kMemoryAlarm | kDiskAlarm, kDiskAlarm) ==
        Lines{"memory resource limit alarm cleared on node c@h",
              "disk resource limit alarm set on node c@h: publishers are blocked until it clears"});
  CHECK(alarm_log_lines("c@h", kDescriptorAlarm, kDescriptorAlarm) ==
        Lines{"file descriptor limit alarm set on node c@h: new clients are refused until it clears"});
}

TEST_CASE("an alarm that no node has any more causes a log line") {
  CHECK(alarm_cleared_lines(kMemoryAlarm | kDiskAlarm, kDiskAlarm) ==
        Lines{"memory resource limit alarm cleared across the cluster"});
  CHECK(alarm_cleared_lines(0, kDiskAlarm).empty());
}

}  // namespace warren::alarm_text_test
