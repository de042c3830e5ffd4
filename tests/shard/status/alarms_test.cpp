#include "shard/status/alarms.hpp"

#include <doctest/doctest.h>

#include "broker/session/context.hpp"

namespace warren::alarms_test {

using namespace warren::cluster;
using namespace warren::shard;
using namespace broker::session;

TEST_CASE("an alarm has one event and one log line when it begins and when it ends") {
  Alarms alarms;
  alarms.causes.memory = true;
  const Alarms::Change begun = alarms.update("a@h");
  CHECK(begun.own_changed);
  REQUIRE(begun.events.size() == 1);
  CHECK(std::get<AlarmChange>(begun.events.front()).set);
  CHECK(begun.log.size() == 1);
  CHECK(alarms.own() == kMemoryAlarm);
  CHECK_FALSE(alarms.update("a@h").own_changed);
  alarms.causes.memory = false;
  const Alarms::Change ended = alarms.update("a@h");
  REQUIRE(ended.events.size() == 1);
  CHECK_FALSE(std::get<AlarmChange>(ended.events.front()).set);
  CHECK(alarms.own() == kNoAlarm);
}

TEST_CASE("the alarm of a failed disk is set as long as any of its causes lasts, and does not block all publishers") {
  Alarms alarms;
  alarms.causes.node_disk = alarms.causes.wal = alarms.causes.store = true;
  for (bool* cause : {&alarms.causes.node_disk, &alarms.causes.wal, &alarms.causes.store}) {
    alarms.update("a@h");
    CHECK(alarms.own() == kDiskFailureAlarm);
    CHECK(alarms.blocking() == kNoAlarm);
    *cause = false;
  }
  alarms.update("a@h");
  CHECK(alarms.own() == kNoAlarm);
}

TEST_CASE("a lack of disk space blocks all publishers") {
  Alarms alarms;
  alarms.causes.disk_space = true;
  alarms.update("a@h");
  CHECK(alarms.blocking() == kDiskAlarm);
}

TEST_CASE("alarms of other nodes block publishers; a lack of file descriptors does not") {
  Alarms alarms;
  CHECK(alarms.set_peers(kMemoryAlarm));
  CHECK_FALSE(alarms.set_peers(kMemoryAlarm));
  alarms.causes.descriptors = true;
  alarms.update("a@h");
  CHECK(alarms.blocking() == kMemoryAlarm);
  CHECK(alarms.own() == kDescriptorAlarm);
}

}  // namespace warren::alarms_test
