#include "cluster/controller/status/disk_status.hpp"

#include <doctest/doctest.h>

namespace warren::disk_status_test {

using namespace warren::cluster;

namespace {

constexpr DiskMeter::Time kMs = 1000;
constexpr DiskMeter::Time kSecond = 1000 * kMs;

struct MeteredDisk {
  void sync(DiskMeter::Time duration, std::uint64_t bytes = 0, bool succeeds = true, bool is_wal_sync = true) {
    meter.begin(0, bytes, now);
    meter.end(0, succeeds, is_wal_sync, now += duration);
  }
  DiskStatus status_after(DiskMeter::Time time = {}) { return meter.status(now += time); }

  DiskMeter meter;
  DiskMeter::Time now = 100 * kSecond;
};

}  // namespace

TEST_CASE_FIXTURE(MeteredDisk, "the reported fsync time is the median of the recent ones") {
  CHECK(status_after() == DiskStatus{});
  for (const auto duration : {kMs, 900 * kMs, 2 * kMs}) sync(duration);
  CHECK(status_after() == DiskStatus{2000, 0});
  for (int i = 0; i < 100; ++i) sync(kMs);
  for (int i = 0; i < 8; ++i) sync(20 * kMs);
  CHECK(status_after().sync_us == 20'000);
}

TEST_CASE_FIXTURE(MeteredDisk, "large fsyncs and store commits do not show the speed of a disk") {
  sync(50 * kMs, 1 << 20);
  sync(50 * kMs, 0, true, false);
  CHECK(status_after() == DiskStatus{});
}

TEST_CASE_FIXTURE(MeteredDisk, "the speed of an idle disk is unknown, and is measured again") {
  for (int i = 0; i < 5; ++i) sync(20 * kMs);
  CHECK(status_after(4 * kSecond) == DiskStatus{});
  sync(kMs);
  CHECK(status_after().sync_us == 1000);
}

TEST_CASE_FIXTURE(MeteredDisk, "a disk waits once an operation takes longer than the bytes of all writers need") {
  meter.begin(0, 0, now);
  meter.begin(3, 10'000'000, now);
  CHECK(status_after(kSecond).wait_ms == 0);
  CHECK(status_after(500 * kMs).wait_ms == 500);
  meter.end(0, true, false, now);
  CHECK(status_after().wait_ms == 500);
  meter.end(3, true, true, now);
  CHECK(status_after().wait_ms == 0);
}

TEST_CASE_FIXTURE(MeteredDisk, "a disk that answers fsyncs during a long commit is only busy, for ten seconds") {
  meter.begin(1, 0, now);
  CHECK(status_after(900 * kMs).wait_ms == 900);
  sync(100 * kMs);
  CHECK(status_after(300 * kMs).wait_ms == 300);
  sync(8600 * kMs);
  CHECK(status_after().wait_ms == 0);
  CHECK(status_after(100 * kMs).wait_ms == 10'000);
}

TEST_CASE_FIXTURE(MeteredDisk, "failures count as one wait until the next success") {
  sync(kMs, 0, false);
  sync(100 * kMs, 0, false);
  CHECK(status_after(200 * kMs) == DiskStatus{0, 300, true});
  sync(kMs);
  CHECK(status_after() == DiskStatus{1000, 0});
}

TEST_CASE("a pause of the process does not count as a wait for the disk") {
  PauseFilter filter(100 * kMs, 0);
  CHECK(filter.apply({0, 30}, 100 * kMs).wait_ms == 30);
  CHECK(filter.apply({0, 140}, 210 * kMs).wait_ms == 140);
  CHECK(filter.apply({0, 90'140}, 90'210 * kMs).wait_ms == 340);
  CHECK(filter.apply({0, 90'240}, 90'310 * kMs).wait_ms == 440);
  CHECK(filter.apply({}, 90'410 * kMs).wait_ms == 0);
}

}  // namespace warren::disk_status_test
