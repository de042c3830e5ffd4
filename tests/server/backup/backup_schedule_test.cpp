#include "server/backup/backup_schedule.hpp"

#include <doctest/doctest.h>

namespace warren::backup_schedule_test {

using namespace warren::server;

namespace {

constexpr WallSeconds kHour_s = 3600;

BackupSchedule schedule_of(const std::vector<FoundBackup>& found) {
  return BackupSchedule({"/b", kHour_s, 2}, 0xabc, 100, found);
}

}  // namespace

TEST_CASE("a backup is due an interval after the last complete one of its cluster") {
  CHECK(schedule_of({}).name_at(kHour_s + 1) == "19700101-010001_00000abc");
  CHECK(schedule_of({}).due_s(200) == 700);
  const BackupSchedule schedule = schedule_of({{"19700101-010000_00000abc", true},
                                               {"19700101-020000_00000abc", false},
                                               {"19700101-030000_00000def", true},
                                               {"monday", true}});
  CHECK(schedule.due_s(4 * kHour_s) == 2 * kHour_s);
  CHECK(schedule.newest_s(4 * kHour_s) == kHour_s);
  CHECK(schedule.of_other_cluster() == "19700101-030000_00000def");
}

TEST_CASE("a backup from the future does not stop the schedule") {
  CHECK(schedule_of({{"20990101-000000_00000abc", true}}).due_s(kHour_s) < kHour_s);
}

TEST_CASE("backups from the future replace no current one") {
  const BackupSchedule schedule = schedule_of(
      {{"19700101-010000_00000abc", true}, {"20990101-000000_00000abc", true}, {"20990102-000000_00000abc", true}});
  CHECK(schedule.newest_s(2 * kHour_s) == kHour_s);
  CHECK(schedule.outdated(2 * kHour_s).empty());
}

TEST_CASE("only backups of the own cluster are outdated, and an incomplete one replaces none") {
  const BackupSchedule schedule = schedule_of({{"19700101-000000_00000def", true},
                                               {"19700101-000000_00000abc.copy", true},
                                               {"19700101-010000_00000abc", true},
                                               {"19700101-020000_00000abc", true},
                                               {"19700101-030000_00000abc", false},
                                               {"19700101-040000_00000abc", true},
                                               {"19700101-050000_00000abc", false}});
  CHECK(schedule.outdated(6 * kHour_s) ==
        std::vector<std::string>{"19700101-030000_00000abc", "19700101-010000_00000abc"});
}

}  // namespace warren::backup_schedule_test
